#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/cluster.hpp"
#include "actors/interfaces/worker_sessions.hpp"

#include <deque>
#include <functional>
#include <set>

namespace overwatch {

struct gateway_options {
  /// that it answers for; the control partition's answers for the node, too
  partition_id partition = control_partition;
  node_status status;                          ///< what does not change: name, instance, version, data directory, start
  std::set<std::string> task_types;            ///< that are known without the log: built in or configured
  std::set<std::string> handled_types;         ///< whose handlers run inside this node
  std::map<std::string, std::string> settings; ///< live settings with their configured values
  std::set<std::string> subsystems;            ///< that pools of this node name
  uint32_t max_concurrent_tasks = 10;
  size_t max_tasks_in_flight = 100'000; ///< submits that are not durable yet
  size_t max_bytes_in_flight = 256ULL << 20;
  uint64_t output_limit = default_output_limit; ///< bytes that an attempt keeps which a client drives
  milliseconds request_timeout{30'000};
  uint64_t seed = 1;                                          ///< of the task ids
  std::vector<std::string> snapshot_roots;                    ///< under which the files of snapshots must lie
  milliseconds keep_for_compensation{std::chrono::hours{24}}; ///< snapshots of a workflow's tasks
  milliseconds declaration_patience{0}; ///< for a type that nobody knows: whoever brings it may just be starting, too
  std::function<timestamp()> clock = now;
  /// Reads the task of a rule, for its gates. Without it, rules are not checked for them.
  std::function<caf::expected<submission>(const std::string& json)> parse_task = nullptr;
};

/// What a gateway uses of the replica host, apart from its own partition.
struct host_links {
  journal_actor journal;
  membership_actor membership;
  std::vector<replica_actor> replicas; ///< of all partitions; empty while the node is in no cluster
  member_id member = 0;                ///< this node in their groups
  std::string waiting_for;             ///< why there is no replica yet, or why a restored node is not ready
  generator_actor generator;
  gate_manager_actor gates;
  health_manager_actor health;
  mirror_actor mirror; ///< of the control partition; none while that is the only one
  rollout_manager_actor rollouts;
};

struct executor_links {
  snapshotter_actor snapshotter;
  std::vector<pool_actor> pools;
  worker_sessions_actor sessions;
  watcher_actor watcher;
};

/// The components behind the gateway; told again when they were restarted.
struct gateway_links : host_links, executor_links {
  scheduler_actor scheduler;
  replica_actor replica;
  task_reader_actor reader;
  event_hub_actor events;
  metrics_actor metrics;
  notifier_actor notifier;
  partition_gateway_actor front; ///< of the node; none: this gateway is
  uint32_t restarts = 0;
  std::set<std::string> commands; ///< the named commands of this node
  /// What the configuration says of live settings since it was read again; null: what the options say.
  std::shared_ptr<const std::map<std::string, std::string>> configured;
};

/// The public interface and what only the node itself says to a gateway.
using gateway_interface = partition_gateway_actor::extend<caf::reacts_to<gateway_links>, caf::reacts_to<disk_report>,
                                                          caf::reacts_to<caf::leave_atom>,
                                                          // Internal: look once more for a type that nobody knew.
                                                          caf::reacts_to<caf::tick_atom>,
                                                          // Internal: look for submits that take too long.
                                                          caf::reacts_to<caf::update_atom>>;

/// What the parts of a gateway share: what it knows, and how it asks the components behind it. Keeps nothing but what
/// it was told. `gateway_requests.hpp` has the bodies of its templates, for the gateway's own source files.
///
/// Most of them answer `promise` themselves when something goes wrong, and call `then` only with a good answer.
struct gateway_context {
  gateway_interface::pointer self = nullptr;
  gateway_options options;
  gateway_links links;
  disk_report disk;
  bool leaving = false;        ///< the node stops
  std::set<std::string> types; ///< of tasks, that are known: those of the options, and those that the log declares
  task_id_generator ids{1};
  std::deque<std::function<void()>> undeclared;                 ///< what waits for a type or a gate, the oldest first
  std::vector<std::weak_ptr<const std::string>> gate_deletions; ///< the gates' names; one expires with its deletion

  void set_up(gateway_interface::pointer actor, gateway_options x);

  /// A task type that somebody declared, or that a worker served: `task_types.<type>` = 1.
  void learn_types(const std::map<std::string, std::string>& settings);

  /// Whether its type is known here; one without a spec is refused for that.
  bool knows(const submission& x) const { return !x.spec || types.count(x.spec->task_type) > 0; }

  template <class Reply, class Handle, class Request, class Then>
  void ask(const Handle& to, const Request& x, Then then, caf::typed_response_promise<Reply> promise,
           milliseconds extra = milliseconds{0});

  /// Passes a request on and its answer back.
  template <class Reply, class Handle, class Request>
  caf::result<Reply> forward(const Handle& to, const Request& x, milliseconds extra = milliseconds{0});

  /// The same for a read, and for whatever may be refused for what is there or is not: only who leads can say that.
  template <class Reply, class Handle, class Request>
  caf::result<Reply> read(const Handle& to, const Request& x, consistency level = consistency::current,
                          milliseconds extra = milliseconds{0});

  /// Calls `then` once it is certain that nothing newer was acknowledged elsewhere, if that was asked for.
  template <class Reply, class Then>
  void when_current(consistency level, Then then, caf::typed_response_promise<Reply> promise);

  /// Asks for what must not be denied by a node that does not lead, or does not know yet what it leads.
  template <class Reply, class Handle, class Request, class Then>
  void look_up(const Handle& from, const Request& x, Then then, caf::typed_response_promise<Reply> promise);

  template <class Reply, class Then>
  void propose(std::vector<command> commands, Then then, caf::typed_response_promise<Reply> promise);

  /// Proposes one command; `then` gets its result when it was accepted.
  template <class Reply, class Then>
  void change(command x, Then then, caf::typed_response_promise<Reply> promise);

  /// Proposes one command, and answers with what the replica has then.
  template <class Reply, class Request>
  void change_and_get(command x, const Request& what, caf::typed_response_promise<Reply> promise);

  /// Calls `then` once the other partitions, if there are any, have what this one has.
  template <class Reply, class Then>
  void when_mirrored(Then then, caf::typed_response_promise<Reply> promise);

  /// Types that workers brought, or somebody declared, are in the log. They are read again when a type is not known
  /// here; what the control partition has may not have come to the others yet.
  template <class Reply, class Then>
  void with_declared_types(Then then, caf::typed_response_promise<Reply> promise);

  /// A program that submits and one that brings the type are often started together: what is not `known` waits a
  /// moment, and is looked up once more.
  template <class Reply, class Known, class Then>
  void when_declared(Known known, Then then, caf::typed_response_promise<Reply> promise);
  bool may_await_declaration() const;
  void look_again();
};

gateway_interface spawn_gateway(caf::actor_system& system, gateway_options options);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::gateway_links)
