// Random faults, round after round, from a seed, on clusters of three and five nodes under load. Afterwards the history
// of all clients is judged.

#include "tests/cluster/fault_cluster.hpp"
#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <random>

using namespace std::chrono_literals;

namespace overwatch {

namespace {

using std::chrono::milliseconds;
using support::eventually;
using ::testing::IsEmpty;

constexpr unsigned default_rounds = 3;
constexpr unsigned default_seed = 1; // every run of all tests makes the same faults

/// For a fault that leaves a majority: until a submit that begins behind it is acknowledged.
constexpr auto round_fail_over_limit = 30s;

/// How long a fault lasts at most.
constexpr unsigned longest_ms = 4000;

unsigned number_from_environment(const char* name, unsigned otherwise) {
  const auto* text = std::getenv(name);
  return text == nullptr ? otherwise : static_cast<unsigned>(std::strtoul(text, nullptr, 10));
}

struct cluster_shape {
  unsigned nodes;
  unsigned partitions;

  std::string name() const {
    return std::to_string(nodes) + (partitions == 1 ? "" : "_with_" + std::to_string(partitions) + "_partitions");
  }
};

std::ostream& operator<<(std::ostream& out, const cluster_shape& x) { return out << x.name(); }

class FaultRoundsTest : public ::testing::TestWithParam<cluster_shape> {
protected:
  struct fault {
    std::string name;
    bool majority_works; ///< meanwhile
    std::function<void()> begin;
    std::function<void()> end; ///< beside `repair`
  };

  void SetUp() override {
    seed_ = number_from_environment("OVERWATCH_FAULT_SEED", default_seed);
    rounds_ = number_from_environment("OVERWATCH_FAULT_ROUNDS", default_rounds);
    options_.nodes = GetParam().nodes;
    options_.partitions = number_from_environment("OVERWATCH_FAULT_PARTITIONS", GetParam().partitions);
    options_.seed = seed_;
    random_.seed(seed_ + GetParam().partitions - 1); // other faults than with one partition
    std::cout << "OVERWATCH_FAULT_ROUNDS=" << rounds_ << " OVERWATCH_FAULT_SEED=" << seed_
              << " OVERWATCH_FAULT_PARTITIONS=" << options_.partitions << std::endl;
    options_.network = can_inject("network faults (cut, one-way and lossy links)", [] {
      support::test_network network{{"a", "b"}};
      network.cut("a", "b");
    });
    options_.small_disks = can_inject("full disks", [] { small_disk disk; });
    all_ = std::make_unique<fault_cluster>(options_);
    all_->start();
  }

  /// Whether `attempt` works on this machine. If not, `kind` and the reason are added to `not_injected_`.
  bool can_inject(const std::string& kind, const std::function<void()>& attempt) {
    try {
      attempt();
      return true;
    } catch (const std::runtime_error& error) {
      not_injected_ += "\ncould not inject " + kind + ": " + error.what();
      return false;
    }
  }

  unsigned any(size_t below) { return static_cast<unsigned>(random_() % below); }

  /// Some node: every second time the one that leads.
  std::string any_node() { return any(2) == 0 ? all_->leader() : all_->names()[any(all_->names().size())]; }

  /// So many that the others are no majority, or are one.
  std::vector<std::string> any_nodes(size_t count) {
    auto result = all_->names();
    std::shuffle(result.begin(), result.end(), random_);
    result.resize(count);
    return result;
  }

  size_t minority() const { return (all_->names().size() - 1) / 2; }
  support::node_process& process(const std::string& name) { return all_->nodes().process(name); }

  template <class Action>
  auto for_each_of(std::vector<std::string> names, Action action) {
    return [names = std::move(names), action] { std::for_each(names.begin(), names.end(), action); };
  }

  std::vector<fault> process_faults() {
    auto kill = [this](const std::string& x) { process(x).kill(); };
    auto freeze = [this](const std::string& x) { process(x).freeze(); };
    auto one = any_node();
    return {
      {"kill " + one, true, [=] { kill(one); }, {}},
      {"freeze " + one, true, [=] { freeze(one); }, {}},
      {"stop " + one, true, [=, this] { process(one).stop(); }, {}},
      {"lose the disk of " + one, true, [=, this] { all_->nodes().lose_disk(one); }, {}},
      {"hand over leadership",
       true,
       [=, this] { all_->nodes().ask(one, "/cluster/partitions/0/transfer", {}, "POST"); },
       {}},
      {"kill a minority", true, for_each_of(any_nodes(minority()), kill), {}},
      {"freeze a majority", false, for_each_of(any_nodes(minority() + 1), freeze), {}},
      {"kill a majority", false, for_each_of(any_nodes(minority() + 1), kill), {}},
      {"kill all", false, for_each_of(all_->names(), kill), {}},
    };
  }

