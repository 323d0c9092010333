#include "tests/simulation/rollout_cluster.hpp"

#include "tests/simulation/played_worker.hpp"
#include "tests/simulation/simulated_edge.hpp"
#include "tests/simulation/three_nodes.hpp"
#include "tests/support/virtual_time.hpp"

#include <algorithm>
#include <deque>

namespace overwatch::simulation {

namespace {

using namespace std::chrono_literals;

constexpr size_t shops_in_rollout = 5;
constexpr uint32_t shops_at_a_time = 2;

class rollout_cluster {
public:
  rollout_cluster(uint64_t seed, mutation fault) : world_{seed}, ids_{seed} {
    world_.fault = fault;
    world_.any_order = world_.random.one_in(2);
    world_.partitions = world_.random.one_in(3) ? 3 : 1;
    world_.health.emplace(world_.checker);
    world_.net.faults.loss_one_in = world_.net.faults.slow_one_in = 0; // as for all edge nodes; see the README
    world_.checker.on_begin = [this](host_id, const task_spec& spec, const fencing_token&) { began(spec); };
    world_.checker.on_end = [this](const task_id& id, const fencing_token&, violation kind) {
      if (const auto node = executing_.extract(id); node && kind == violation::none)
        succeeded_.insert(node.mapped());
    };
    serve_edge_nodes(world_, links_);
    for (size_t i = 0; i < three_nodes::size; ++i)
      servers_.start(i, 0);
  }

  std::string run() {
    join_shops();
    stop_at_failure_limit();
    survive_faults();
    restart_servers();
    catch_up_under_a_shop();
    return std::to_string(executions_) + " executions, history " + std::to_string(world_.net.digest());
  }

private:
  void join_shops() {
    await("no cluster forms", [this] { return servers_.is_formed(); });
    auto token = request<join_token>(
      create_join_token_request{fake_digest("image"), {{{"role", "shop"}}, 1h}, {}, 1, 24h, {}, true, true});
    token.secret = "image";
    token.addresses = {"n1:7001", "n2:7001", "n3:7001"};
    for (size_t i = 1; i <= shops_in_rollout; ++i) {
      auto& shop = shops_.emplace_back(world_, links_, "shop" + std::to_string(i), mutation::none);
      shop.token = token;
      shop.start();
    }
    await_shops();
  }

  // The first node's task is lost on a silent link, and the second node's task fails by its timeout.
  void stop_at_failure_limit() {
    links_.sever("shop1", edge_network::cut::silent);
    links_.offline.insert("shop1");
    start_rollout("blocker", 2s, 1);
    await("the failure is not recorded", [this] { return count(current(), rollout_node_status::failed) > 0; });
    elapse(2s);
    stopped_ = true;
    elapse(world_.random.one_in(3) ? 60s : 1s); // beyond its timeout, or not
    links_.sever("shop1", edge_network::cut::reset);
    links_.heal();
    await_shops();
    elapse(2s);
    if (await_end().status != rollout_status::failed)
      throw broken_rule{"a rollout with a failure did not fail"};
    stopped_ = false;
  }

  // All servers crash once in the middle. The rollout is then resumed until every node has succeeded.
  void survive_faults() {
    start_rollout("upgrade", 10min, 0);
    await("the rollout does not advance", [this] { return begun_.size() > shops_at_a_time; });
    for (size_t i = 0; i < three_nodes::size; ++i)
      servers_.at(i).crash();
    for (const auto end = world_.time.now() + world_.random.between(5s, 20s); world_.time.now() < end; elapse(100ms))
      disturb();
    links_.heal();
    servers_.heal();
    while (await_end().status != rollout_status::completed) {
      begun_ = succeeded_;
      request<rollout_record>(control_rollout_request{id_, rollout_action::resume, {}});
    }
  }

