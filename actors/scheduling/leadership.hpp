#pragma once

#include "actors/scheduling/attempts.hpp"
#include "actors/scheduling/blocking_classes.hpp"
#include "actors/scheduling/captured_files.hpp"
#include "actors/scheduling/corrected_times.hpp"
#include "actors/scheduling/driven_attempts.hpp"
#include "actors/scheduling/proposals.hpp"
#include "actors/scheduling/remote_parents.hpp"
#include "actors/scheduling/rollbacks.hpp"
#include "actors/scheduling/slot_demands.hpp"
#include "actors/scheduling/stalled_classes.hpp"
#include "actors/scheduling/task_starts.hpp"
#include "actors/scheduling/waiting_tasks.hpp"

namespace overwatch {

struct scheduler_options;

/// All that a scheduler knows and has under way while its partition leads here. It is made when the leadership begins
/// and goes with it, as a whole: the next leader has what it needs from the log and from the pools.
struct leadership {
  /// How its parts reach others.
  struct links {
    std::function<void()> wake; ///< something is to be proposed
    pool_talk::sender to_pools;
    captured_files::links files;
    rollbacks::links undos;
  };

  /// A timer of which only the newest is in force.
  template <class Time>
  struct alarm {
    std::optional<Time> at;
    uint64_t number = 0;
  };

  /// `number`: of all leaderships of this scheduler, so that nobody hears what an earlier one has asked for.
  leadership(uint64_t its_number, const role_report& role, replica_actor of, const scheduler_options& x, fleet& nodes,
             links to);

  const uint64_t number;
  const uint32_t partitions; ///< of the cluster
  const replica_actor replica;
  format_report formats;
  proposals entries;
  corrected_times times;
  waiting_tasks waiting;
  pool_talk talk;
  attempts running;
  driven_attempts driven;
  blocking_classes blockers;
  task_starts starts;
  slot_demands demands;
  captured_files files;
  rollbacks undone;
  remote_parents parents;
  stalled_classes stalls;
  std::chrono::steady_clock::time_point began_at;
  std::set<std::string> stored_absences; ///< nodes for which it has proposed an `away_setting`
  std::set<std::string> returned_nodes;  ///< they are held for their parked tasks, of which none has been let go yet
  bool knows_server_name = false;        ///< `only_server_setting` is up to date, or is being updated
  bool has_work_left = false;            ///< as of the newest applied entry; see `applied_entry`
  bool are_locks_closed = false;         ///< likewise
  size_t deadline_lookups = 0;           ///< tasks past their deadline that the replica is being asked for
  std::vector<task_id> due_tasks;        ///< their timers wait for those lookups
  alarm<timestamp> next_time;            ///< of what waits
  alarm<std::chrono::steady_clock::time_point> next_parents; ///< when other partitions are asked
};

} // namespace overwatch
