#pragma once

#include "actors/interfaces/actors.hpp"

namespace overwatch {

struct retention_options {
  std::chrono::seconds keep{86'400};      ///< finished tasks, when no setting says for how long; 0: forever
  std::chrono::seconds keep_failed{0};    ///< failed tasks, if this is longer
  std::chrono::seconds interval{10};      ///< between two looks at what is old,
  std::chrono::seconds idle_interval{60}; ///< and when there was nothing: twice as long each time, up to this
  std::function<timestamp()> clock = now;
};

/// Removes what is old: finished tasks that no unfinished child or workflow needs and that are not among a schedule's
/// newest runs, and values that were kept until a time.
///
/// There is one for each partition; it looks while the partition leads here, and proposes what it finds by name,
/// so that every replica removes the same. A look goes on page by page until nothing old is left.
///
/// The store steps over the keys of removed tasks until it has compacted them. So after a look that has removed many,
/// the next one begins where that one ended, and only one look in `idle_interval` begins with the oldest task.
///
/// Owns: when it looks next, and where in what it looks over bit by bit. Talks to the replica and the scheduler of its
/// partition, and ends with the node's other components.
class retention_state {
public:
  static inline const char* name = "retention";
  /// Its messages, and what only its node says to it.
  using interface = retention_actor::extend<
    // New configured times to keep finished and failed tasks, in seconds.
    caf::reacts_to<caf::update_atom, uint64_t, uint64_t>>;
  using pointer = interface::stateful_pointer<retention_state>;

  void set_up(pointer self, retention_options options, scheduler_actor scheduler);

  // One method per message; see `retention_actor`.
  void set_leader(const leader_report& x, replica_actor replica);
  void look(uint64_t alarm);
  void set_keep(std::chrono::seconds keep, std::chrono::seconds keep_failed);

private:
  void look_later();
  void remove_finished(const retention_terms& by);
  void remove_from(const finished_request& wanted);
  void remove_unless_kept(std::set<task_id> ids, std::function<void()> then, std::string after_schedule = {});
  void forget_expired(const retention_terms& by);
  void propose(std::vector<command> x, std::function<void()> then);

  pointer self_ = nullptr;
  retention_options options_;
  scheduler_actor scheduler_;
  replica_actor replica_;
  bool leads_ = false;
  std::chrono::seconds wait_{0}; // before the next look but one
  uint64_t alarm_ = 0;           // the timer that is in force
  uint32_t under_way_ = 0;       // questions and proposals of the last look
  uint64_t passed_over_ = 0;     // finished tasks that the last look examined and kept, less those made up for since
  uint64_t removed_ = 0;         // finished tasks that the last look proposed to remove
  timestamp looked_until_;       // the time of finishing up to which the last look went
  timestamp looked_from_start_;  // when a look last began with the oldest task
  std::string look_on_at_;       // of the values whose time may have passed
};

retention_state::interface::behavior_type retention(retention_state::pointer self, retention_options options,
                                                    scheduler_actor scheduler);

retention_state::interface spawn_retention(caf::actor_system& system, retention_options options,
                                           scheduler_actor scheduler);

} // namespace overwatch
