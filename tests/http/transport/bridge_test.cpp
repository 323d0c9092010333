#include "http/transport/bridge.hpp"
#include "http/transport/key_pages.hpp"
#include "tests/http/server_fixture.hpp"

#include <algorithm>
#include <numeric>

using namespace overwatch;

namespace {

constexpr milliseconds patience{10'000};

class BridgeTest : public server_fixture {
protected:
  BridgeTest() : bridge{std::make_unique<http::bridge>(system, gateway)} {}
  ~BridgeTest() override { bridge.reset(); }

  static submission task(const std::string& type = "user_task") {
    auto spec = std::make_shared<task_spec>();
    spec->name = "n";
    spec->task_type = type;
    return {spec, std::make_shared<std::string>("{}")};
  }

  void hold(bool on) {
    std::lock_guard lock{node->mutex};
    node->hold_submits = on;
  }

  std::vector<size_t> sizes() {
    std::lock_guard lock{node->mutex};
    return node->submit_sizes;
  }

  std::unique_ptr<http::bridge> bridge;
};

} // namespace

TEST_F(BridgeTest, SubmitsTravelTogetherWhileOthersAreUnderWay) {
  hold(true);
  std::vector<std::thread> threads;
  std::atomic<int> done{0};
  auto submit = [&] {
    auto receipt = bridge->submit(task(), patience);
    if (receipt && !receipt->id.is_nil())
      ++done;
  };
  // One flight each, until as many are under way as there may be.
  for (size_t i = 1; i <= http::bridge::max_submits_in_flight; ++i) {
    threads.emplace_back(submit);
    ASSERT_TRUE(wait_until([&] { return sizes().size() == i; }));
  }
  constexpr auto all = http::bridge::max_submits_in_flight + 40;
  while (threads.size() < all)
    threads.emplace_back(submit);
  hold(false);
  EXPECT_TRUE(wait_until([&] {
    release(gateway);
    return done == all;
  }));
  for (auto& thread : threads)
    thread.join();
  auto seen = sizes();
  EXPECT_EQ(std::accumulate(seen.begin(), seen.end(), size_t{0}), all);
  EXPECT_LT(seen.size(), all);
  EXPECT_GT(*std::max_element(seen.begin(), seen.end()), 1u);
}

TEST_F(BridgeTest, NoMoreFlightsThanAllowed) {
  hold(true);
  std::vector<std::thread> threads;
  std::atomic<int> done{0};
  for (int i = 0; i < 20; ++i)
    threads.emplace_back([&] {
      bridge->submit(task(), patience);
      ++done;
    });
  ASSERT_TRUE(wait_until([&] { return sizes().size() >= 1; }));
  EXPECT_TRUE(bridge->ask<stats_reply>(stats_request{}, patience)); // the carrier has drained by now
  EXPECT_LE(sizes().size(), http::bridge::max_submits_in_flight);
  hold(false);
  EXPECT_TRUE(wait_until([&] {
    release(gateway);
    return done == 20;
  }));
  for (auto& thread : threads)
    thread.join();
}

TEST_F(BridgeTest, OneRefusedTaskDoesNotDisturbTheOthers) {
  auto refused = bridge->submit(task("nobody_knows"), patience);
  ASSERT_FALSE(refused);
  EXPECT_EQ(describe(refused.error()).code, ec::unknown_type);
  EXPECT_EQ(describe(refused.error()).field, "/task_type");
  EXPECT_TRUE(bridge->submit(task(), patience));
}

TEST_F(BridgeTest, LateAnswersAreHarmless) {
  hold(true);
  auto late = bridge->submit(task(), milliseconds{20});
  ASSERT_FALSE(late);
  EXPECT_EQ(describe(late.error()).code, ec::timed_out);
  hold(false);
  release(gateway);
  EXPECT_TRUE(bridge->submit(task(), patience));
}

TEST_F(BridgeTest, StopAnswersWaitersAtOnce) {
  {
    std::lock_guard lock{node->mutex};
    node->silent = true;
  }
  std::atomic<int> unavailable{0};
  std::atomic<int> unknown{0};
  std::vector<std::thread> threads;
  auto count = [&](const caf::error& error) {
    unavailable += describe(error).code == ec::unavailable;
    unknown += describe(error).code == ec::timed_out;
  };
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] { count(bridge->submit(task(), patience * 100).error()); });
    threads.emplace_back([&] { count(bridge->ask<stats_reply>(stats_request{}, patience * 100).error()); });
  }
  bridge->stop();
  for (auto& thread : threads)
    thread.join();
  EXPECT_EQ(unavailable + unknown, 8) << "as they had reached the gateway by then, or not";
  EXPECT_EQ(describe(bridge->submit(task(), patience).error()).code, ec::unavailable);
}

TEST_F(BridgeTest, WhatTheGatewayHadWhenTheBridgeStoppedMayHaveHappened) {
  hold(true);
  caf::error why;
  std::thread waiter{[&] { why = bridge->submit(task(), patience * 100).error(); }};
  EXPECT_TRUE(wait_until([&] { return !sizes().empty(); }));
  bridge->stop();
  waiter.join();
  EXPECT_EQ(describe(why).code, ec::timed_out);
  EXPECT_NE(describe(why).message.find("is unknown"), std::string::npos);
}

TEST_F(BridgeTest, WhetherADeadGatewayDidItIsUnknown) {
  caf::anon_send_exit(gateway, caf::exit_reason::kill);
  EXPECT_TRUE(wait_until([&] {
    auto reply = bridge->ask<stats_reply>(stats_request{}, patience);
    return !reply && describe(reply.error()).message.find("has stopped") != std::string::npos;
  }));
  EXPECT_EQ(describe(bridge->submit(task(), patience).error()).code, ec::timed_out);
}

TEST_F(BridgeTest, RemindersComeInTimeAndNotAfterTheEnd) {
  auto line = bridge->line();
  std::atomic<int> heard{0};
  line.remind(milliseconds{20}, [&] { heard += 10; });
  line.remind(milliseconds{1}, [&] { ++heard; });
  EXPECT_TRUE(wait_until([&] { return heard == 11; }));
  line.remind(std::chrono::hours{1}, [&] { heard = -1; });
  bridge->stop();
  line.remind(milliseconds{0}, [&] { heard = -1; });
  std::atomic<bool> refused{false};
  line.ask_for<stats_reply>(stats_request{}, [&](const auto& reply) { refused = !reply; });
  EXPECT_TRUE(refused);
  EXPECT_EQ(heard, 11);
}

TEST_F(BridgeTest, ThePagesOfAListOfKeysAreFollowedUpToItsLimit) {
  {
    const std::scoped_lock lock{node->mutex};
    node->keys_per_page = 2;
    for (const auto* key : {"a", "b", "c", "d", "e"})
      node->keys[key].key = key;
  }
  const auto all = http::read_key_pages(*bridge, {}, patience);
  ASSERT_TRUE(all);
  EXPECT_EQ(all->keys.size(), 5U);
  EXPECT_FALSE(all->more);
  const auto first = http::read_key_pages(*bridge, {.prefix = {}, .after = {}, .limit = 3}, patience);
  ASSERT_TRUE(first);
  EXPECT_EQ(first->keys.back().key, "c");
  EXPECT_TRUE(first->more);
}
