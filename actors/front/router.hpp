#pragma once

#include "actors/front/router_options.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/cluster.hpp"
#include "messages/actors.hpp"
#include "messages/task_history.hpp"

#include <caf/actor_clock.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <functional>
#include <map>
#include <memory>
#include <set>

namespace overwatch {

struct any_request;

/// The front door of a node. Passes every request to the node that leads what it is about, whole, and tries again while
/// leaders change, until the time of the request is over. What another node may have done already is only tried again
/// when that does no harm: reads, and submits, whose ids are chosen here. On a node that is alone and leads everything
/// is passed on as it comes. What is about all partitions is asked of each and put together.
///
/// A node that has just started knows neither the other nodes nor who leads: until it does, it answers nothing, and
/// above all denies nothing. A task is looked for in the partition that its id names, then in the control partition,
/// which has all that share something with others, whatever their ids are.
class router_state {
public:
  static inline const char* name = "router";
  using interface = router_interface;
  using pointer = interface::stateful_pointer<router_state>;

  void set_up(pointer self, router_options options);

  /// Tells the health manager which server the client asked.
  void propose_home(monitor_definition& x) const;
  /// The same for the schedule keeper.
  void propose_home(schedule_definition& x) const;
  void place_here(submission& x) const;
  void connect(partition_id partition, partition_gateway_actor own);
  void set_sessions(caf::actor sessions) { sessions_ = std::move(sessions); }
  void set_disk(const disk_report& x) { disk_ = x.state; }
  void set_leader(const leader_report& x);
  void set_peer(const peer_report& x);
  void tick();

  /// Answered by this node.
  template <class Reply, class Request>
  caf::result<Reply> here(Request& x);

  /// What it means to do a request again.
  enum class effect : uint8_t {
    none,       ///< it only reads
    repeatable, ///< doing it twice is doing it once
    once,       ///< it is not tried again when an earlier try may have done it
  };

  /// Answered by the node that leads the partition.
  template <class Reply, class Request>
  caf::result<Reply> to_leader(partition_id partition, Request& x, effect what, milliseconds extra = milliseconds{0});

  /// A read: by the leader, or by this node when it may be old.
  template <class Reply, class Request>
  caf::result<Reply> read(partition_id partition, Request& x);

  /// Answered by the node that leads the partition which has the task.
  template <class Reply, class Request>
  caf::result<Reply> to_task(Request& x, effect what, milliseconds extra = milliseconds{0});

  /// A read of a task: by the leader, or by this node when it may be old.
  caf::result<task_record> get(get_request& x);

  /// Answered by the node in the worker's id, or by this one if that is or becomes unreachable.
  template <class Reply, class Request>
  caf::result<Reply> to_worker(Request& x);

  /// Adds an answer to those before.
  template <class Reply>
  using merger = std::function<void(Reply& all, Reply&& one)>;

  /// Asks the gateways of all nodes that are up and know the request; one answer is enough.
  template <class Reply, class Request>
  caf::result<Reply> from_all(Request& x, merger<Reply> merge);

  /// What the leader has of a task, together with what only the node that ran it has. The reply says so if that node
  /// cannot be reached.
  caf::result<log_page> log(const log_request& x);
  caf::result<output_page> output(const output_request& x);
  caf::result<snapshot_record> snapshot(const get_snapshot_request& x);

  /// A read of every partition; all have to answer.
  template <class Reply, class Request>
  caf::result<Reply> from_partitions(Request& x, merger<Reply> merge);

  caf::result<submit_reply> submit(submit_request& x);
  caf::result<import_reply> import(import_request& x);
  caf::result<task_page> list(list_request& x);
  caf::result<failure_page> failures(failures_request& x);
  caf::result<task_statuses_reply> statuses(const task_statuses_request& x);
  caf::result<node_status> status(status_request& x);
  caf::result<dispatch_reply> dispatch(dispatch_request& x);
  caf::result<test_receiver_reply> test_receiver(const test_receiver_request& x);

  /// Checks on the monitor's node, or on this one if it has none.
  caf::result<resources_state_reply> test_monitor(try_monitor_request& x);

  caf::result<actors_reply> actors(const actors_request& x);
  caf::result<series_reply> series(const series_request& x);

private:
  /// A request that is on its way to a node, or waits for a leader.
  struct operation {
    uint64_t number = 0; // in the order in which they began
    partition_id partition = 0;
    effect what = effect::once;
    uint32_t protocol = 0; // since which nodes know the request
    caf::actor_clock::time_point since;
    caf::actor_clock::time_point until;
    std::string node;                // that was asked; empty: waits
    uint64_t attempt = 0;            // answers to earlier ones are not heard
    bool unclear = false;            // an earlier attempt may have done it
    uint64_t client = 0;             // of a submit; see `submit_request::client`
    std::optional<write_load> batch; // of a submit that `is_batch`
    std::function<void(const partition_gateway_actor&, milliseconds)> ask;
    std::function<void(caf::error)> fail;
  };
  using operation_ptr = std::shared_ptr<operation>;
  struct by_number {
    bool operator()(const operation_ptr& x, const operation_ptr& y) const { return x->number < y->number; }
  };

