#include "tests/simulation/edge_cluster.hpp"
#include "tests/simulation/expect_seeds.hpp"
#include "tests/simulation/node_cluster.hpp"
#include "tests/simulation/repair_cluster.hpp"
#include "tests/simulation/rollout_cluster.hpp"
#include "tests/simulation/seeds.hpp"
#include "tests/simulation/worker_cluster.hpp"
#include "tests/support/exhaustive.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

/// Whole nodes in simulated clusters. `simulation --seeds N --from S` runs more of the same seeds.
namespace overwatch::simulation {

namespace {

constexpr uint64_t first_seed = 1;
constexpr uint64_t batch = 8; ///< seeds of one process
constexpr std::chrono::minutes time_for_mutation{4};
constexpr uint64_t seeds_for_mutation = 1'000; ///< within which each mistake is found; most with the first
constexpr uint64_t monitoring_seeds = 16;

std::string run(uint64_t seed, mutation fault = mutation::none) { return to_string(node_cluster{seed, fault}.run()); }

cluster_report run_monitoring(uint64_t seed, mutation fault = mutation::none) {
  return node_cluster{seed, fault, scenario::monitoring}.run();
}

using simulator = std::string (*)(uint64_t seed, mutation fault);

std::string monitoring(uint64_t seed, mutation fault) { return to_string(run_monitoring(seed, fault)); }

/// Whether a seed fails for one of these reasons. A planted bug can break other rules too, and which one a seed
/// breaks first changes with every change in the order of messages.
bool shows(mutation fault, const std::vector<std::string>& symptoms, simulator simulate = run,
           uint64_t seeds_at_once = batch) {
  const auto with_fault = [&](uint64_t seed) { return simulate(seed, fault); };
  return find_symptom(symptoms, seeds_for_mutation, time_for_mutation, with_fault, seeds_at_once).has_value();
}

} // namespace

TEST(NodeSimulationTest, NothingIsLostAndAllAgreeInTheEnd) { expect_seeds_pass("nodes", run, 32); }

TEST(NodeSimulationTest, SeedsReplayExactly) {
  for (uint64_t seed : {1, 3, 5, 18}) // 1, 3 and 5 nodes, 1 and 3 partitions
    EXPECT_EQ(run(seed), run(seed));
}

TEST(NodeSimulationTest, RunsDoWhatTheyAreFor) {
  struct total {
    const char* name;
    uint64_t cluster_report::*counter;
    uint64_t must_exceed;
    uint64_t sum = 0;
  };
  std::vector<total> totals{{"crashes", &cluster_report::crashes, 60},
                            {"cuts", &cluster_report::cuts, 60},
                            {"disk_faults", &cluster_report::disk_faults, 60},
                            {"changes", &cluster_report::changes, 40},
                            {"tasks", &cluster_report::tasks, 500},
                            {"attempts", &cluster_report::attempts, 500},
                            {"current_reads", &cluster_report::current_reads, 200},
                            {"sleeps", &cluster_report::sleeps, 30},
                            {"slots", &cluster_report::slots, 100},
                            {"closed_gates", &cluster_report::closed_gates, 20}};
  const auto is_reached = [](const total& x) { return x.sum > x.must_exceed; };
  constexpr uint64_t last_seed = 40;
  for (uint64_t seed = 1; seed <= last_seed; ++seed) {
    const auto report = node_cluster{seed}.run();
    for (auto& x : totals)
      x.sum += report.*x.counter;
    if (seed >= test::usual_or_exhaustive(first_seed, last_seed) &&
        std::all_of(totals.begin(), totals.end(), is_reached))
      break; // sums only grow
  }
  for (const auto& x : totals)
    EXPECT_GT(x.sum, x.must_exceed) << x.name;
}

TEST(NodeSimulationTest, FindsADiskThatSkipsTheSync) {
  EXPECT_TRUE(shows(mutation::skip_sync, {"did something else than on another node", "was acknowledged, and is lost"}));
}

TEST(NodeSimulationTest, FindsAForgottenVote) {
  EXPECT_TRUE(
    shows(mutation::forget_vote, {"terms of a log never decrease", "did something else than on another node"}));
}

TEST(NodeSimulationTest, FindsAnAcknowledgementBeforeTheCommit) {
  EXPECT_TRUE(shows(mutation::acknowledge_early,
                    {"a snapshot is of what is committed", "did something else than on another node"}));
}

TEST(NodeSimulationTest, FindsAnEntryAppliedTwice) {
  EXPECT_TRUE(shows(mutation::apply_twice, {"did something else than on another node", "is not that of another node"}));
}

TEST(NodeSimulationTest, FindsSlotsThatAreNeverGivenOn) {
  EXPECT_TRUE(shows(mutation::unheard_share, {"no more ran at once than"}));
}

TEST(NodeSimulationTest, FindsAFollowerThatSleepsOnWithoutItsLeader) {
  EXPECT_TRUE(shows(mutation::sleep_on, {"a node was lost while all slept"}));
}

TEST(NodeSimulationTest, FindsAStaleTokenThatCounts) {
  EXPECT_TRUE(shows(mutation::accept_stale, {"its handler never said so"}));
}

TEST(NodeSimulationTest, FindsAGeneratorThatForgetsItsNewestSlot) {
  EXPECT_TRUE(shows(mutation::forget_slot, {"has two tasks"}));
}

TEST(NodeSimulationTest, FindsAGateThatIsClosedInOnePartition) {
  EXPECT_TRUE(shows(mutation::hasty_gate, {", and a client was told that gate"}));
}

TEST(NodeSimulationTest, FindsSlotsThatAreNotStoredWithTheirTasks) {
  EXPECT_TRUE(shows(mutation::split_slots, {"slots as left out"}));
}

TEST(NodeSimulationTest, FindsANodeThatBelievesItselfAlone) {
  EXPECT_TRUE(shows(mutation::believe_alone, {"a current read does not find it", "is there, and a node says"}));
}

TEST(NodeSimulationTest, FindsARouterThatTrustsTheIdsOfClients) {
  EXPECT_TRUE(shows(mutation::trust_ids, {"a current read does not find it", "is there, and a node says"}));
}

TEST(WorkerSimulationTest, AttemptsSurviveTheirNodesAndNoNameIsHeldTwice) {
  expect_seeds_pass("workers", run_worker_cluster, 16);
}

TEST(WorkerSimulationTest, TransfersAmongNumberedAccountsAllComplete) {
  expect_seeds_pass("transfers", run_transfer_cluster, 4);
}

TEST(WorkerSimulationTest, FindsASchedulerThatIgnoresTheWorkersLease) {
  EXPECT_TRUE(
    shows(mutation::ignore_worker_lease, {"held by more than one", "a healthy worker"}, run_worker_cluster, 1));
}

TEST(StepsSimulationTest, NoStoredStepRunsAgainAndNoWakeUpIsLost) { expect_seeds_pass("steps", run_steps_cluster, 8); }

TEST(StepsSimulationTest, FindsItsPlantedBugs) {
  EXPECT_TRUE(shows(mutation::skip_first_step, {"ran again"}, run_steps_cluster, 1));
  EXPECT_TRUE(shows(mutation::misfile_signal, {"a wake-up was lost"}, run_steps_cluster, 1));
}

TEST(EdgeSimulationTest, WhatEdgeNodesDoArrivesExactlyOnce) { expect_seeds_pass("edges", run_edge_cluster, 8); }

TEST(EdgeSimulationTest, FindsItsPlantedBugs) {
  for (auto bug : {mutation::acknowledge_receipt, mutation::unsynced_outbox})
    EXPECT_TRUE(shows(bug, {"its outcome was lost", " slot"}, run_edge_cluster, 1));
}

TEST(EdgeSimulationTest, FindsAStopControlThatDoesNotReachItsNode) {
  EXPECT_TRUE(shows(mutation::drop_stop_controls, {"while it was paused, drained or removed"}, run_edge_cluster, 1));
}

TEST(RolloutSimulationTest, LimitsHoldThroughFaults) { expect_seeds_pass("rollouts", run_rollout_cluster, 32); }

TEST(RolloutSimulationTest, FindsProgressThatIsNotStored) {
  EXPECT_TRUE(shows(mutation::forget_rollout_nodes, {"ran twice"}, run_rollout_cluster, 1));
}

TEST(RolloutSimulationTest, FindsATaskThatIsNotWithdrawn) {
  EXPECT_TRUE(shows(mutation::keep_rollout_tasks, {"after the failure limit"}, run_rollout_cluster, 1));
}

TEST(RepairSimulationTest, ClustersRepairThemselvesUnderSteadyWrites) {
  expect_seeds_pass("repair", run_repair_cluster, repair_kinds);
}

TEST(MonitoringSimulationTest, AlertsAndRepairsKeepTheirInvariants) {
  cluster_report sum;
  auto first = first_seed_from_environment();
  for (auto seed = first; seed < first + monitoring_seeds; ++seed) {
    SCOPED_TRACE("simulation --of monitoring --seeds 1 --from " + std::to_string(seed));
    cluster_report x;
    ASSERT_NO_THROW(x = run_monitoring(seed));
    sum.crashes += x.crashes;
    sum.disk_faults += x.disk_faults;
    sum.changes += x.changes;
    sum.resolutions += x.resolutions;
    sum.repairs += x.repairs;
  }
  for (auto count : {sum.crashes, sum.disk_faults, sum.changes, sum.resolutions, sum.repairs})
    EXPECT_GT(count, 0u);
}

TEST(MonitoringSimulationTest, FindsAResolutionWithoutAGoodReading) {
  EXPECT_TRUE(shows(mutation::assume_healthy, {"without a good reading"}, monitoring));
}

TEST(MonitoringSimulationTest, FindsANotificationThatACrashLoses) {
  EXPECT_TRUE(shows(mutation::deliver_late, {"did not reach"}, monitoring));
}

TEST(MonitoringSimulationTest, FindsARepairOnTheWrongNode) {
  EXPECT_TRUE(shows(mutation::repair_anywhere, {"saw no confirmed failure"}, monitoring));
}

} // namespace overwatch::simulation
