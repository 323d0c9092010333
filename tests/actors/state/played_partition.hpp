#pragma once

#include "actors/state/machine/partition_state.hpp"
#include "messages/codec.hpp"
#include "messages/key_value.hpp"
#include "tests/support/memory_store.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace overwatch::test {

inline const timestamp beginning{std::chrono::seconds{1'700'000'000}};

inline task_id id_of(uint64_t n, partition_id partition = 0) {
  return {n << 16 | 0x7000, 0x8000000000000000ULL | static_cast<uint64_t>(partition) << 46};
}

using spec_change = std::function<void(task_spec&)>;

inline submission task(uint64_t n, const spec_change& change = {}) {
  auto spec = std::make_shared<task_spec>();
  spec->id = id_of(n);
  spec->name = "task " + std::to_string(n);
  spec->task_type = "noop";
  spec->created_at = beginning;
  if (change)
    change(*spec);
  return {std::move(spec), std::make_shared<const std::string>("{\"n\":" + std::to_string(n) + "}")};
}

inline submit_command submit(uint64_t n, const spec_change& change = {}) { return {task(n, change), true}; }

inline put_command gate(const std::string& name, bool open, gate_kind kind = gate_kind::manual) {
  gate_record record;
  record.name = name;
  record.open = open;
  record.definition.kind = kind;
  return {document_kind::gate, name, encode(record), {}};
}

inline put_command key(const std::string& name, std::optional<std::string> value,
                       std::optional<uint64_t> expected = {}) {
  return {document_kind::key, name, std::move(value), expected};
}

struct in_format {
  uint32_t value = newest_format;
};

/// The state of a partition over a store in memory, driven command by command. Its store begins with the format's
/// setting, so the first entry has the index 1.
class played_partition {
public:
  explicit played_partition(partition_id partition = 0, uint32_t partitions = 1)
    : played_partition{in_format{}, partition, partitions} {}

  explicit played_partition(in_format format, partition_id partition = 0, uint32_t partitions = 1)
    : partition_{partition}, partitions_{partitions} {
    if (format.value != first_format) {
      write_batch batch;
      batch.put(key_space::state, keys::setting(partition, format_setting), std::to_string(format.value));
      db.write(batch, false);
      db.checkpoint();
    }
    start_again();
  }

  applied_entry apply(std::vector<command> commands) {
    command_batch batch{time, std::move(commands)};
    since_flush_.push_back(batch);
    return state->apply(batch, state->applied() + 1);
  }
  command_result result(command x) { return apply({std::move(x)}).results.at(0); }
  void use_format(uint32_t format) { apply({setting_command{std::string{format_setting}, std::to_string(format)}}); }
  ec code(command x) { return result(std::move(x)).error.code; }

  applied_entry start(uint64_t n) { return apply({start_command{id_of(n), "here", "noop"}}); }
  bool starts(uint64_t n) { return !start(n).results.at(0).error; }

  finish_command outcome(uint64_t n, violation kind = violation::none, std::optional<timestamp> retry_at = {}) const {
    finish_command x;
    x.id = id_of(n);
    x.fence = task(n).fence;
    x.kind = kind;
    x.retry_at = retry_at;
    return x;
  }
  applied_entry finish(uint64_t n, violation kind = violation::none, std::optional<timestamp> retry_at = {}) {
    return apply({outcome(n, kind, retry_at)});
  }

  /// Starts an attempt and completes it.
  void complete(uint64_t n, const std::string& result = {}) {
    start(n);
    auto x = outcome(n);
    x.result = result.empty() ? nullptr : std::make_shared<const std::string>(result);
    apply({x});
  }

  task_state task(uint64_t n) const { return state->find(id_of(n)).value().state; }
  task_status status(uint64_t n) const { return task(n).status; }
  std::string waits_for(uint64_t n) const { return task(n).waits_for; }

  /// The users' key, or nothing.
  std::optional<std::string> value(const std::string& name) const {
    const auto* row = state->documents().find(document_kind::key, name);
    return row ? std::optional{*row->value} : std::nullopt;
  }

  void flush() {
    flush_without([](const std::string&) { return false; });
  }

  /// Does not write the keys that `is_skipped` selects.
  void flush_without(const std::function<bool(const std::string&)>& is_skipped) {
    write_batch batch;
    auto number = state->flush(batch);
    auto& changes = batch.changes;
    changes.erase(std::remove_if(changes.begin(), changes.end(), [&](const auto& x) { return is_skipped(x.key); }),
                  changes.end());
    db.write(batch, false);
    db.checkpoint();
    state->flushed(number);
    since_flush_.clear();
  }

  /// The process dies: what was not flushed is applied again.
  void crash() {
    start_again();
    for (const auto& batch : since_flush_)
      state->apply(batch, state->applied() + 1);
  }

  /// Continues from the store alone.
  void restart() {
    flush();
    crash();
  }

  /// Of all that replicas must agree on.
  uint64_t digest() {
    flush();
    return state->digest();
  }

  /// Without those of outlines, which stay for a while, and those of the creation index and the failure record.
  uint64_t stored_keys() const {
    uint64_t count = 0;
    for (auto i = db.scan(key_space::state, "", "\xff"); i->valid(); i->next())
      count += i->key()[2] == 'O' || i->key()[2] == 'E' || i->key()[2] == 'K' ? 0 : 1;
    return count;
  }

  size_t count_keys(const std::string& prefix, key_space space = key_space::state) const {
    size_t count = 0;
    for (auto i = db.scan(space, prefix, keys::after_prefix(prefix)); i->valid(); i->next())
      ++count;
    return count;
  }

  memory_store db;
  std::unique_ptr<partition_state> state;
  timestamp time = beginning;

private:
  void start_again() { state = std::make_unique<partition_state>(db, partition_, partitions_); }

  partition_id partition_;
  uint32_t partitions_;

  std::vector<command_batch> since_flush_;
};

} // namespace overwatch::test
