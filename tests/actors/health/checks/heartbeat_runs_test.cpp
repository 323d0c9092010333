#include "tests/actors/health/played_health.hpp"

#include "messages/codec.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

using testing::HasSubstr;
using testing::IsEmpty;

/// The heartbeat `dump`. The clock starts at 22:13:20 UTC.
class HeartbeatRunsTest : public played_health {
protected:
  HeartbeatRunsTest() { lead(); }

  void expect_reports(const std::map<std::string, std::string>& options) {
    monitor("dump", [&](monitor_definition& x) {
      x.kind = monitor_kind::heartbeat;
      x.interval = 25h;
      x.options = options;
    });
    write();
  }

  void ping(ping_kind kind, const std::string& run = {}, const std::string& output = {}) {
    advance_pushed();
    auto round = book->ping({"dump", kind, run, std::nullopt, output, std::nullopt}, now);
    ASSERT_TRUE(round) << describe(round.error()).message;
    book->finish_round(reports_of(std::move(*round)), now);
    write();
  }

  void restart_after(std::chrono::seconds downtime) {
    now += downtime;
    lead();
    write();
  }

  pings_reply shown() { return *book->pings({"dump"}); }
};

TEST_F(HeartbeatRunsTest, RepeatedStartsKeepTheDeadlineButNotTheDuration) {
  expect_reports({{"max-runtime", "1m"}});
  for (int start = 0; start < 4; ++start) {
    EXPECT_THAT(alerts(), IsEmpty());
    ping(ping_kind::start);
    advance(19s);
  }
  EXPECT_THAT(alerts().at(0).message, HasSubstr("did not end within 1min"));
  ping(ping_kind::success);
  EXPECT_THAT(alerts(), IsEmpty());
  EXPECT_EQ(shown().pings.at(0).duration_s, 19);
}

TEST_F(HeartbeatRunsTest, OverlappingRunsEndByTheirIdsAcrossLeaders) {
  expect_reports({{"max-runtime", "1m"}});
  ping(ping_kind::start, "slow");
  advance(10s);
  ping(ping_kind::start, "quick");
  ping(ping_kind::start, "other");
  restart_after(5s);
  ping(ping_kind::success, "quick");
  EXPECT_EQ(shown().pings.at(0).duration_s, 5);
  EXPECT_EQ(shown().running.size(), 2U);
  advance(47s);
  EXPECT_EQ(alerts().size(), 1U);
  ping(ping_kind::success, "other");
  EXPECT_EQ(alerts().size(), 1U) << "the slow run is still overdue";
  ping(ping_kind::success, "slow");
  EXPECT_THAT(alerts(), IsEmpty());
}

TEST_F(HeartbeatRunsTest, LaterRunReplacesOneThatWasKilled) {
  expect_reports({{"max-runtime", "1m"}});
  ping(ping_kind::start, "killed");
  advance(2min);
  ping(ping_kind::start, "next");
  EXPECT_EQ(alerts().size(), 1U);
  ping(ping_kind::success, "next");
  advance(2min);
  EXPECT_THAT(alerts(), IsEmpty());
  EXPECT_THAT(shown().running, IsEmpty());
}

TEST_F(HeartbeatRunsTest, DowntimeRestartsTheLimitOfARunOnce) {
  expect_reports({{"max-runtime", "2m"}});
  ping(ping_kind::start);
  restart_after(10min);
  advance(1min);
  EXPECT_THAT(all_alerts(), IsEmpty());
  restart_after(50s);
  advance(12s);
  EXPECT_THAT(alerts().at(0).message, HasSubstr("did not end"));
}

TEST_F(HeartbeatRunsTest, RunInADocumentOfTheLastReleaseKeepsItsDeadline) {
  expect_reports({{"max-runtime", "2m"}});
  const auto started = now;
  for (auto& [name, value] : pushed)
    if (pushed_resource stored; decode(value, stored) && stored.identity().resource_id == "dump") {
      value.clear();
      encoder{value}(stored.judged(), std::map<std::string, bool>{}, started, std::optional{started}, false, false);
    }
  restart_after(1s);
  EXPECT_EQ(shown().running.at(0).deadline, started + 2min);
}

TEST_F(HeartbeatRunsTest, OnlyASlightlyEarlyReportCountsForTheNextCronTime) {
  expect_reports({{"cron", "15,30 * * * *"}, {"grace", "2m"}});
  const auto first = now + 100s;
  advance(98s);
  ping(ping_kind::success);
  restart_after(1s);
  EXPECT_EQ(shown().due_at, first + 15min);
  advance(13min);
  EXPECT_THAT(all_alerts(), IsEmpty());
  ping(ping_kind::success); // two minutes early
  advance(5min);
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(HeartbeatRunsTest, CreationJustBeforeACronTimeIsNoReport) {
  advance(98s);
  expect_reports({{"cron", "15 * * * *"}, {"grace", "1m"}});
  advance(64s);
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(HeartbeatRunsTest, LogPingIsListedAndIsNoHeartbeat) {
  expect_reports({});
  const auto due = shown().due_at;
  advance(5s);
  ping(ping_kind::log, {}, "first\nhalf done");
  EXPECT_EQ(shown().due_at, due);
  EXPECT_EQ(shown().pings.at(0).message, "half done");
}

TEST_F(HeartbeatRunsTest, RunsAndPingsAreBounded) {
  expect_reports({{"max-runtime", "1h"}});
  for (size_t run = 0; run <= max_open_runs; ++run)
    ping(ping_kind::start, std::to_string(run));
  EXPECT_EQ(shown().running.size(), max_open_runs);
  EXPECT_EQ(shown().running.front().run, "0");
  EXPECT_EQ(shown().pings.size(), max_recent_pings);
  ping_request x;
  x.resource_id = "unknown";
  EXPECT_EQ(describe(book->ping(x, now).error()).code, ec::not_found);
  x.run.resize(max_run_id_bytes + 1, 'x');
  EXPECT_EQ(describe(book->ping(x, now).error()).field, "/run");
}

} // namespace overwatch::test
