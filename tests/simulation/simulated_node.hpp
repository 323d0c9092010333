#pragma once

#include "actors/log/replica.hpp"
#include "actors/roles/node_setup.hpp"
#include "tests/simulation/faulty_store.hpp"
#include "tests/simulation/gate_checker.hpp"
#include "tests/simulation/health_checker.hpp"
#include "tests/simulation/host.hpp"
#include "tests/simulation/slot_checker.hpp"

#include <caf/event_based_actor.hpp>

#include <map>
#include <memory>

namespace overwatch::simulation {

/// What every node has; less than its two pools together.
inline constexpr uint32_t slots_of_pool = 5;
inline constexpr uint32_t slots_of_node = 8;

/// What the nodes of a simulated cluster share.
struct node_world {
  explicit node_world(uint64_t seed) : random{seed}, net{time, random} {}

  chance random;
  virtual_time time;
  wire net;
  task_checker checker{slots_of_pool, slots_of_node};
  slot_checker schedules{checker};
  gate_checker gates{checker};
  std::optional<health_checker> health; ///< none: nothing is monitored
  mutation fault = mutation::none;
  uint32_t partitions = 1;
  bool any_order = false;     ///< see `host::any_order`
  bool with_sessions = false; ///< nodes accept attached workers
  bool disk_was_full = false; ///< of any node, at any time of the run
  size_t ready_window = 0;    ///< of the schedulers; 0: as configured
  host_id newest_host = 0;
  uint64_t steps = 0;               ///< of lives that are over
  uint64_t snapshots_installed = 0; ///< in the control partition

  std::function<edge_host_options(host&)> make_edge_host; ///< empty: nodes accept no edge nodes
};

/// What servers and edge nodes share: seeds from the world, no threads, and a failed run when a component exits.
node_setup make_simulated_setup(node_world& world, host& where);

/// A real pool with `played_worker`s.
pool_options make_played_pool(node_world& world, host& where, const std::string& task_type, uint32_t slots,
                              std::function<timestamp()> clock);

/// Something that a client in this node asks: called as an actor of the node.
struct client_call {
  std::function<void(caf::event_based_actor*)> run;
};

/// One node: a disk, a clock, and, while it is up, the real roles.
class simulated_node {
public:
  /// `nodes` is its `cluster.nodes`.
  simulated_node(node_world& all, std::string name, std::vector<std::string> nodes);
  ~simulated_node();

  void start();
  void crash();
  void reload(); ///< as a changed command does: replaces the watcher and the singletons
  void run();    ///< what is to be done now; may end in a crash

  bool is_up() const { return host_ != nullptr; }
  const std::string& name() const { return name_; }
  host& life() { return *host_; }
  faulty_store& disk() { return disk_; }
  void jump_clock(milliseconds by) { wall_offset_ += by; } ///< of what it takes for the time of day
  void set_clock_rate(int percent);
  void stall_disk(milliseconds duration);

  /// Runs on the node, unless it is down.
  void call(std::function<void(caf::event_based_actor*)> what);
  const gateway_actor& front() const { return front_; }
  gateway_actor gateway_of(partition_id partition) const; ///< that a router in front of it has reasons to ask, or not

  /// The replicas by partition; empty: in no cluster yet. For looking only.
  const std::vector<replica_actor>& replicas() const { return replicas_; }
  const replica_state* replica_of(partition_id partition) const;
  bool leads(partition_id partition) const;

  static std::string address_of(const std::string& name) { return name + ":7000"; }

private:
  milliseconds clock() const { return clock_.read(world_.time.now()); }
  timestamp wall_clock() const;
  uint64_t seed() { return world_.random.number(1, UINT32_MAX); }
  void tamper(caf::message& x);
  void start_roles(const node_identity& identity);
  void set_options(node_setup& x);
  void check(const applied_entry& x);

  node_world& world_;
  std::string name_;
  std::vector<std::string> nodes_;
  faulty_store disk_;
  node_clock clock_;
  milliseconds wall_offset_{0};

  // Of one life.
  caf::actor journal_;
  std::vector<gateway_actor> gateways_;
  std::vector<replica_actor> replicas_;
  gateway_actor front_;
  caf::actor client_;
  std::function<void()> reload_;
  std::unique_ptr<host> host_;
};

} // namespace overwatch::simulation

OVERWATCH_LOCAL_MESSAGE(overwatch::simulation::client_call)
