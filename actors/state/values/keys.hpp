#pragma once

#include "messages/task.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The keys of a node's store. All numbers are big-endian, so that keys sort by value; every key of the
/// spaces `state` and `log` starts with the partition (2 bytes), but for `node_partition`, which is the node itself.
/// That is the partition that has the task, which need not be the one that its id names.
///
/// | space | key | value | written by | read by |
/// |---|---|---|---|---|
/// | log | partition `e` index | term, batch | journal | replica at start |
/// | log | partition `h` | term, vote | journal | replica at start |
/// | log | node_partition `n` | node_identity | runtime, identity_keeper | runtime at start |
/// | log | partition `s` | position, members | journal | replica at start |
/// | state | partition `m` | position, totals | partition_state | the same at start |
/// | state | partition `s` id | spec, payload (*) | task_table | task_reader, the same |
/// | state | partition `P` id | a large payload, which the `s` value then lacks | task_table | the same |
/// | state | partition `t` id | task state (*) | task_table | task_reader, the same |
/// | state | partition `r` id | result | task_table | the same |
/// | state | partition `i` type NUL status id | - | task_table | task_reader (lists) |
/// | state | partition `k` id | - (its id does not say when it was created) | task_table | task_reader (lists) |
/// | state | partition `K` | how far the creation index is | creation_index | the same at start, task_reader |
/// | state | partition `K` created_at id | - (a task with a `k` key) | creation_index | task_reader (lists) |
/// | state | partition `R` | how far the ready index is, counts | ready_index | the same at start, task_reader |
/// | state | partition `R` type NUL queue tenant order id | - | ready_index | task_reader (ready lanes) |
/// | state | partition `w` time kind id | - | task_table | task_reader (timers) |
/// | state | partition `f` finished_at id | - | task_table | task_reader (retention) |
/// | state | partition `u` unique key | id, until | submission_keys | the same |
/// | state | partition `o` setting | value | partition_state | the same at start |
/// | state | partition `b` reason NUL rank id | - | task_table | task_reader (parked tasks) |
/// | state | partition `B` reason | number of parked tasks | parked_counts | the same at start |
/// | state | partition `G` gate line | number of parked tasks | gate_backlogs | the same |
/// | state | partition `d` parent child | - | dependency_graph | the same at start |
/// | state | partition `Z` parent | its outcome, while `d` keys remain | dependency_graph | the same at start |
/// | state | partition `h` child parent | status, result (the parent is elsewhere) | dependency_graph | the same |
/// | state | partition `c` id | ended attempts, if its state does not tell them | task_table | the same |
/// | state | partition `p` id | captured keys | task_table | the same |
/// | state | partition `x` id | - | task_table | admission_control at start, task_reader |
/// | state | partition `Y` type | recent outcomes, held tasks | type_health_table | the same at start |
/// | state | partition `V` version | number of tasks that are pinned to it | task_pins | the same at start |
/// | state | partition `a` cache key | id, time, until, result | submission_keys | the same |
/// | state | partition `g` rate key | when it is full | limit_usage | the same |
/// | state | partition `W` `o` reason | limit_override | limit_usage | the same |
/// | state | partition `W` `k` reason, or `l` line | limit_queue | limit_queues | the same |
/// | state | partition `W` `t` reason group fairness key | limit_tenant | limit_queues | the same |
/// | state | partition `W` `p` id | limit_place | limit_queues | the same |
/// | state | partition `W` `i` reason group turn since id | - (parked) | limit_queues | the same |
/// | state | partition `W` `L` reason group fairness key rank since id | - (parked) | limit_queues | the same |
/// | state | partition `W` `a` reason group rank since id | - (waits outside this lock) | limit_queues | the same |
/// | state | partition `W` `y` | the next `p` row of an earlier format | limit_queues | the same at start |
/// | state | partition `W` `z` | line_rebuild | limit_queues | the same at start |
/// | state | partition `W` `b` class | blocking_class | lock_watches | the same at start |
/// | state | partition `W` `w` class group reason | - | lock_watches | the same |
/// | state | partition `W` `x` | the `w` keys that are yet to be woken | lock_watches | the same at start |
/// | state | partition `W` `s` id | the task that waits for its unique key | unique_succession | the same |
/// | state | partition `U` `c` id | replacement_chain | replacement_table | the same |
/// | state | partition `U` `a` id | the next replaced task that has watchers | replacement_table | the same |
/// | state | partition `U` `v` unique key | newest_version | key_versions | the same |
/// | state | partition `v` workflow id | workflow | workflow_table | the same |
/// | state | partition `y` workflow id | - (unfinished) | workflow_table | the same at start |
/// | state | partition `O` | how far the outlines of tasks are | outline_table | the same at start, task_reader |
/// | state | partition `O` span number | outlines of tasks | outline_table | the same, task_reader (searches) |
/// | state | partition `E` | how far the failure index is | failure_index | the same at start, task_reader |
/// | state | partition `F` group finished_at id created_at retrying | - | failure_index | task_reader (failures) |
/// | state | partition `j` kind name | version, time, value | document_table | the same at start |
/// | state | partition `l` id sequence | output_chunk that begins with that line | output_table | task_reader |
/// | state | partition `L` id | output_index | output_table | the same, task_reader |
/// | state | partition `D` `p` id | number of its unfinished children | dependency_graph | the same |
/// | state | partition `D` `c` id | - (this child is counted) | dependency_graph | the same |
/// | state | partition `S` `s` id | step_summary | step_table | the same |
/// | state | partition `S` `k` id | lock_keeper | admission_control | the same at start |
/// | state | partition `S` `r` id number | stored_step | step_table | the same |
/// | state | partition `S` `i` id, then kind name or `c` child | step numbers | step_table | the same |
/// | state | partition `M` `h` metric source | version, newest points | series_table | the same, series_keeper |
/// | state | partition `M` `b` level time metric source | points | series_table | series_keeper |
/// | series | `m` ... | local metric history | series_keeper | the same |
/// | series | `l` task id, attempt, slot | log_entry, before `output_format` | pool via journal | task_reader |
///
/// (*) A task that reaches the store only once it has ended has its spec and payload behind its state, and no `s` key.
///
/// Stores from before `arrival_format` also have `n`, `q` and `Q` keys, and the tables `C`, `T` and `N` of the `W`
/// range. The first flush erases them.
namespace overwatch::keys {

/// What a timer of the `w` range is for.
enum class timer_kind : uint8_t { eligible, deadline };

/// What is kept until a time: who holds a unique key, the result of a cache key, how full the bucket of a rate is.
enum class expiring_kind : char { unique_key = 'u', cached_result = 'a', rate = 'g' };

/// The tables of the `W` range.
enum class limit_table : char {
  queues = 'k',
  lines = 'l',
  tenants = 't',
  places = 'p',
  parked = 'i',
  lanes = 'L',
  overrides = 'o',
  away = 'a',
  watches = 'w',
  blocking_classes = 'b',
  walks = 'x',
  conversion = 'y',
  rebuild = 'z',
  older_ready = 'r',
  older_gated = 'R',
  successors = 's',
  class_turns = 'C',
  tenant_turns = 'T',
  tenant_classes = 'N',
};

void append_u16(std::string& key, uint16_t x);
void append_u64(std::string& key, uint64_t x);
void append_id(std::string& key, const task_id& id);
uint64_t read_u64(std::string_view bytes);
task_id read_id(std::string_view bytes);

/// The prefix of one kind of key in one partition.
std::string prefix(partition_id partition, char kind);

/// The end of the range that starts with `prefix`.
std::string after_prefix(std::string prefix);

/// Stands where other keys have a partition; no partition has this number.
inline constexpr partition_id node_partition = 0xFFFF;

std::string node_identity();
std::string log_entry(partition_id partition, uint64_t index);
std::string end_of_log(partition_id partition); ///< behind all its entries
std::string hard_state(partition_id partition);
std::string log_snapshot(partition_id partition);
std::string meta(partition_id partition);
std::string spec(partition_id partition, const task_id& id);
std::string state(partition_id partition, const task_id& id);
std::string payload(partition_id partition, const task_id& id);
std::string result(partition_id partition, const task_id& id);
std::string odd_time(partition_id partition, const task_id& id);
std::string index_prefix(partition_id partition, std::string_view task_type, task_status status);
std::string index(partition_id partition, const task_id& id, std::string_view task_type, task_status status);
std::string timer_at(partition_id partition, timestamp time);
std::string timer(partition_id partition, const task_id& id, timestamp time, timer_kind kind);
std::string finished_at(partition_id partition, timestamp time);
std::string finished(partition_id partition, const task_id& id, timestamp time);
std::string expiring(partition_id partition, expiring_kind kind, std::string_view name = {});
std::string setting(partition_id partition, std::string_view name);
std::string parked_prefix(partition_id partition, std::string_view reason);
std::string parked(partition_id partition, const task_id& id, std::string_view reason, uint64_t rank);
std::string parked_count(partition_id partition, std::string_view reason);
std::string limits(partition_id partition, limit_table table);
/// who is in this partition; the parent may be in another
std::string children_of(partition_id partition, const task_id& parent);
std::string child(partition_id partition, const task_id& parent, const task_id& child);
std::string history(partition_id partition, const task_id& id);
std::string captured(partition_id partition, const task_id& id);
std::string rolling_back(partition_id partition, const task_id& id);
std::string workflow(partition_id partition, const task_id& id);
std::string unfinished_workflow(partition_id partition, const task_id& id);
std::string document(partition_id partition, char kind, std::string_view name);
std::string outline_record(partition_id partition);
std::string outlines(partition_id partition, uint64_t span, uint64_t number);
std::string output_chunk(partition_id partition, const task_id& id, uint64_t sequence);
std::string output_index(partition_id partition, const task_id& id);
std::string log_line(const task_id& id, uint32_t attempt, uint64_t sequence);
std::string log_lines_of(const task_id& id);
std::string log_lines_of(const task_id& id, uint32_t attempt);

/// The id at the end of an `i`, `k`, `K`, `w`, `f`, `b`, `d`, `x`, `v` or `y` key.
task_id id_of(std::string_view key);

/// The order of an `R` key, the rank of a `b` key.
uint64_t order_of(std::string_view ready_key);

/// Span and number of an `O` key that has them.
uint64_t outlines_span(std::string_view key);
uint64_t outlines_number(std::string_view key);

/// Time and kind of a `w` key.
std::pair<timestamp, timer_kind> timer_of(std::string_view timer_key);

/// The `sequence` of a task's log line: those of later attempts come behind those of earlier ones.
constexpr uint64_t sequence_of_line(uint32_t attempt, uint64_t line) { return (uint64_t{attempt} << 32) + line; }
constexpr uint64_t line_of_sequence(uint64_t sequence) { return sequence & UINT32_MAX; }

/// How many of a task's newest attempts keep their output.
inline constexpr uint32_t logged_attempts = 5;

/// How many log lines an attempt keeps before `output_format`: a line overwrites the one that is this much older.
inline constexpr uint64_t log_slots = 100;

} // namespace overwatch::keys
