#include "tests/simulation/repair_cluster.hpp"

#include "tests/simulation/three_nodes.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace overwatch::simulation {

namespace {

using std::chrono::seconds;

// The state has 240 KB and the log grows by about 8 KB a second, with a checkpoint every 12 KB.
constexpr int stored_values = 120;
constexpr size_t stored_value_bytes = 2'000;
constexpr milliseconds write_interval{100};
constexpr size_t written_value_bytes = 750;

class repair_cluster {
public:
  repair_cluster(uint64_t seed, mutation fault) : world_{seed}, seed_{seed} {
    world_.fault = fault;
    world_.any_order = world_.random.one_in(2);
    world_.net.faults.slow_one_in = 0; // a late heartbeat would cause elections, which some runs count
    world_.net.faults.loss_one_in = world_.random.one_in(2) ? 0 : 200;
  }

  std::string run() {
    for (size_t i = 0; i < three_nodes::size; ++i)
      nodes_.start(i, 2);
    await(seconds{30}, "no cluster forms", [this] { return nodes_.is_formed(); });
    for (int i = 0; i < stored_values; ++i) {
      write("stored" + std::to_string(i), stored_value_bytes);
      pass(milliseconds{20});
    }
    is_writing_ = true;
    await_repair(seconds{10});
    world_.snapshots_installed = 0;
    static constexpr std::array<void (repair_cluster::*)(), repair_kinds> faults{
      &repair_cluster::replace_disk_behind_slow_link,
      &repair_cluster::stay_away_briefly,
      &repair_cluster::stay_away_for_long,
      &repair_cluster::replace_disk_behind_too_slow_link,
      &repair_cluster::stall_leader,
      &repair_cluster::stall_follower,
      &repair_cluster::slow_down_all_disks,
      &repair_cluster::lose_leader_of_slow_disks,
      &repair_cluster::remove_during_outage,
      &repair_cluster::roll_back_follower};
    (this->*faults.at(seed_ % repair_kinds))();
    await_repair(seconds{20});
    await(seconds{15}, "a node is still reported as stuck", [this] { return problems().empty(); });
    return std::to_string(acknowledged_) + " writes, " + std::to_string(world_.snapshots_installed) +
           " snapshots, history " + std::to_string(world_.net.digest());
  }

private:
  // -- faults ----------------------------------------------------------------------

  // Several checkpoints pass during the transfer.
  void replace_disk_behind_slow_link() {
    auto& victim = choose_victim(follower());
    const auto term = this->term();
    replace_disk(victim, world_.random.number(20'000, 40'000));
    await_repair(seconds{60});
    require(world_.snapshots_installed <= 1 + (this->term() - term), "a snapshot was wasted");
  }