  void cut(const std::string& from, const std::string& to) { all_->network().cut(from, to); }

  std::vector<fault> network_faults() {
    auto one = any_node();
    auto others = all_->names_but(one);
    auto other = others[any(others.size())];
    return {
      {"cut off " + one, true, for_each_of(others, [=, this](const auto& x) { cut(one, x), cut(x, one); }), {}},
      {"nobody hears " + one, true, for_each_of(others, [=, this](const auto& x) { cut(one, x); }), {}},
      {one + " hears nobody", true, for_each_of(others, [=, this](const auto& x) { cut(x, one); }), {}},
      {"cut between " + one + " and " + other, true, [=, this] { cut(one, other), cut(other, one); }, {}},
      {"lossy links", true, for_each_of(all_->names(), [this](const auto& x) { all_->network().lose(x, 10); }), {}},
    };
  }

  std::vector<fault> disk_faults() {
    auto fill = [this](const std::string& x) { all_->disk(x).fill(0); };
    return {
      {"fill the disks of a minority", true, for_each_of(any_nodes(minority()), fill), {}},
      {"fill all disks", false, for_each_of(all_->names(), fill), {}},
    };
  }

  fault any_fault() {
    auto all = process_faults();
    if (options_.network)
      for (auto& x : network_faults())
        all.push_back(std::move(x));
    if (options_.small_disks)
      for (auto& x : disk_faults())
        all.push_back(std::move(x));
    return all[any(all.size())];
  }

  void play_round(unsigned number) {
    auto x = any_fault();
    auto duration = milliseconds{any(longest_ms)};
    std::cout << "round " << number << ": " << x.name << " for " << duration.count() << " ms" << std::flush;
    x.begin();
    if (x.majority_works) {
      auto took = all_->load().time_to_acknowledge(round_fail_over_limit);
      ASSERT_TRUE(took) << "a majority is up, but nothing is acknowledged; " << all_->load().problem();
      waits_.push_back(*took);
      std::cout << ", next submit acknowledged after " << took->count() << " ms";
    }
    all_->load().go_on(duration);
    auto begin = std::chrono::steady_clock::now();
    ASSERT_TRUE(all_->repair()) << "the nodes are not whole again";
    ASSERT_TRUE(all_->load().time_to_acknowledge(round_fail_over_limit)) << all_->load().problem();
    repairs_.push_back(std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - begin));
    std::cout << ", whole again after " << repairs_.back().count() << " ms" << std::endl;
  }

  static void print(const char* what, std::vector<milliseconds> all) {
    if (all.empty())
      return;
    std::sort(all.begin(), all.end());
    std::cout << what << ": p50 " << all[all.size() / 2].count() << " ms, max " << all.back().count() << " ms of "
              << all.size() << std::endl;
  }

  unsigned seed_ = 0;
  unsigned rounds_ = 0;
  fault_cluster_options options_;
  std::string not_injected_;
  std::mt19937 random_;
  std::unique_ptr<fault_cluster> all_;
  std::vector<milliseconds> waits_;
  std::vector<milliseconds> repairs_;
};

INSTANTIATE_TEST_SUITE_P(Nodes, FaultRoundsTest,
                         ::testing::Values(cluster_shape{3, 1}, cluster_shape{5, 1}, cluster_shape{3, 8}),
                         [](const auto& x) { return x.param.name(); });

TEST_P(FaultRoundsTest, EveryPromiseIsKept) {
  for (unsigned i = 0; i < rounds_ && !HasFailure(); ++i)
    play_round(i + 1);
  auto violations = all_->judge();
  EXPECT_THAT(violations, IsEmpty());
  auto counts = all_->record().counts();
  std::cout << counts.acknowledged << " tasks acknowledged, " << counts.refused << " refused, " << counts.unknown
            << " without an answer; " << counts.sights << " tasks and " << counts.registers_read << " registers read, "
            << counts.registers_written << " written; " << counts.starts << " commands begun; " << violations.size()
            << " violations" << std::endl;
  print("next submit acknowledged after a fault", waits_);
  print("whole again", repairs_);
  if (HasFailure())
    all_->nodes().print_logs();
  else if (!not_injected_.empty())
    GTEST_SKIP() << "the rounds passed, but without some kinds of faults:" << not_injected_;
}

} // namespace

} // namespace overwatch
