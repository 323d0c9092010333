#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/cluster.hpp"
#include "actors/log/state_receiver.hpp"
#include "actors/seams/log_setup.hpp"
#include "messages/access.hpp"

#include <functional>
#include <optional>
#include <string_view>

namespace overwatch {

/// A step of a Raft snapshot transfer, for the node log.
struct transfer_step {
  std::string_view message; ///< a literal
  partition_id partition = 0;
  std::string node;              ///< at the other end
  std::optional<uint64_t> bytes; ///< received so far
};

struct replica_options {
  partition_id partition = 0;
  uint32_t partitions = 1; ///< of the cluster
  std::string node;
  member_id self = 1;
  std::vector<log_member> initial_members{{1, {}, true}}; ///< of a partition that begins; empty: waits to be added
  milliseconds flush_interval{200};        ///< the state in memory is written, and waits expire, this often
  size_t flush_tasks = 16'384;             ///< or when this many tasks changed: one that ends soon is written once
  size_t flush_new_tasks = 512;            ///< or this many, while more come than end: a small write holds up nobody
  size_t flush_bytes = 32ULL << 20;        ///< or when they have about this many bytes
  uint64_t checkpoint_bytes = 32ULL << 20; ///< log since the last checkpoint; bounds the time of a restart
  size_t max_waits = 10'000;               ///< `wait_request`s at once
  milliseconds group_interval{250};        ///< between two looks at who belongs to the group
  milliseconds stall_limit{5'000};         ///< a journal write that is pending this long makes the node unfit to lead
  bool standalone = false; ///< no other node is configured: a new format need not wait for their handshakes
  state_receiver_options receiving;
  bool receive_detached = true;             ///< false: on the scheduler's threads (for tests)
  std::function<timestamp()> clock = now;   ///< of the entry that begins a leadership
  std::string log_level;                    ///< of this node, while no setting names one; empty: the log stays as it is
  access_mode access = access_mode::closed; ///< of a cluster that begins here
  std::function<void(const transfer_step&)> on_transfer; ///< must not block; may be empty
};

/// Whom a replica talks to. The scheduler, the hub and the metrics get every applied entry.
struct replica_links {
  store* db = nullptr; ///< written only by the journal, and by receivers of whole states
  journal_actor journal;
  task_reader_actor reader; ///< for the scheduler's pages
  event_hub_actor events;
  metrics_actor metrics;
  state_shipper_actor shipper{};                ///< none: it never has other members
  std::vector<leader_listener> on_leadership{}; ///< are told who leads
  roster_actor roster_listener{};               ///< is told what the control partition says of nodes; may be none
};

/// A replica also takes the journal's disk reports, once it is subscribed to them.
using replica_interface =
  replica_actor::extend<caf::reacts_to<disk_report>,
                        // The event hub and the metrics actor, after one of them has restarted.
                        caf::reacts_to<caf::redirect_atom, caf::strong_actor_ptr, caf::strong_actor_ptr>>;

replica_interface spawn_replica(caf::actor_system& system, replica_options options, replica_links links,
                                scheduler_actor scheduler, log_maker make_log);

} // namespace overwatch
