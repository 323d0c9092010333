#include "actors/state/values/format.hpp"
#include "messages/task_rank.hpp"
#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

constexpr auto far_off = 24h * 365;

} // namespace

TEST(FormatTest, TimeGoesBackFromTheNewFormatOn) {
  played_partition x{in_format{first_format}};
  x.time += far_off;
  x.apply({submit(1)});
  x.time -= far_off;
  x.apply({submit(2), lead_command{2, "a"}});
  EXPECT_GT(x.apply({}).time, x.time) << "as it always was";
  x.apply({setting_command{std::string{format_setting}, std::to_string(clock_format)}});
  EXPECT_GT(x.apply({}).time, x.time) << "nobody said that the clock was corrected";
  EXPECT_EQ(x.apply({lead_command{3, "a"}}).time, x.time);
  x.restart();
  EXPECT_EQ(x.apply({}).time, x.time);
  EXPECT_EQ(x.state->clock().offset, -far_off);
}

class FormatOfClusterTest : public control_node {
protected:
  peer_report b(uint32_t format, bool up = true) {
    peer_report x;
    x.node = "b";
    x.address = "b:1";
    x.member = 7;
    x.instance = "b" + std::to_string(format);
    x.format = format;
    x.up = up;
    return x;
  }

  void hear(const peer_report& x) {
    caf::anon_send(links.replica, x);
    settle();
    advance(2s, 100ms);
  }

  uint32_t format() { return format_of(ask<scheduler_status>(links.scheduler, scheduler_status_request{}).settings); }
};

TEST_F(FormatOfClusterTest, ALoneNodeHasTheNewestAtOnce) {
  start();
  advance(1s);
  EXPECT_EQ(format(), newest_format);
}

TEST_F(FormatOfClusterTest, WaitsForTheOldestMember) {
  start();
  hear(b(first_format));
  EXPECT_EQ(format(), first_format);
  failure fault;
  propose_request request;
  request.commands.emplace_back(clock_command{});
  ask<propose_reply>(links.scheduler, request, &fault);
  EXPECT_EQ(fault.code, ec::unavailable);
  EXPECT_THAT(fault.message, ::testing::HasSubstr("upgrade b"));
  hear(b(first_format, false));
  EXPECT_EQ(format(), first_format) << "it may come back as it is";
  hear(b(newest_format));
  EXPECT_EQ(format(), newest_format);
}

class RankedSubmitTest : public FormatOfClusterTest {
protected:
  /// The order of a ranked task that is submitted before the cluster knows its format.
  uint64_t order_with_peer(uint32_t peer_format) {
    start();
    propose_request request;
    request.commands.emplace_back(test::submit(1, [](task_spec& x) { x.further.set(task_rank, 5); }));
    caf::anon_send(links.scheduler, request);
    hear(b(peer_format));
    return get(id_of(1)).state.order;
  }
};

TEST_F(RankedSubmitTest, WaitsForTheFormatOfANewCluster) {
  EXPECT_TRUE(is_ranked_order(order_with_peer(newest_format)));
}

TEST_F(RankedSubmitTest, IsAcceptedBesideAnOlderNode) { EXPECT_EQ(order_with_peer(history_format), 1u); }

TEST_F(FormatOfClusterTest, WhatCameEarlyIsRefusedWhenANodeIsTooOld) {
  start();
  propose_request request;
  request.commands.emplace_back(clock_command{});
  auto early = self_->request(caf::actor_cast<caf::actor>(links.scheduler), caf::infinite, caf::make_message(request));
  hear(b(first_format));
  early.receive([](const propose_reply&) { ADD_FAILURE() << "b does not know it"; },
                [](const caf::error& x) { EXPECT_THAT(describe(x).message, ::testing::HasSubstr("upgrade b")); });
}

} // namespace overwatch::test
