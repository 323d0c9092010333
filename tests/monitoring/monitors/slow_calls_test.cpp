#include "runtime/monitoring/monitors/slow_calls.hpp"

#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <future>

using namespace overwatch::monitors;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

TEST(SlowCallsTest, WhatEndsInTimeIsTheAnswer) {
  slow_calls<int> calls;
  calls.begin("a", [] { return 1; });
  calls.begin("b", [] { return 2; });
  auto until = steady_clock::now() + std::chrono::seconds{60};
  EXPECT_EQ(calls.wait("b", until), 2);
  EXPECT_EQ(calls.wait("a", until), 1);
  EXPECT_FALSE(calls.wait("a", until)) << "it was taken";
}

TEST(SlowCallsTest, WhatHangsIsNotBegunTwiceAndHoldsUpNobody) {
  slow_calls<int> calls;
  auto open = std::make_shared<std::promise<void>>();
  auto begun = std::make_shared<std::atomic<int>>(0);
  auto hang = [begun, gate = open->get_future().share()] {
    ++*begun;
    gate.wait();
    return 7;
  };
  calls.begin("lost", hang);
  EXPECT_FALSE(calls.wait("lost", steady_clock::now() + milliseconds{20}));
  for (int look = 0; look < 100; ++look) {
    calls.begin("lost", hang);
    auto before = steady_clock::now();
    EXPECT_FALSE(calls.wait("lost", before + std::chrono::hours{1})) << "nobody waits for it again";
  }
  EXPECT_EQ(*begun, 1);
  open->set_value();
  EXPECT_TRUE(overwatch::support::eventually([&] {
    calls.begin("lost", hang);
    return calls.wait("lost", steady_clock::now() + std::chrono::seconds{60}) == 7;
  }))
    << "it answers again";
}
