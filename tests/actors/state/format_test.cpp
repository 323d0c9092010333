#include "actors/state/values/format.hpp"
#include "messages/needs_upgrade.hpp"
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

/// Tests write the log of an earlier release by lowering the format, which no client can do.
class FormatOfNodeTest : public control_node {
protected:
  FormatOfNodeTest() {
    scheduling.needed_format = [](const command& x) {
      return std::holds_alternative<clock_command>(x) ? newest_format + 1 : first_format;
    };
  }

  void set_format(uint32_t format) { propose(setting_command{std::string{format_setting}, std::to_string(format)}); }

  void restart() {
    crash(memory_store::survival::all);
    start();
  }

  auto ask_for_the_next_format() {
    propose_request request;
    request.commands.emplace_back(clock_command{});
    auto reply =
      self_->request(caf::actor_cast<caf::actor>(links.scheduler), caf::infinite, caf::make_message(request));
    settle();
    return reply;
  }

  void report(uint32_t common, std::vector<std::string> behind) {
    caf::anon_send(links.scheduler, format_report{common, std::move(behind)});
    settle();
  }

  uint32_t format() { return format_of(ask<scheduler_status>(links.scheduler, scheduler_status_request{}).settings); }
};

TEST_F(FormatOfNodeTest, ANewNodeServesInAServedFormatAtOnce) {
  replication.standalone = false; // it still waits for news of peers
  start();
  EXPECT_EQ(format(), oldest_served_format);
}

TEST_F(FormatOfNodeTest, ALogOfEachEarlierFormatIsRaisedBeforeItsTasksStart) {
  replication.standalone = true;
  start();
  for (auto earlier = first_format; earlier < oldest_served_format; ++earlier) {
    set_format(earlier);
    submit(std::to_string(earlier));
    restart();
    EXPECT_EQ(format(), newest_format);
    EXPECT_THAT(run_all(offer("noop", 1)), testing::ElementsAre(std::to_string(earlier)));
    restart();
  }
}

TEST_F(FormatOfNodeTest, ALaterFormatInTheUnappliedLogIsNotLowered) {
  start();
  set_format(newest_format + 1);
  crash(memory_store::survival::none);
  start();
  EXPECT_EQ(format(), newest_format + 1);
}

TEST_F(FormatOfNodeTest, AClockThatWasAheadInTheFirstFormatIsCorrected) {
  start();
  set_format(first_format);
  kill_all();
  const auto clock = scheduling.clock;
  scheduling.clock = replication.clock = [clock] { return clock() + far_off; };
  start();
  set_format(first_format);
  submit("ahead");
  scheduling.clock = replication.clock = clock;
  restart();
  EXPECT_THAT(run_all(offer("noop", 1)), testing::SizeIs(1));
  const auto id = submit("now").id;
  propose(cancel_command{id, {}});
  EXPECT_LT(get(id).state.finished_at, time() + 1min);
}

TEST_F(FormatOfNodeTest, ACommandOfTheNextFormatWaitsUntilAllMembersKnowIt) {
  start();
  auto early = ask_for_the_next_format();
  report(newest_format + 1, {});
  receive_reply<propose_reply>(early, nullptr);
  EXPECT_EQ(format(), newest_format + 1);
}

TEST_F(FormatOfNodeTest, ACommandOfTheNextFormatIsRefusedWithTheMembersThatLackIt) {
  start();
  auto early = ask_for_the_next_format();
  report(newest_format, {"b"});
  auto late = ask_for_the_next_format();
  for (auto* reply : {&early, &late}) {
    failure fault;
    receive_reply<propose_reply>(*reply, &fault);
    EXPECT_EQ(fault.code, ec::unavailable);
    EXPECT_EQ(fault.field, needs_upgrade_field);
    EXPECT_EQ(fault.message, upgrade_first({"b"}));
  }
  EXPECT_FALSE(submit("plain").error);
}

} // namespace overwatch::test
