#pragma once

#include "actors/state/log/change.hpp"
#include "actors/state/search/creation_index.hpp"
#include "actors/state/search/failure_index.hpp"
#include "actors/state/search/outline_table.hpp"
#include "actors/state/log/partition_context.hpp"
#include "actors/state/tasks/ready_index.hpp"
#include "actors/state/tasks/replacement_table.hpp"
#include "config/log/long_work.hpp"
#include "messages/task_history.hpp"
#include "messages/task_statuses.hpp"

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <unordered_map>
#include <unordered_set>

namespace overwatch {

/// A KV key as it was before an attempt.
struct saved_key {
  std::string key;
  std::string value;
  uint64_t version = 0;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, saved_key& x) {
  return f(x.key, x.value, x.version);
}

struct saved_keys {
  std::vector<saved_key> keys;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, saved_keys& x) {
  return f(x.keys);
}

/// A task in memory. Call `task_table::touch` after changing it.
struct task_entry {
  /// The values that the task's stored index keys were built from.
  struct stored_keys {
    std::shared_ptr<const task_spec> spec; // null: not stored
    task_status status = task_status::pending;
    uint64_t order = 0;
    std::optional<timestamp> due;
    std::optional<timestamp> finished_at;
    std::string waits_for;
    uint64_t rank = 0; // when it is parked
    bool rolling_back = false;
    std::string failure_entry; // see `failure_entry_of`
  };

  std::shared_ptr<const task_spec> spec;
  std::shared_ptr<const std::string> cached_payload; ///< null: see the store; read it with `payload_of`
  std::shared_ptr<const std::string> result;         ///< null: see the store
  std::shared_ptr<const saved_keys> saved;           ///< likewise
  std::shared_ptr<const task_history> history;       ///< likewise
  std::vector<log_entry> log;                        ///< imported before `output_format`, until it is written
  task_state state;
  stored_keys stored;
  uint64_t flush_number = 0;    ///< of the newest flush that wrote it
  uint64_t created_in = 0;      ///< the index of that log entry; 0 once the task has been loaded from the store
  size_t cached_bytes = 0;      ///< what it counts towards the budget of the cache
  bool has_payload_key = false; ///< its payload, or an earlier one, is stored apart
  bool payload_changed = false; ///< since it was last written
  bool dirty = false;
  bool removed = false;
  bool spec_stored = false;
  bool saved_stored = false;
  bool history_stored = false;
  bool changed_no_key = false; ///< of an attempt that has completed the task in the current log entry

  void drop_saved() {
    saved.reset();
    saved_stored = false;
  }
};

/// Appends a change with the task's current state to `out`.
task_change& report_change(change_kind kind, const task_entry& x, task_status before, applied_entry& out);

/// The order of tasks parked for one reason: critical ones first; the others gain one priority per minute of waiting.
uint64_t parked_rank(const task_spec& spec, const task_state& state);

/// The `parked_rank` of a task with this `gate_place` while it waits for a gate.
uint64_t rank_at_gate(priority importance, uint64_t place);

/// The tasks of a partition, with their indexes and counts: a write-behind cache over the store. It holds the tasks
/// that have changed recently, are running or will run soon. A task that ends between two flushes is written once.
///
/// Unchanged tasks that do not run have a budget in bytes. Large payloads stay in memory only until they are written.
class task_table {
public:
  /// Loads the counts and the running tasks.
  explicit task_table(partition_context& context);

  /// Loads the task if necessary. Null if it does not exist; valid until `evict_unchanged` or `flushed`.
  task_entry* lookup(const task_id& id);

  /// Creates the entry of a task whose id is free. The caller sets its state, then calls `count` and `touch`.
  task_entry& add(const submission& submitted);
  void touch(task_entry& x);
  task_change& touch_and_report(change_kind kind, task_entry& x, task_status before, applied_entry& out) {
    touch(x);
    return report_change(kind, x, before, out);
  }
  void count(const task_entry& x, int step); ///< adds `step` to the count of its type, status and priority
  void set_status(task_entry& x, task_status next);
  task_spec& edit_spec(task_entry& x); ///< replaces the spec with a copy, because reported changes share it
  void set_payload(task_entry& x, std::string payload);
  task_id unused_id(task_id id); ///< the first free id from `id` on
  void evict_unchanged();        ///< drops the tasks that `lookup` loaded and nothing changed

