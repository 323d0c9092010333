#pragma once

#include "actors/seams/store.hpp"
#include "actors/state/search/outline_block.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// Tasks of a store that has no outlines of them, from `first` on.
struct outline_request {
  task_id first;
  uint32_t limit = 0;
};

struct outline_page {
  struct item {
    task_id id;
    timestamp created_at;
    std::string outline;
  };
  std::vector<item> tasks;
  std::optional<task_id> next; ///< none: there are no more
};

/// The outlines of all tasks of a partition, written in the same batch as the tasks. They are gathered into blocks of
/// tasks whose ids are close in time: what is looked for among a million is found by reading some hundred values.
///
/// Part of the state, but not of what replicas agree on: which task is in which block depends on when each of them
/// writes. Outlines of removed tasks stay until the table looks at their block again; they are at most about as many
/// as those of tasks that are there.
class outline_table {
public:
  /// `applied`: the position of the state in `base`, which must outlive it.
  outline_table(const store_reader& base, partition_id partition, uint64_t applied);

  /// True: an earlier program was the last to write this store. Whatever else it does not keep is to be made anew, too.
  bool begins_anew() const { return begins_anew_; }

  /// A task that the next flush brings to the store, or whose outline has changed.
  void add(const task_spec& spec);

  /// The next flush takes a task out of the store.
  void removed() { ++removed_; }

  /// Tasks that such a program has left, wanted here page by page.
  std::optional<outline_request> missing() const;
  void add(const outline_page& page);

  void flush(write_batch& batch, uint64_t applied, uint64_t number);

  /// Flush `number` and all before it are in the store.
  void flushed(uint64_t number);

private:
  struct open_block {
    uint64_t number = 0;
    outline_block content;
    bool changed = false;
  };
  using place = std::pair<uint64_t, uint64_t>; // span and number

  void add(const task_id& id, timestamp created_at, std::string_view outline);
  void write(write_batch& batch, const place& where, const outline_block& block);
  bool may_change(const place& x) const;
  void look_for_removed(write_batch& batch);
  outline_block remaining(const outline_view& block, uint64_t span) const;

  const store_reader& base_;
  partition_id partition_;
  struct {
    uint64_t number = 0; // of the newest block
    std::optional<task_id> missing_from;
  } now_;
  bool begins_anew_ = false;
  std::map<uint64_t, open_block> open_;                                 // by span
  std::vector<std::pair<place, outline_block>> full_;                   // until the next flush
  std::deque<std::pair<uint64_t, std::vector<uint64_t>>> on_their_way_; // blocks by flush that wrote them
  size_t removed_ = 0;                                                  // since blocks were looked at
  std::string looked_at_;                                               // key of the last block that was
};

/// False: some tasks have no outline yet.
bool has_all_outlines(const store_reader& db, partition_id partition);

/// Ids with the same span are in the same blocks: a quarter of a minute. Those that do not tell when their task was
/// created have one together, behind all others.
inline constexpr uint64_t span_without_time = UINT64_MAX;
uint64_t outline_span(const task_id& id, timestamp created_at);

/// The span of ids that tell a time; all of its ids are before `end_of_span`.
uint64_t outline_span(const task_id& id);
task_id end_of_span(uint64_t span);

} // namespace overwatch
