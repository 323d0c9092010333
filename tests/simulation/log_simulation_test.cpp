#include "tests/simulation/expect_seeds.hpp"
#include "tests/simulation/log_cluster.hpp"
#include "tests/simulation/seeds.hpp"

#include <gtest/gtest.h>

/// The replicated log in simulated clusters. `simulation --seeds N --from S` runs more of the same seeds.
namespace overwatch::simulation {

namespace {

// Seeds within which each mistake of a driver is found.
constexpr uint64_t seeds_for_mutation = 50;
constexpr uint64_t seeds_for_lease = 500; // somebody has to cut off a leader that sleeps, and another one to commit

std::string run(uint64_t seed, mutation fault = mutation::none) { return to_string(log_cluster{seed, fault}.run()); }

bool shows(mutation fault, const std::vector<std::string>& symptoms, uint64_t seeds = seeds_for_mutation) {
  const auto simulate = [&](uint64_t seed) { return run(seed, fault); };
  return find_symptom(symptoms, seeds, std::chrono::minutes{2}, simulate).has_value();
}

} // namespace

TEST(LogSimulationTest, NothingIsLostAndAllAgreeInTheEnd) { expect_seeds_pass("log", run, 512, 64); }

TEST(LogSimulationTest, SeedsReplayExactly) {
  for (uint64_t seed : {3, 11, 42})
    EXPECT_EQ(run(seed), run(seed));
}

TEST(LogSimulationTest, RunsDoWhatTheyAreFor) {
  run_report sum;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    auto x = log_cluster{seed}.run();
    sum.crashes += x.crashes;
    sum.snapshots += x.snapshots;
    sum.changes += x.changes;
    sum.terms += x.terms;
    sum.acknowledged += x.acknowledged;
    sum.sleeps += x.sleeps;
  }
  EXPECT_GT(sum.crashes, 100u);
  EXPECT_GT(sum.snapshots, 20u);
  EXPECT_GT(sum.changes, 40u);
  EXPECT_GT(sum.terms, 100u);
  EXPECT_GT(sum.acknowledged, 2000u);
  EXPECT_GT(sum.sleeps, 100u);
}

TEST(LogSimulationTest, FindsADiskThatSkipsTheSync) {
  EXPECT_TRUE(shows(mutation::skip_sync, {"differs from others"}));
}

TEST(LogSimulationTest, FindsAForgottenVote) {
  EXPECT_TRUE(shows(mutation::forget_vote, {"terms of a log never decrease", "leads in term"}));
}

TEST(LogSimulationTest, FindsAnAcknowledgementBeforeTheCommit) {
  EXPECT_TRUE(shows(mutation::acknowledge_early, {"was acknowledged at"}));
}

TEST(LogSimulationTest, FindsAnEntryAppliedTwice) {
  EXPECT_TRUE(shows(mutation::apply_twice, {"what is applied up to"}));
}

TEST(LogSimulationTest, FindsAFollowerThatSleepsOnWithoutItsLeader) {
  EXPECT_TRUE(shows(mutation::sleep_on, {"the leader was lost while all slept"}));
}

TEST(LogSimulationTest, FindsALeaseThatIsHeldAsleep) {
  EXPECT_TRUE(shows(mutation::lease_asleep, {"has a lease at"}, seeds_for_lease));
}

} // namespace overwatch::simulation