  void replace_disk_behind_too_slow_link() {
    auto& victim = choose_victim(follower());
    replace_disk(victim, 5'000);
    await(seconds{240}, "a node that cannot catch up is not reported",
          [&] { return is_reported(victim, "grows faster"); });
    require(!is_voter(victim), "a node that does not follow the log was promoted");
    world_.net.limit_rate(victim.name(), 0);
    await_repair(seconds{120});
  }

  void stay_away_briefly() {
    auto& victim = choose_victim(nodes_.any());
    victim.crash();
    pass(world_.random.between(seconds{6}, seconds{15}));
    victim.start();
    await_repair(seconds{15});
    require(world_.snapshots_installed == 0, "a short absence cost a snapshot");
  }

  void stay_away_for_long() {
    auto& victim = choose_victim(nodes_.any());
    victim.crash();
    pass(seconds{45});
    const auto& log = *leader()->replica_of(0)->log;
    require(log.log().last_index() - log.first_index() < 100, "the log outweighs the state, and was not cut");
    victim.start();
    await_repair(seconds{20});
    require(world_.snapshots_installed == 1, "a long absence did not cost exactly one snapshot");
  }

  void stall_leader() {
    auto& victim = choose_victim(*leader());
    victim.stall_disk(seconds{20});
    await(seconds{9}, "a leader with a stalled disk keeps leading", [&] { return leader() && leader() != &victim; });
    require(!ask<task_page>(list_request{}), "the new leader does not serve a list");
    const auto term = this->term();
    pass(seconds{8});
    require(this->term() == term, "the leadership keeps moving");
    victim.stall_disk(milliseconds{0});
  }

  void stall_follower() {
    auto& victim = choose_victim(follower());
    victim.stall_disk(seconds{100});
    await(seconds{36}, "a stuck member is not reported", [&] { return is_reported(victim, "does not catch up"); });
    victim.stall_disk(milliseconds{0});
  }

  void slow_down_all_disks() {
    const auto term = this->term();
    world_.net.faults.loss_one_in = 0;
    write_latency_ = world_.random.between(seconds{5}, seconds{8});
    longest_silence_ = seconds{100};
    pass(seconds{40});
    require(this->term() == term, "slow disks on all nodes caused an election");
    write_latency_ = {};
  }

  void lose_leader_of_slow_disks() {
    write_latency_ = world_.random.between(seconds{1}, seconds{4});
    longest_silence_ = seconds{200};
    pass(seconds{5});
    auto& victim = choose_victim(*leader());
    victim.crash();
    await(30 * write_latency_, "slow disks prevent an election", [this] { return leader() != nullptr; });
    write_latency_ = {};
    victim.start();
  }

  void remove_during_outage() {
    auto& victim = choose_victim(nodes_.any());
    victim.crash();
    pass(world_.random.between(milliseconds{20}, seconds{3}));
    for (size_t i = 0; i < three_nodes::size; ++i)
      if (&nodes_.at(i) != &victim)
        require(ask<cluster_status>(remove_node_request{nodes_.at(i).name()}) == ec::conflict,
                "a removal that ends the quorum was not refused");
    pass(seconds{3});
    victim.start();
  }

  void roll_back_follower() {
    auto& victim = choose_victim(follower());
    victim.disk().take_image();
    pass(world_.random.between(seconds{1}, seconds{8}));
    victim.crash();
    victim.disk().roll_back();
    victim.start();
  }

  void replace_disk(simulated_node& victim, uint64_t bytes_per_second) {
    victim.crash();
    victim.disk().wipe();
    world_.net.limit_rate(victim.name(), bytes_per_second);
    victim.start();
  }

  // -- clients ---------------------------------------------------------------------

  /// Clients use the other nodes from now on.
  simulated_node& choose_victim(simulated_node& x) {
    victim_ = &x;
    return x;
  }

  simulated_node& entrance() {
    auto* x = &nodes_.any();
    while (x == victim_)
      x = &nodes_.any();
    return *x;
  }

  void write(std::string key, size_t bytes) {
    ask_node<key_record>(world_, entrance(), put_key_request{std::move(key), std::string(bytes, 'v'), {}},
                         [this](const key_record* stored, ec) {
                           if (stored == nullptr)
                             return;
                           ++acknowledged_;
                           acknowledged_at_ = world_.time.now();
                         });
  }

  /// Returns the error, if there is one.
  template <class Reply, class Request>
  std::optional<ec> ask(Request what) {
    auto outcome = std::make_shared<std::optional<ec>>();
    ask_node<Reply>(world_, entrance(), std::move(what), [outcome](const Reply*, ec code) { *outcome = code; });
    await(seconds{5}, "a request gets no response", [&] { return outcome->has_value(); });
    return *outcome == ec::none ? std::nullopt : *outcome;
  }

  // -- time ------------------------------------------------------------------------

  void step() {
    world_.time.run_until(world_.time.now() + milliseconds{1});
    for (size_t i = 0; i < three_nodes::size; ++i)
      delay_writes(nodes_.at(i));
    nodes_.run();
    if (const auto& finding = world_.checker.finding(); !finding.empty())
      throw broken_rule{finding};
    if (!is_writing_ || world_.time.now().count() % write_interval.count() != 0)
      return;
    write("written" + std::to_string(world_.random.number(0, 3)), written_value_bytes);
    require(world_.time.now() - acknowledged_at_ < longest_silence_, "the cluster has stopped accepting writes");
  }

  // The journal runs only once its oldest write has waited for the latency.
  void delay_writes(simulated_node& node) {
    const auto* replica = node.replica_of(0);
    if (write_latency_.count() == 0 || replica == nullptr)
      return;
    auto& since = pending_since_.try_emplace(node.name(), world_.time.now()).first->second;
    const auto is_due = world_.time.now() - since >= write_latency_;
    if (is_due || replica->pending_writes.empty())
      since = world_.time.now();
    node.stall_disk(milliseconds{is_due ? 0 : 5});
  }

  void pass(milliseconds duration) {
    for (const auto end = world_.time.now() + duration; world_.time.now() < end;)
      step();
  }

  template <class Condition>
  void await(milliseconds limit, const char* otherwise, Condition condition) {
    for (const auto end = world_.time.now() + limit; !condition(); pass(milliseconds{20}))
      require(world_.time.now() < end, otherwise);
  }

  /// Every node votes, and has applied what was committed a second ago.
  void await_repair(milliseconds limit) {
    await(limit, "a node does not catch up under steady writes", [this] {
      const auto wanted = leader() != nullptr ? leader()->replica_of(0)->log->log().commit_index() : UINT64_MAX;
      pass(seconds{1});
      for (size_t i = 0; i < three_nodes::size; ++i)
        if (!is_voter(nodes_.at(i)) || nodes_.at(i).replica_of(0)->machine->applied() < wanted)
          return false;
      return true;
    });
  }

  // -- what is ---------------------------------------------------------------------

  simulated_node* leader() {
    for (size_t i = 0; i < three_nodes::size; ++i)
      if (nodes_.at(i).leads(0))
        return &nodes_.at(i);
    return nullptr;
  }

  simulated_node& follower() {
    const auto first = world_.random.number(0, 2);
    return &nodes_.at(first) == leader() ? nodes_.at(first + 1) : nodes_.at(first);
  }

  uint64_t term() {
    uint64_t highest = 0;
    for (size_t i = 0; i < three_nodes::size; ++i)
      if (const auto* replica = nodes_.at(i).replica_of(0))
        highest = std::max(highest, replica->log->log().term());
    return highest;
  }

  bool is_voter(const simulated_node& node) {
    const auto* replica = node.replica_of(0);
    if (replica == nullptr || leader() == nullptr)
      return false;
    const auto members = leader()->replica_of(0)->log->log().configuration().members;
    return std::ranges::any_of(members, [&](const log_member& x) { return x.voter && x.id == replica->options.self; });
  }

  /// By node, as `GET /cluster` shows them on a node other than the victim.
  std::map<std::string, std::string> problems() {
    auto found = std::make_shared<std::optional<cluster_status>>();
    ask_node<cluster_status>(world_, entrance(), cluster_request{}, [found](const cluster_status* status, ec) {
      if (status != nullptr)
        *found = *status;
    });
    pass(milliseconds{500});
    require(found->has_value(), "a healthy node does not report the cluster's status");
    std::map<std::string, std::string> result;
    for (const auto& node : (*found)->nodes)
      if (!node.problem.empty())
        result[node.node] = node.problem;
    return result;
  }

  bool is_reported(const simulated_node& node, const std::string& words) {
    return problems()[node.name()].contains(words);
  }

  void require(bool condition, const char* otherwise) {
    if (condition)
      return;
    std::string text = otherwise + (" at " + std::to_string(world_.time.now().count()) + " ms");
    for (size_t i = 0; i < three_nodes::size; ++i)
      if (const auto* replica = nodes_.at(i).replica_of(0))
        text += "\n  " + nodes_.at(i).name() + (nodes_.at(i).leads(0) ? " leads" : " follows") + " in term " +
                std::to_string(replica->log->log().term()) + " with entries " +
                std::to_string(replica->log->first_index()) + " to " + std::to_string(replica->log->log().last_index());
    throw broken_rule{text};
  }

  node_world world_;
  uint64_t seed_;
  uint64_t acknowledged_ = 0;
  milliseconds acknowledged_at_{0};
  milliseconds longest_silence_{4'000}; // between two acknowledged writes
  milliseconds write_latency_{0};       // of every disk
  std::map<std::string, milliseconds> pending_since_;
  bool is_writing_ = false;
  simulated_node* victim_ = nullptr;
  three_nodes nodes_{world_};
};

} // namespace

std::string run_repair_cluster(uint64_t seed, mutation fault) { return repair_cluster{seed, fault}.run(); }

} // namespace overwatch::simulation