  // Queries. They load nothing into the cache.
  std::optional<task_entry> peek(const task_id& id) const;
  std::optional<task_record> find(const task_id& id) const;      ///< with its `past_attempts`
  std::optional<saved_keys> find_saved(const task_id& id) const; ///< the KV keys captured before its latest attempt
  std::shared_ptr<const std::string> payload_of(const task_entry& x) const;
  std::shared_ptr<const std::string> result_of(const task_entry& x) const;
  std::shared_ptr<const task_history> history_of(const task_entry& x) const; ///< null: none
  task_statuses_reply statuses_of(const std::vector<task_id>& ids, uint32_t result_bytes = 0) const;
  statuses_reply statuses(const std::vector<task_id>& ids) const; ///< of a replaced task: those of `continuation_of`
  std::vector<const task_spec*> running() const;
  std::map<std::string_view, uint64_t> running_by_worker() const; ///< valid until the next change
  std::vector<task_count> counts() const;

  /// The first `limit` `keys::index` of queued tasks in [first, last), upwards or (`reverse`) downwards, whether the
  /// tasks have been flushed or not.
  std::vector<std::string> queued_in(const std::string& first, const std::string& last, size_t limit,
                                     bool reverse) const;

  /// The task whose outcome counts for a replaced one. Nothing if the task was not replaced, or that one was deleted.
  std::optional<task_entry> continuation_of(const task_entry& x) const;
  replacement_table& replacements() { return replacements_; }

  /// Sets the progress of a running attempt, in memory only. False if it is not the latest attempt.
  bool set_progress(const task_id& id, const fencing_token& fence, double percent, const std::string& message);

  /// Copies that progress into a page that was read from the store.
  void add_progress(task_page& page) const;

  /// `keep` caches a task that another thread read from the store after `begin_reading`, which returns `reading`. It
  /// ignores a task that was evicted meanwhile, because the copy may be stale. `payload` is what `decode_spec` gives.
  uint64_t begin_reading();
  void keep(uint64_t reading, const task_id& id, std::shared_ptr<const task_spec> spec,
            std::shared_ptr<const std::string> payload, task_state state);
  void end_reading(uint64_t reading) { readings_.erase(reading); }

  /// These index the tasks that an earlier release stored, one page per flush.
  const outline_table& outlines() const { return outlines_; }
  void add_outlines(const outline_page& page);
  bool extend_indexes(); ///< of failures and of creation times; false if both are complete

  size_t dirty_tasks() const { return dirty_.size(); }
  void flush(write_batch& batch, uint64_t number);
  void flushed(uint64_t number);

private:
  using type_counts = std::array<std::array<uint64_t, priority_names.size()>, task_status_names.size()>;

  using entry_map = std::unordered_map<task_id, task_entry>;

  std::optional<task_entry> load(const task_id& id) const;
  void charge(task_entry& x);
  entry_map::iterator evict(entry_map::iterator place);
  void evict_idle();
  std::string_view write_payload(task_entry& x, write_batch& batch);
  bool may_have_local_logs();
  bool has_all_indexes() const;
  void begin_indexing();
  void write_entry(task_entry& x, write_batch& batch);
  void write_saved(task_entry& x, write_batch& batch);

  partition_context& context_;
  outline_table outlines_{context_.base, context_.partition, context_.totals.applied};
  failure_index failures_{context_.base, context_.partition, context_.totals.applied};
  creation_index creations_{context_.base, context_.partition, context_.totals.applied};
  std::unique_ptr<long_work> indexing_; // until those three are complete
  ready_index ready_{context_};
  replacement_table replacements_{context_};
  entry_map entries_;
  std::map<std::string, type_counts, std::less<>> counts_; // by task type
  std::vector<task_entry*> dirty_;
  std::vector<task_entry> replaced_; // removed but still stored, and a new task has their id
  std::vector<task_id> loaded_;      // by `lookup`, since `evict_unchanged`
  std::deque<std::pair<uint64_t, std::vector<task_entry*>>> unacknowledged_; // by flush number
  std::map<uint64_t, std::unordered_set<task_id>> readings_;                 // the tasks evicted during each
  uint64_t newest_reading_ = 0;
  uint64_t newest_flushed_ = 0;
  size_t cached_bytes_ = 0;            // the sum over all entries
  std::optional<bool> has_local_logs_; // found out at most once per flush
};

} // namespace overwatch