  template <class Reply>
  using taker = std::function<void(Reply&)>;
  using failer = std::function<void(caf::error)>;

  /// No other node is known, and none has to be asked.
  bool leads_alone(partition_id partition) const;
  std::vector<std::string> nodes_older_than(uint32_t protocol) const;
  partition_gateway_actor gateway_of(const std::string& node, partition_id partition) const;
  operation_ptr operation_of(partition_id partition, effect what, milliseconds extra = milliseconds{0}) const;
  void pass_to_own(partition_id partition, caf::message request);
  void pass_to_leader(partition_id partition, any_request x, effect what, milliseconds extra);
  void pass_to_task(const task_id& id, any_request x, effect what, milliseconds extra);
  void pass_to_worker(const std::string& worker, any_request x, milliseconds extra);
  template <class Request, class Done, class Fail>
  void send_request(const partition_gateway_actor& to, milliseconds limit, const Request& x, Done done, Fail fail);
  template <class Reply, class Request>
  void ask_leader(operation_ptr x, std::shared_ptr<Request> request, taker<Reply> done, failer fail);
  void go(const operation_ptr& x);
  void not_done(const operation_ptr& x, caf::error why);
  void fail(const operation_ptr& x, caf::error why);
  void wait_for_leader(const operation_ptr& x);
  void retry_waiting();
  void end(const operation_ptr& x);

  // See `router_batches.cpp`.
  failure admit_batch(const operation_ptr& x);
  bool must_wait_for_link(const operation& x, const std::string& node) const;
  void wait_for_link(const operation_ptr& x);
  template <class Reply, class Request>
  void search(const task_id& id, std::shared_ptr<Request> request, effect what, milliseconds extra,
              std::function<void(partition_id, Reply&)> done, failer fail);
  template <class Reply, class Request>
  void gather(partition_id partition, std::shared_ptr<Request> request, merger<Reply> merge, taker<Reply> done,
              failer fail);
  void find_task(const task_id& id, std::function<void(partition_id, task_record&)> done, failer fail);
  void read_output(const output_request& x, const taker<output_page>& done, const failer& fail);
  void read_local_output(partition_id partition, std::vector<attempt_record> attempts, const output_request& x,
                         output_page page, const taker<output_page>& done, const failer& fail);
  std::string describe_snapshot_wait() const; // empty unless a Raft snapshot is arriving
  std::string describe_format_wait() const;   // empty once all partitions have a served format
  caf::error no_leader(partition_id partition) const;
  bool is_leaderless(partition_id partition) const;
  std::optional<partition_id> any_without_leader() const;
  partition_id next_spread();

  /// How new tasks are sent to a partition.
  template <class Reply, class Request>
  using sender = void (router_state::*)(partition_id, std::shared_ptr<Request>, taker<Reply>, failer);

  void submit_to(partition_id partition, std::shared_ptr<submit_request> request, taker<submit_reply> done,
                 failer fail);
  void import_to(partition_id partition, std::shared_ptr<import_request> request, taker<import_reply> done,
                 failer fail);
  template <class Reply, class Request>
  void find_parents(const Request& x, Reply& reply, const taker<Reply>& done, sender<Reply, Request> send);
  template <class Reply, class Request>
  void pass_to_control(std::shared_ptr<Request> x, Reply& reply, const taker<Reply>& done, sender<Reply, Request> send);
  partition_id partition_for(const task_spec& x, partition_id spread) const;
  std::vector<task_id> may_be_in_control(const submit_request& x, const std::vector<partition_id>& places) const;
  void import_new(std::shared_ptr<import_request> request, const std::set<task_id>& known,
                  caf::typed_response_promise<import_reply> promise);
  void submit_at(const std::vector<partition_id>& places, std::shared_ptr<submit_request> request,
                 caf::typed_response_promise<submit_reply> promise);

  pointer self_ = nullptr;
  router_options options_;
  std::vector<partition_gateway_actor> own_; // by partition
  caf::actor sessions_;                      // of this node's workers, or null
  disk_state disk_ = disk_state::ok;
  uint32_t partitions_ = 0; // of the cluster; 0: that is not known yet
  task_id_generator ids_{1};
  partition_id spread_ = 0; // where the last request went whose tasks may go anywhere
  // The types for whose limits a partition has refused a task, and until when their tasks go to the control partition.
  std::map<std::string, caf::actor_clock::time_point> limited_types_;
  std::map<partition_id, leader_report> leaders_;
  std::map<partition_id, caf::actor_clock::time_point> leaderless_since_;
  std::map<std::string, peer_report> peers_; // up or down
  std::set<operation_ptr, by_number> operations_;
  std::vector<operation_ptr> batches_; // those of `operations_`, in the same order
  in_flight_budget batch_budget_;
  uint64_t newest_operation_ = 0;
  bool ticking_ = false;
  milliseconds next_retry_{0}; ///< the next wait
};

router_state::interface::behavior_type router(router_state::pointer self, router_options options);

} // namespace overwatch
