#pragma once

#include "actors/front/answer.hpp"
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
                                                          // Internal: end the oldest `pause`.
                                                          caf::reacts_to<caf::tick_atom>,
                                                          // Internal: look for submits that take too long.
                                                          caf::reacts_to<caf::update_atom>>;

/// The type of the response that an actor gives to a request.
template <class Handle, class Request>
using response_of = caf::detail::tl_head_t<caf::response_type_t<typename Handle::signatures, Request>>;

/// What the parts of a gateway share: what it knows, and how it asks the components behind it. Keeps nothing but what
/// it was told. `gateway_requests.hpp` has the bodies of its other templates, for the gateway's own source files.
struct gateway_context {
  gateway_interface::pointer self = nullptr;
  gateway_options options;
  gateway_links links;
  disk_report disk;
  bool leaving = false;        ///< the node stops
  std::set<std::string> types; ///< of tasks, that are known: those of the options, and those that the log declares
  type_constraint_table constraints;     ///< as they were when they were read last; the state machine applies them
  std::set<std::string> drained_servers; ///< likewise
  task_id_generator ids{1};
  std::vector<std::weak_ptr<const std::string>> gate_deletions; ///< the gates' names; one expires with its deletion

  void set_up(gateway_interface::pointer actor, gateway_options x);

  /// A task type that somebody declared, or that a worker served: `task_types.<type>` = 1.
  void learn_types(const std::map<std::string, std::string>& settings);

  /// Whether its type is known here, with the lock that the task expects of it. One without a spec is refused for that.
  bool knows(const submission& x) const;

  /// `check_submission` with what is known here.
  failure check_task(const submission& x) const;

  /// The durable settings with these keys, if they are set.
  answer<std::map<std::string, std::string>> read_settings(std::vector<std::string> keys);

  /// The storage format in force.
  answer<uint32_t> read_format();

  /// Fails with `not_leader` while the component has not started. `extra` is added to the timeout.
  template <class Handle, class Request>
  answer<response_of<Handle, Request>> ask(const Handle& to, Request x, milliseconds extra = {}) {
    return ask_for<response_of<Handle, Request>>(caf::actor_cast<caf::actor>(to), caf::make_message(std::move(x)),
                                                 extra);
  }

  /// The same after `when_current`. Use it for a read, and for whatever may be refused because something exists or is
  /// missing: only the leader can say that.
  template <class Handle, class Request>
  answer<response_of<Handle, Request>> read(const Handle& to, Request x, consistency level = consistency::current,
                                            milliseconds extra = {}) {
    return read_for<response_of<Handle, Request>>(caf::actor_cast<caf::actor>(to), caf::make_message(std::move(x)),
                                                  level, extra);
  }

  /// Like `ask`, for a request that a full disk does not delay.
  template <class Handle, class Request>
  answer<response_of<Handle, Request>> request(const Handle& to, Request x) {
    return send<response_of<Handle, Request>>(caf::actor_cast<caf::actor>(to), caf::make_message(std::move(x)),
                                              caf::duration{options.request_timeout}, false);
  }

  /// Asks each of the actors at once.
  template <class Handle, class Request>
  answer<std::vector<response_of<Handle, Request>>> ask_each(const std::vector<Handle>& actors, const Request& x) {
    std::vector<answer<response_of<Handle, Request>>> replies;
    for (const auto& to : actors)
      replies.push_back(ask(to, x));
    return all_values(std::move(replies));
  }

  /// The basis of the functions above.
  template <class Reply>
  answer<Reply> send(const caf::actor& to, caf::message x, caf::duration limit, bool blames_disk);

  /// Ends once it is certain that nothing newer was acknowledged elsewhere, if the level asks for that.
  answer<uint64_t> when_current(consistency level = consistency::current);

  /// Ends once the other partitions, if there are any, have what this one has.
  answer<uint64_t> when_mirrored();

  answer<propose_reply> propose(std::vector<command> commands);

  /// Proposes one command, and fails if that is refused.
  answer<command_result> change(command x);

  /// Types that workers brought, or somebody declared, are in the log. They are read again when a type is not known
  /// here; what the control partition has may not have come to the others yet.
  answer<done> read_declared_types();

  /// A program that submits and one that brings the type are often started together: unless the types are known after
  /// reading them, it waits a moment and reads them once more.
  answer<done> when_declared(std::function<bool()> is_known);
  bool may_await_declaration() const;

  /// Pauses end in the order of their beginnings, so they should be similarly short.
  answer<done> pause(milliseconds duration);
  void end_pause();

  /// Replaces a timeout with its cause if the disk is full.
  caf::error blame_full_disk(caf::error error) const;

private:
  // These depend only on the reply, so that they are compiled less often.
  template <class Reply>
  answer<Reply> ask_for(const caf::actor& to, caf::message x, milliseconds extra);
  template <class Reply>
  answer<Reply> read_for(caf::actor to, caf::message x, consistency level, milliseconds extra);

  milliseconds timeout() const;

  std::deque<answer<done>::source> paused_;
};

/// The result of the proposal's first command. Fails if that is refused.
answer<command_result> first_accepted(answer<propose_reply> proposal);

gateway_interface spawn_gateway(caf::actor_system& system, gateway_options options);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::gateway_links)
