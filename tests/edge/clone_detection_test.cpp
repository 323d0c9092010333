#include "actors/edge/clone_detection.hpp"

#include "actors/state/documents/edge_clone.hpp"

#include <gtest/gtest.h>

#include <map>

using namespace std::chrono_literals;

namespace overwatch::test {

class CloneDetectionTest : public ::testing::Test {
protected:
  /// A process logs in a second after the previous one.
  bool log_in(uint64_t incarnation) {
    time += 1s;
    edge_hello hello;
    hello.incarnation = incarnation;
    hello.returns = epochs.contains(incarnation);
    hello.epoch = hello.returns ? epochs[incarnation] : stored_epoch;
    auto verdict = check_rivals(node, hello, time);
    if (verdict == rival_verdict::record)
      verdict = check_rivals(node, hello, time);
    if (verdict == rival_verdict::refuse)
      return false;
    node.record.online = true;
    node.record.since = time;
    epochs[incarnation] = ++node.epoch;
    return true;
  }

  bool cloned() const { return is_cloned(node.record, time); }

  edge_node_document node;
  std::map<uint64_t, uint64_t> epochs; // by incarnation
  uint64_t stored_epoch = 0;           // that a new process finds on its disk
  timestamp time{500'000h};
};

TEST_F(CloneDetectionTest, RestartsAndReconnectsAreNoClone) {
  for (uint64_t process = 1; process <= 20; ++process) {
    stored_epoch = node.epoch;
    EXPECT_TRUE(log_in(process) && log_in(process));
  }
  EXPECT_TRUE(log_in(19) && log_in(20)) << "a delayed handshake of the previous process";
  EXPECT_FALSE(cloned());
}

TEST_F(CloneDetectionTest, DelayedHandshakesOfSeveralRestartsAreNoClone) {
  log_in(1);
  for (uint64_t process = 2; process <= 20; ++process)
    EXPECT_TRUE(log_in(process) && log_in(process - 1) && log_in(process));
  EXPECT_FALSE(cloned());
}

TEST_F(CloneDetectionTest, OfTwoMachinesThatDisplaceEachOtherOneIsRefused) {
  for (const auto machine : {1, 2, 1, 2, 1})
    EXPECT_TRUE(log_in(machine));
  for (int i = 0; i < 100; ++i, time += 30s) {
    EXPECT_FALSE(log_in(2));
    EXPECT_TRUE(cloned());
  }
  EXPECT_TRUE(log_in(1));
  time += clone_remembered_for;
  EXPECT_FALSE(cloned());
}

TEST_F(CloneDetectionTest, ACopyAndANodeWithAFullDiskMayHaveForgottenAttempts) {
  log_in(1);
  stored_epoch = node.epoch;
  log_in(2);
  EXPECT_EQ(node.remembers_since, timestamp{});
  log_in(3);
  EXPECT_EQ(node.remembers_since, time);
  node.record.disk_full = true;
  log_in(3);
  EXPECT_LT(node.remembers_since, time);
  stored_epoch = node.epoch;
  log_in(4);
  EXPECT_EQ(node.remembers_since, time);
}

} // namespace overwatch::test
