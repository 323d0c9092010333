#pragma once

#include "actors/execution/descendant_spans.hpp"
#include "actors/execution/snapshotter_options.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/seams/file_snapshots.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/requests.hpp"
#include "messages/message_type.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace overwatch {

/// An operation of the snapshotter, and what came of it. Runs on a thread of its own.
struct snapshot_operation {
  std::function<void()> run;                  ///< blocks
  std::function<void()> reply;                ///< on the snapshotter, after `run`; may be empty
  std::function<void(const failure&)> refuse; ///< instead, when `run` was not begun or did not come back; likewise
};

/// Coordinates the operations and blocks nowhere: captures and restores run on a few threads, what is short (release,
/// describe, list) on one more; two operations on one task never run at the same time. The beginnings and ends of
/// attempts are recorded in their order on a further thread, and no later capture or restore passes them.
///
/// Owns its copying actors. One that does not come back in time keeps its thread, but loses its place: it is told to
/// stop, which it does before it touches the next entry.
class snapshotter_state {
public:
  static inline const char* name = "snapshotter";
  using pointer = snapshotter_actor::stateful_pointer<snapshotter_state>;

  /// Tells what runs to stop: a restore will be asked for again, an incomplete capture is garbage.
  ~snapshotter_state();

  void set_up(pointer self, std::shared_ptr<file_snapshots> files, snapshotter_options options);

  // One method per message; see `snapshotter_actor`.
  caf::result<capture_reply> capture(const capture_request& x);
  void stop(const stop_capture& x);
  caf::result<restore_reply> restore(const restore_request& x);
  caf::result<undo_reply> undo(const undo_request& x);
  caf::result<bool> end_attempt(const attempt_end& x);
  void release(const release_snapshot& x);
  caf::result<snapshot_files> describe_files(const describe_snapshot& x);
  caf::result<stored_snapshots> list();
  caf::result<snapshots_since> since();
  caf::result<later_changes_reply> list_later_changes(const later_changes_request& x);
  void set_connected(bool is_connected);
  void tick();

private:
  enum class lane : uint8_t { copying, brief, recording };

  struct entry {
    lane where = lane::copying;
    bool is_capture = false;
    task_id id; // nil: of no task
    std::shared_ptr<std::atomic<bool>> stop;
    std::shared_ptr<snapshot_operation> what;
  };

  template <class Reply, class Run>
  caf::result<Reply> ask(lane where, bool is_capture, const task_id& id, Run run);
  void add(entry&& x);
  void enqueue(lane where, const task_id& id, std::function<void()> run, std::function<void()> then = {});
  void start_waiting();
  void start(entry&& x);
  void finish(uint64_t number, const failure& late);
  void end_span(const ancestor_member& member);
  void expire();
  void expire_later();

  pointer self_ = nullptr;
  std::shared_ptr<file_snapshots> files_;
  std::shared_ptr<const snapshotter_options> options_;
  std::deque<entry> waiting_;
  std::map<uint64_t, entry> running_;
  uint64_t next_number_ = 1;
  descendant_spans descendants_;
  descendant_spans::time_point next_expiry_;
  clock_watch watch_clock_;
  bool started_ = false; ///< has looked for what expired
  bool is_connected_ = true;
  bool was_connected_ = true; // since the last tick

  // The captures that existed when the node was cut off. They do not expire before a leader could ask for them.
  std::optional<std::set<std::string>> held_;
};

snapshotter_actor::behavior_type snapshotter(snapshotter_state::pointer self, std::shared_ptr<file_snapshots> files,
                                             snapshotter_options options);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(std::shared_ptr<overwatch::snapshot_operation>)
