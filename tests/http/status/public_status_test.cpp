#include "http/status/public_status.hpp"

#include "http/status/status_views.hpp"
#include "messages/alert.hpp"
#include "messages/monitor.hpp"
#include "messages/time.hpp"
#include "messages/uptime.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace overwatch::http {

namespace {

struct PublicStatusTest : testing::Test {
  PublicStatusTest() {
    monitor.name = "web";
    monitor.definition.kind = monitor_kind::service;
    monitor.definition.options = {{"public-name", "Shop"}};
    monitor.resources = {{"web", "service", "a", "n1", health_status::healthy, {}, time, ""}};
  }

  public_status status() const { return public_status_of({monitor}, alerts, silences, time); }
  public_state state() const { return status().services.at(0).state; }

  silence_record& add_silence(const char* reason) {
    auto& x = silences.emplace_back();
    x.what.reason = reason;
    x.what.ends_at = time + std::chrono::hours{1};
    x.active = true;
    return x;
  }

  timestamp time{std::chrono::hours{(24 * 20'000) + 12}};
  monitor_record monitor;
  std::vector<alert_record> alerts;
  std::vector<silence_record> silences;
};

} // namespace

TEST_F(PublicStatusTest, OnlyMonitorsWithADisplayNameArePublished) {
  auto withdrawn = monitor;
  withdrawn.definition.options["public-name"] = "";
  EXPECT_EQ(published_monitors({monitor_record{}, monitor, withdrawn}).size(), 1U);
}

TEST_F(PublicStatusTest, AGroupHasTheHighestStateOfItsServices) {
  auto good = monitor;
  good.definition.options = {{"public-name", "A"}, {"public-group", "<Mail>"}};
  auto bad = good;
  bad.definition.options["public-name"] = "B";
  bad.resources.front().status = health_status::unhealthy;
  const auto all = public_status_of(published_monitors({bad, good, monitor}), {}, {}, time);
  EXPECT_EQ(all.services.front().name, "Shop") << "services without a group come first";
  EXPECT_THAT(status_html(all, "t"), testing::HasSubstr(R"(<h2>&#60;Mail&#62;</h2><span class="state outage">)"));
  EXPECT_THAT(status_json(all, "t"), testing::HasSubstr(R"("name":"Shop","group":null)"));
}

TEST_F(PublicStatusTest, MissingOrPausedChecksAreUnknown) {
  EXPECT_EQ(state(), public_state::operational);
  monitor.definition.paused = true;
  EXPECT_EQ(state(), public_state::unknown);
  monitor.definition.paused = false;
  monitor.resources.push_back({"web", "service", "b", "n1", health_status::no_data, {}, time, ""});
  EXPECT_EQ(state(), public_state::unknown);
  monitor.resources.clear();
  EXPECT_EQ(state(), public_state::unknown);
}

TEST_F(PublicStatusTest, AnOutdatedResultIsUnknown) {
  time += std::chrono::seconds{75};
  EXPECT_EQ(state(), public_state::operational);
  time += std::chrono::seconds{1};
  EXPECT_EQ(state(), public_state::unknown);
}

TEST_F(PublicStatusTest, AnOpenAlertIsAnIncidentAlthoughTheLatestCheckPassed) {
  auto& alert = alerts.emplace_back();
  alert.monitor = "other";
  alert.severity = health_status::critical;
  alert.started_at = time - std::chrono::minutes{5};
  EXPECT_EQ(state(), public_state::operational);
  alert.monitor = "web";
  EXPECT_EQ(state(), public_state::outage);
  EXPECT_EQ(status().services.at(0).since, alert.started_at);
}

TEST_F(PublicStatusTest, ACriticalValueIsAnOutageOnlyIfItMeasuresAvailability) {
  auto& resource = monitor.resources.at(0);
  auto& alert = alerts.emplace_back();
  alert.monitor = "web";
  alert.severity = resource.status = health_status::critical;
  for (const auto& [metric, expected] : {std::pair{"certificate_days", public_state::operational},
                                         {"latency_ms", public_state::degraded},
                                         {"up", public_state::outage}}) {
    alert.metric = metric;
    resource.readings = {{metric, 0, "", health_status::critical, {}, time, ""}};
    EXPECT_EQ(state(), expected) << metric;
  }
}

TEST_F(PublicStatusTest, UptimeBeginsWithTheFirstWholePointOfTheMonitor) {
  using namespace std::chrono_literals;
  const auto request = [this](timestamp created) {
    monitor.created_at = created;
    return uptime_request(monitor, time - 720h, time, 24h).value_or(series_request{});
  };
  EXPECT_EQ(request(time - 25s).from, time - 20s);
  EXPECT_EQ(request(time - 25s).step, 10s);
  EXPECT_EQ(request(time - 24h - 7min).from, time - 24h - 5min);
  EXPECT_EQ(request(time - 240h - 7min).step, 1h);
  EXPECT_EQ(request({}).from, time - 720h);
  EXPECT_EQ(request({}).step, 24h);
  EXPECT_EQ(request(time - 5s).metric, "") << "there is no whole point yet";
}

TEST_F(PublicStatusTest, TitleIsText) {
  EXPECT_THAT(status_html(status(), "A & <B>"), testing::HasSubstr("<h1>A &#38; &#60;B&#62;</h1>"));
}

TEST_F(PublicStatusTest, OnlyAnActivePublicSilenceOfTheWholeMonitorReplacesAnOutage) {
  monitor.resources.at(0).status = health_status::unhealthy;
  add_silence("too noisy");
  add_silence("public: other").what.monitor = "db*";
  add_silence("public: over").what.ends_at = time;
  EXPECT_TRUE(status().maintenance.empty());
  add_silence("public: later").active = false;
  add_silence("public: one metric").what.metric = "latency_ms";
  EXPECT_EQ(status().maintenance.size(), 2U);
  EXPECT_EQ(state(), public_state::outage);
  add_silence("public: upgrade").what.monitor = "w*";
  EXPECT_EQ(state(), public_state::maintenance);
  EXPECT_EQ(status().maintenance.back().message, "upgrade");
}

TEST_F(PublicStatusTest, SilencesWithTheSameMessageAndTimesAreOneMaintenance) {
  auto wiki = monitor;
  wiki.name = "wiki";
  wiki.definition.options = {{"public-name", "Wiki"}};
  for (const auto* pattern : {"web", "wiki", "w*"})
    add_silence("public: upgrade").what.monitor = pattern;
  add_silence("public: upgrade").what.starts_at = time;
  const auto all = public_status_of({monitor, wiki}, alerts, silences, time).maintenance;
  ASSERT_EQ(all.size(), 2U);
  EXPECT_THAT(all.front().services, testing::ElementsAre("Shop", "Wiki"));
}

TEST_F(PublicStatusTest, DaysWithoutSamplesHaveNoUptimeAndDowntimeIsNeverRoundedAway) {
  public_service x;
  const auto start = public_history_start(time);
  set_public_history(x, {{start, 1, 0, 100}, {time, 1, 0, 99.999}}, start);
  ASSERT_EQ(x.days.size(), public_history_days);
  EXPECT_EQ(x.days.front().uptime, 100);
  EXPECT_EQ(x.days.at(1).uptime, std::nullopt);
  EXPECT_EQ(x.days.back().uptime, 99.99);
  EXPECT_EQ(x.uptime, 99.99);
}

TEST_F(PublicStatusTest, BadgeEscapesMarkupAndDropsWhatXmlForbids) {
  EXPECT_THAT(status_badge("<é&\"\x01\xFF>", public_state::outage),
              testing::HasSubstr("<title>&#60;é&#38;&#34;  &#62;: outage</title>"));
}

} // namespace overwatch::http
