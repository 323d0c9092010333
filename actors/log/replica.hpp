#pragma once

#include "actors/log/replica_options.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/cluster.hpp"
#include "actors/log/log_driver.hpp"
#include "actors/log/log_retention.hpp"
#include "actors/log/member_disks.hpp"
#include "actors/log/member_progress.hpp"
#include "actors/log/running_step_table.hpp"
#include "actors/log/snapshot_failures.hpp"
#include "actors/log/state_receiver.hpp"
#include "actors/log/stuck_members.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "messages/access.hpp"

#include <caf/actor_clock.hpp>

#include <deque>
#include <functional>
#include <map>

namespace overwatch {

/// Owns the state machine of one partition on this node and drives its log. Whatever goes wrong with the
/// log or the store ends the process; a replica never continues from a state that it is not sure of.
struct replica_state {
  static inline const char* name = "replica";

  replica_options options;
  replica_links links;
  scheduler_actor scheduler;
  std::unique_ptr<log_driver> log;
  std::unique_ptr<partition_state> machine;
  running_step_table running_steps;

  struct wait {
    caf::typed_response_promise<task_record> promise;
    caf::actor_clock::time_point until;
  };
  std::multimap<task_id, wait> waits;

  struct value_wait {
    values_request request;
    caf::typed_response_promise<values_reply> promise;
    caf::actor_clock::time_point until;
  };
  std::multimap<task_id, value_wait> value_waits; ///< by the task that will have the value
  std::vector<entry_watcher> watchers;            ///< get every applied entry, beside those in `links`
  std::vector<entry_watcher> control_watchers;    ///< get those that change a setting, a document or a task of an alert

  struct flush_on_its_way {
    uint64_t number = 0;
    uint64_t applied = 0;
    std::vector<std::function<void(uint64_t)>> then; ///< called with `applied` once it is in the store
  };
  std::deque<flush_on_its_way> flushes;
  std::deque<log_time> pending_writes; ///< when each write was sent that the journal has not answered
  bool ticking = false;
  bool outlining = false;            ///< waits for a page of missing outlines
  bool recovering = false;           ///< entries are applied that were stored when it started
  bool founds = false;               ///< the cluster begins with this start
  std::optional<log_time> next_tick; ///< of the log, that was asked for
  std::deque<proposal> refused;      ///< by a log that leads: proposed again
  struct confirmation {
    caf::typed_response_promise<uint64_t> promise;
    log_time until{0};
  };
  std::deque<confirmation> confirmations; ///< that wait for a majority

  /// A state on its way to a member.
  struct shipment {
    bool opening = false;
    std::optional<state_offer> offer; ///< none: no transfer is open
    log_time told{0};                 ///< of the offer
    log_time not_before{0};           ///< of the next transfer
    log_time opened{0};               ///< of the newest transfer
    uint64_t position = 0;            ///< of its state
    uint64_t bytes = 0;               ///< of its chunks that were requested
    bool was_outrun = false;          ///< a whole snapshot arrived, and the log had been cut beyond it
  };
  /// The state of another member on its way here.
  struct arrival {
    state_receiver_actor receiver;
    state_offer offer;
    double bytes = 0;
    bool installing = false; ///< the receiver writes
    log_time told{0};        ///< when the progress was last logged and reported
  };
  struct {
    std::map<std::string, peer_report> peers; ///< by node
    std::map<member_id, shipment> shipments;
    std::optional<arrival> arriving;
    struct {
      std::string sender;                   ///< of the newest transfer
      std::optional<timestamp> advanced_at; ///< see `group_status::received_at`
      unsigned failures = 0;                ///< in a row
      uint64_t most_bytes = 0;              ///< of those transfers
    } received;
    std::map<member_id, member_progress> progress; ///< of the other members, in this leadership
    log_retention retention;
    log_time next_low_disk_cut{0};
    bool looking = false;
    bool looked = false;                  ///< since the last news of peers
    bool opened = false;                  ///< it leads, and has applied its opening entry in a served format
    bool awaits_format = false;           ///< it leads, but has applied that entry in an earlier format
    std::optional<format_report> formats; ///< that the scheduler was told, in this leadership
    std::optional<timestamp> leaderless_since;
    member_disks disks;
    snapshot_failures failures;
    stuck_members stuck;
    bool lacks_acknowledged_entries = false; ///< as membership was told
  } group;
  log_maker make_log;
};

/// Recovers from the store, then drives the log. Tells `scheduler` when it leads.
replica_interface::behavior_type replica(replica_interface::stateful_pointer<replica_state> self,
                                         replica_options options, replica_links links, scheduler_actor scheduler,
                                         log_maker make_log);

} // namespace overwatch
