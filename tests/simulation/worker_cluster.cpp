#include "tests/simulation/worker_cluster.hpp"

#include "actors/execution/worker_sessions.hpp"
#include "tests/simulation/order_handler.hpp"
#include "tests/simulation/three_nodes.hpp"
#include "tests/support/numbered_accounts.hpp"
#include "tests/support/virtual_time.hpp"

#include <algorithm>
#include <functional>
#include <optional>

namespace overwatch::simulation {

namespace {

constexpr milliseconds worker_step{10};
constexpr milliseconds worker_lease{15'000};
constexpr milliseconds claim_wait{1'000};
constexpr uint32_t worker_slots = 3;
constexpr auto remote_type = "remote";

/// A worker that follows docs/workers.md. Its handlers complete unless they are stopped.
class attached_program {
public:
  attached_program(node_world& world, three_nodes& nodes, step_checker* steps, host_id number)
    : world_{world}, nodes_{nodes}, steps_{steps}, number_{number},
      is_behind_proxy_{world.random.one_in(2)}, node_{world.random.number(0, 2)} {}

  void step() {
    for (auto& [which, x] : running_)
      if (!x.outcome && now() >= x.ends_at)
        end(which, x, true);
      else if (!x.outcome && x.is_exclusive && now() - x.renewed >= worker_lease * 4 / 5)
        end(which, x, false);
    if (is_free(step_lane_))
      send_steps();
    if (is_free(beats_) && now() >= next_beat_ && !running_.empty())
      send_heartbeat();
    if (is_free(work_) && is_registered_)
      send_work();
    else if (work_.until == milliseconds{0})
      send_registration();
  }

  void cut_off_for(milliseconds duration) { cut_until_ = now() + duration; }
  bool has_registered() const { return !id_.empty(); }
  uint64_t stopped() const { return stopped_; }
  uint64_t fenced() const { return fenced_; }

private:
  struct attempt {
    milliseconds ends_at{0};
    milliseconds renewed{0};
    bool is_exclusive = false;
    std::optional<worker_outcome> outcome;
    std::optional<order_handler> order;
  };

  // Carries one request at a time.
  struct lane {
    uint64_t number = 0;
    milliseconds until{0}; // 0: free
  };

  milliseconds now() const { return world_.time.now(); }

  bool is_free(lane& x) {
    if (x.until != milliseconds{0} && now() >= x.until) {
      x = {x.number + 1, {}};
      ++node_;
    }
    return x.until == milliseconds{0};
  }

  template <class Reply, class Request>
  void send(lane& on, milliseconds timeout, Request what, std::function<void(Reply&)> then) {
    constexpr milliseconds pause{200};
    node_ += is_behind_proxy_ ? world_.random.number(0, 2) : 0;
    auto& node = nodes_.at(node_);
    on = {on.number + 1, now() + (node.is_up() ? timeout : pause)};
    if (now() < cut_until_)
      return;
    ask_node<Reply>(world_, node, std::move(what), [this, &on, number = on.number, pause, then](Reply* reply, ec code) {
      if (on.number != number || now() < cut_until_)
        return;
      on.until = reply != nullptr ? milliseconds{0} : now() + pause;
      if (reply != nullptr)
        then(*reply);
      else if (code == ec::not_found && &on != &step_lane_)
        is_registered_ = false;
    });
  }

  void send_registration() {
    register_worker_request request{"program", {{remote_type, worker_slots}}, {}, {}};
    send<worker_registration>(work_, worker_lease / 3, std::move(request), [this](worker_registration& x) {
      id_ = x.worker;
      is_registered_ = true;
    });
  }

  void send_heartbeat() {
    sync_request request{id_};
    std::vector<attempt_name> listed;
    for (const auto& [which, x] : running_) {
      request.running.push_back({which.id, which.fence, {}, {}, {}});
      listed.push_back(which);
    }
    send<sync_reply>(beats_, worker_lease / 5, std::move(request), [this, listed, sent = now()](sync_reply& reply) {
      next_beat_ = sent + worker_lease / 5;
      for (const auto& which : listed)
        if (auto x = running_.find(which); x != running_.end())
          x->second.renewed = sent;
      obey(reply.stops);
    });
  }

  void send_work() {
    sync_request request{id_};
    for (const auto& [which, x] : running_)
      if (x.outcome)
        request.outcomes.push_back(*x.outcome);
    auto free = worker_slots + request.outcomes.size() - std::min<size_t>(running_.size(), worker_slots);
    if (free > 0)
      request.claims[remote_type] = static_cast<uint32_t>(free);
    else
      return;
    request.wait = claim_wait;
    send<sync_reply>(work_, claim_wait + worker_lease / 5, std::move(request), [this](sync_reply& reply) {
      for (const auto& receipt : reply.receipts)
        if (receipt.error.code != ec::unavailable)
          running_.erase({receipt.id, receipt.fence});
      for (const auto& x : reply.attempts)
        begin(x);
      obey(reply.stops);
    });
  }

  // The attempts take turns, so that one that is fenced off does not hold up the others.
  void send_steps() {
    std::vector<attempt_name> due;
    for (const auto& [which, x] : running_)
      if (x.order && !x.outcome)
        due.push_back(which);
    if (due.empty())
      return;
    auto which = due.at(step_lane_.number % due.size());
    auto take = [this, which](step_page& page) {
      auto x = running_.find(which);
      if (x == running_.end() || x->second.outcome)
        return;
      auto& order = *x->second.order;
      order.take(page);
      if (order.state() == order_handler::phase::suspended || order.state() == order_handler::phase::completed)
        end(which, x->second, order.state() == order_handler::phase::completed);
      if (order.state() == order_handler::phase::suspended)
        x->second.outcome->how.message = suspension_message;
    };
    const auto& order = *running_.at(which).order;
    if (order.state() == order_handler::phase::reading)
      send<step_page>(step_lane_, worker_lease / 5, order.read(), take);
    else
      send<step_page>(step_lane_, worker_lease / 5, order.write(), take);
  }

  void begin(const claimed_attempt& x) {
    const auto& spec = *x.task.spec;
    world_.checker.began(number_, spec, x.fence);
    auto longest = world_.random.one_in(2) && steps_ == nullptr ? milliseconds{40'000} : milliseconds{2'000};
    auto duration = world_.random.between(milliseconds{1}, longest);
    auto& added = running_[{spec.id, x.fence}] = {now() + duration, now(), must_not_run_twice(spec), {}, {}};
    if (spec.name != order_handler::task_name)
      return;
    added.ends_at = milliseconds::max();
    added.order.emplace(*steps_, spec, x.fence, duration);
  }

  void end(const attempt_name& which, attempt& x, bool completed) {
    world_.checker.ended(number_, which.id, which.fence, completed ? violation::none : violation::exception);
    stopped_ += completed ? 0 : 1;
    auto& outcome = x.outcome.emplace();
    outcome.how.id = which.id;
    outcome.how.fence = which.fence;
    outcome.how.completed = completed;
    outcome.released = !completed;
  }

  void obey(const std::vector<attempt_stop>& stops) {
    for (const auto& stop : stops)
      if (auto x = running_.find({stop.id, stop.fence}); x != running_.end() && !x->second.outcome) {
        fenced_ += stop.reason == stop_reason::stale ? 1 : 0;
        end(x->first, x->second, false);
      }
  }

  node_world& world_;
  three_nodes& nodes_;
  step_checker* steps_; // null: no task has steps
  host_id number_;
  bool is_behind_proxy_; // each request goes to any node
  uint64_t node_;
  std::string id_;
  bool is_registered_ = false;
  lane beats_;
  lane work_;
  lane step_lane_;
  milliseconds next_beat_{0};
  milliseconds cut_until_{0};
  std::map<attempt_name, attempt> running_;
  uint64_t stopped_ = 0;
  uint64_t fenced_ = 0; // of those: the cluster had given them to another worker
};

class worker_cluster {
public:
  worker_cluster(uint64_t seed, mutation fault, bool with_steps)
    : world_{seed}, ids_{seed}, is_gentle_{seed % 2 == 0 && !with_steps}, with_steps_{with_steps},
      keeps_losing_(seed % 2 == 0) {
    constexpr host_id first_program = 1'000'000;
    world_.fault = fault;
    world_.with_sessions = true;
    world_.any_order = world_.random.one_in(2);
    // The planted bug renames pools, which would also break the division of slots among partitions.
    world_.partitions = world_.random.one_in(3) && fault == mutation::none ? 3 : 1;
    for (size_t i = 0; i < three_nodes::size; ++i) {
      nodes_.start(i, 6);
      programs_.push_back(
        std::make_unique<attached_program>(world_, nodes_, with_steps ? &steps_ : nullptr, first_program + i));
    }
  }

  worker_cluster& with_transfers() {
    task_spec like;
    like.task_type = remote_type;
    accounts_.emplace(like, [this](size_t n) { return world_.random.number(0, n - 1); });
    return *this;
  }

  std::string run() {
    pass_until([this] { return is_formed(); }, "no cluster forms");
    for (int round = 0; round < 3; ++round) {
      submit();
      pass(milliseconds{500}, milliseconds{3'000});
      disturb();
      for (int i = 0; i < 2 && !is_gentle_; ++i) {
        programs_.at(world_.random.number(0, 2))->cut_off_for(world_.random.between(worker_step, 2 * worker_lease));
        pass(worker_step, milliseconds{6'000});
        disturb();
      }
      pass(milliseconds{200}, milliseconds{25'000});
      nodes_.heal();
      pass_until([this] { return is_formed(); }, "the cluster does not recover");
      pass(milliseconds{3'000}, milliseconds{6'000});
    }
    is_healed_ = true;
    if (with_steps_) {
      finish_orders();
      return summary();
    }
    pass_until([this] { return all_completed(); }, "not all tasks complete");
    for (const auto* name : {"n1", "n2"}) // their workers have to move to the third node
      ask_node<cluster_status>(world_, nodes_.any(), drain_node_request{name}, [](cluster_status*, ec) {});
    pass(milliseconds{3'000}, milliseconds{4'000});
    submit();
    pass(milliseconds{3'000}, milliseconds{4'000});
    pass_until([this] { return all_completed(); }, "workers stay at drained nodes");
    return summary();
  }

private:
  std::string summary() const {
    return std::to_string(world_.checker.tasks().size()) + " tasks, " + std::to_string(world_.checker.attempts) +
           " attempts, history " + std::to_string(world_.net.digest());
  }

  void advance() {
    world_.time.run_until(world_.time.now() + milliseconds{2});
    if (world_.time.now().count() % worker_step.count() == 0)
      for (auto& x : programs_)
        x->step();
    nodes_.run();
    if (const auto& finding = world_.checker.finding(); !finding.empty())
      throw broken_rule{finding};
    if (!steps_.finding.empty())
      throw broken_rule{steps_.finding};
    if (!unsignalled_.empty() && world_.random.one_in(200))
      send_signal();
    for (const auto& x : programs_) // a node that is cut off may still tell its workers to hand attempts back
      if (is_gentle_ && (was_cut_ ? x->fenced() : x->stopped()) > 0)
        throw broken_rule{"a healthy worker lost an attempt because one node failed"};
  }

  void pass(milliseconds least, milliseconds most) {
    for (auto end = world_.time.now() + world_.random.between(least, most); world_.time.now() < end;)
      advance();
  }

  void pass_until(const std::function<bool()>& done, const char* otherwise,
                  milliseconds limit = milliseconds{600'000}) {
    for (auto end = world_.time.now() + limit; !done(); pass(worker_step, 20 * worker_step))
      if (world_.time.now() > end)
        throw broken_rule{otherwise};
  }

  // No time limit holds while messages get lost. A pool repeats a lost outcome only after the worker has given up its
  // request, and an attempt in the late reply then keeps the printer locked for a whole lease.
  void finish_orders() {
    constexpr milliseconds limit{90'000};
    auto is_done = [this] { return unsignalled_.empty() && all_completed(); };
    for (auto end = world_.time.now() + limit; keeps_losing_ && !is_done() && world_.time.now() <= end;)
      pass(worker_step, 20 * worker_step);
    world_.net.faults.loss_one_in = 0;
    pass_until(is_done, "a wake-up was lost", limit);
  }

  bool is_formed() const {
    return nodes_.is_formed() && std::ranges::all_of(programs_, [](const auto& x) { return x->has_registered(); });
  }

  bool all_completed() const {
    const auto& tasks = world_.checker.tasks();
    return !tasks.empty() && std::ranges::all_of(tasks, [this](const task_id& id) {
      auto task = nodes_.find(id);
      return task && task->state.status == task_status::completed;
    });
  }

  void submit() {
    submit_request request;
    for (int i = 0; i < (accounts_ ? 16 : 8); ++i) {
      auto spec = std::make_shared<task_spec>();
      spec->name = "task";
      spec->task_type = remote_type;
      auto partition = static_cast<partition_id>(world_.random.number(0, world_.partitions - 1));
      if (with_steps_) {
        spec->name = order_handler::task_name;
      } else if (accounts_) {
        accounts_->draw(*spec);
        partition = control_partition;
      } else if (i < 4) {
        spec->resources.exclusive = {i % 2 == 0 ? "door" : "window"};
        partition = control_partition;
      }
      spec->id = ids_.next(test::virtual_beginning + world_.time.now(), partition);
      if (with_steps_)
        unsignalled_.insert(spec->id);
      request.tasks.push_back({std::move(spec), std::make_shared<const std::string>("{}")});
    }
    ask_node<submit_reply>(world_, nodes_.any(), std::move(request), [this](submit_reply* reply, ec) {
      if (reply != nullptr)
        for (const auto& receipt : reply->receipts)
          world_.checker.acknowledged(receipt);
    });
  }

  // Early, late and repeated: until one is acknowledged, or it is certain that the task was never stored.
  void send_signal() {
    auto id = *std::next(unsignalled_.begin(), static_cast<int>(world_.random.number(0, unsignalled_.size() - 1)));
    ask_node<signal_receipt>(world_, nodes_.any(), signal_request{id, order_handler::signal_name, {}, {}, "once"},
                             [this, id](signal_receipt* reply, ec code) {
                               if (reply != nullptr || (code == ec::not_found && is_healed_))
                                 unsignalled_.erase(id);
                             });
  }

  void disturb() { was_cut_ = nodes_.disturb(!is_gentle_) || was_cut_; }

  node_world world_;
  task_id_generator ids_;
  bool is_gentle_;
  bool with_steps_;
  bool keeps_losing_; // messages, while the orders finish
  bool was_cut_ = false;
  bool is_healed_ = false;
  step_checker steps_;
  std::set<task_id> unsignalled_;
  std::optional<test::numbered_accounts> accounts_;
  std::vector<std::unique_ptr<attached_program>> programs_; // outlive the nodes, whose actors refer to them
  three_nodes nodes_{world_};
};

} // namespace

std::string run_worker_cluster(uint64_t seed, mutation fault) { return worker_cluster{seed, fault, false}.run(); }

std::string run_steps_cluster(uint64_t seed, mutation fault) { return worker_cluster{seed, fault, true}.run(); }

std::string run_transfer_cluster(uint64_t seed, mutation fault) {
  return worker_cluster{seed, fault, false}.with_transfers().run();
}

} // namespace overwatch::simulation