  // The servers are the targets. Each one crashes when its command has completed, and returns a while later.
  void restart_servers() {
    succeeded_.clear();
    begun_.clear();
    restarts_servers_ = true;
    await("no cluster forms", [this] { return servers_.is_formed(); });
    create_rollout({task_for("reboot", 10min), {}, {"n1", "n2", "n3"}, 1, 0, true, true});
    std::set<std::string> restarted;
    const auto has_ended = [&] {
      const auto x = current();
      for (size_t i = 0; i < x.nodes.size(); ++i)
        if (x.nodes[i].status == rollout_node_status::restarting && restarted.insert(x.nodes[i].node).second) {
          servers_.at(i).crash();
          elapse(world_.random.between(1s, 4s));
          servers_.heal();
        }
      return x.status != rollout_status::running;
    };
    for (await("a rollout on servers does not end", has_ended); await_end().status != rollout_status::completed;
         await("a resumed rollout on servers does not end", has_ended)) {
      begun_ = succeeded_;
      request<rollout_record>(control_rollout_request{id_, rollout_action::resume, {}});
    }
    for (const auto& x : current().nodes)
      if (!restarted.contains(x.node))
        throw broken_rule{x.node + " was not restarted, yet it completed: " + x.last_line};
  }

  // A server misses the deletion of a schedule, and catches up through a Raft snapshot. Then a shop connects to it.
  void catch_up_under_a_shop() {
    auto task = task_for("sweep", 10min);
    auto spec = std::make_shared<task_spec>(*task.spec);
    spec->placement.node = "shop1";
    spec->tags = {"no-alert"}; // runs fail at random, and `health_checker` does not know when one succeeds
    put_schedule_request sweep{"sweep", {}};
    sweep.definition.interval = 1s;
    sweep.definition.task = {std::move(spec), task.payload};
    request<schedule_record>(sweep);
    await("a shop does not run its schedule", [this] { return scheduled_runs_ > 0; });
    auto& behind = servers_.any();
    behind.crash();
    await("a schedule is not deleted", [this] {
      ask_node<schedule_record>(world_, servers_.any(), remove_schedule_request{"sweep"}, [](auto*, ec) {});
      return request<schedules_reply>(schedules_request{}).schedules.empty();
    });
    for (int i = 0; i < 40; ++i) // outweighs the state, so the Raft log is cut
      request<key_record>(put_key_request{"filler", '"' + std::string(10'000, 'x') + '"', {}});
    await_shops();
    elapse(2s);
    const auto before = std::pair{scheduled_runs_, world_.snapshots_installed};
    behind.start();
    await("a server installs no snapshot", [&] { return world_.snapshots_installed > before.second; });
    await("a shop does not reach the server", [&] {
      if (request<edges_reply>(edges_request{"shop1"}).nodes.at(0).server == behind.name())
        return true;
      links_.sever("shop1", edge_network::cut::reset);
      elapse(2500ms);
      return false;
    });
    elapse(2s);
    if (scheduled_runs_ > before.first)
      throw broken_rule{"a deleted schedule ran after a server had installed a snapshot"};
  }

  void disturb() {
    auto& dice = world_.random;
    if (dice.one_in(30))
      links_.sever(shops_.at(dice.number(0, shops_.size() - 1)).name(),
                   static_cast<edge_network::cut>(dice.number(0, 3)));
    if (dice.one_in(50))
      links_.heal();
    if (dice.one_in(60))
      servers_.disturb(true);
    if (dice.one_in(20))
      servers_.heal();
  }

  static submission task_for(const char* name, milliseconds timeout) {
    auto spec = std::make_shared<task_spec>();
    spec->name = name;
    spec->task_type = simulated_edge::task_type;
    spec->timeout = timeout;
    return {std::move(spec), std::make_shared<const std::string>("{}")};
  }

  void create_rollout(rollout_definition x) {
    id_ = ids_.next(test::virtual_beginning + world_.time.now(), control_partition);
    request<rollout_record>(create_rollout_request{id_, std::move(x), {}});
  }

  void start_rollout(const char* name, milliseconds timeout, uint32_t max_failures) {
    begun_.clear();
    create_rollout({task_for(name, timeout), {{"role", "shop"}}, {}, shops_at_a_time, max_failures, true, false});
  }

  // -- the invariants

  void began(const task_spec& spec) {
    const auto& node = spec.placement.node;
    scheduled_runs_ += spec.origin.kind == origin_kind::schedule ? 1 : 0;
    if (node.empty() || spec.origin.kind == origin_kind::schedule)
      return;
    ++executions_;
    executing_[spec.id] = node;
    if (stopped_)
      world_.checker.fail("the command began on " + node + " after the failure limit was reached");
    if (!begun_.insert(node).second)
      world_.checker.fail("the command ran twice on " + node);
    for (size_t i = 0; restarts_servers_ && i < three_nodes::size; ++i)
      if (!servers_.at(i).is_up())
        world_.checker.fail("the command began on " + node + " while another server was down");
    if (executing_.size() > shops_at_a_time)
      world_.checker.fail("the command runs on more nodes than the rollout allows");
  }

  rollout_record await_end() {
    await("a rollout does not end", [this] { return current().status != rollout_status::running; });
    auto result = current();
    for (const auto& x : result.nodes)
      if ((x.status == rollout_node_status::completed) != (succeeded_.contains(x.node)))
        throw broken_rule{"the rollout wrongly reports " + x.node + " as " + std::string{name_of(x.status)}};
    return result;
  }

  // -- tools

  static uint32_t count(const rollout_record& x, rollout_node_status status) {
    return x.counts.at(static_cast<size_t>(status));
  }

  rollout_record current() { return request<rollout_record>(rollout_request{id_}); }

  void await_shops() {
    await("an edge node does not connect", [this] {
      const auto all = request<edges_reply>(edges_request{}).nodes;
      const auto is_offline = [](const edge_record& x) { return !x.online; };
      return all.size() == shops_.size() && std::ranges::none_of(all, is_offline);
    });
  }

  template <class Reply, class Request>
  Reply request(const Request& what) {
    const auto reply = std::make_shared<std::optional<Reply>>();
    const auto pending = std::make_shared<bool>(false);
    await("a healthy cluster does not answer a request", [&] {
      if (*reply || *pending)
        return reply->has_value();
      auto& server = servers_.any();
      *pending = server.is_up();
      ask_node<Reply>(world_, server, what, [reply, pending](Reply* x, ec) {
        *reply = x != nullptr ? std::optional{*x} : std::nullopt;
        *pending = false;
      });
      return reply->has_value();
    });
    return **reply;
  }

  void await(const char* otherwise, const std::function<bool()>& condition) {
    for (const auto deadline = world_.time.now() + 180s; !condition(); elapse(100ms))
      if (world_.time.now() > deadline)
        throw broken_rule{otherwise};
  }

  void elapse(milliseconds duration) {
    for (auto step = 1; step <= duration / 2ms && world_.checker.finding().empty(); ++step) {
      world_.time.run_until(world_.time.now() + 2ms);
      if (step % 5 == 0)
        links_.step();
      servers_.run();
      for (auto& shop : shops_)
        shop.run();
    }
    if (!world_.checker.finding().empty())
      throw broken_rule{world_.checker.finding()};
  }

  node_world world_;
  task_id_generator ids_;
  task_id id_;                               // of the current rollout
  std::map<task_id, std::string> executing_; // with the node
  std::set<std::string> begun_;              // nodes that must not run the command again
  std::set<std::string> succeeded_;
  bool stopped_ = false;
  bool restarts_servers_ = false;
  uint64_t executions_ = 0;
  uint64_t scheduled_runs_ = 0;
  edge_network links_{world_}; // outlives the hosts, whose ports refer to it
  three_nodes servers_{world_};
  std::deque<simulated_edge> shops_;
};

} // namespace

std::string run_rollout_cluster(uint64_t seed, mutation fault) { return rollout_cluster{seed, fault}.run(); }

} // namespace overwatch::simulation
