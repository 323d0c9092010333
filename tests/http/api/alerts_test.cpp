#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class AlertsTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  /// An alert of a slow service, newer than those before.
  std::string add(alert_state state = alert_state::open) {
    std::lock_guard lock{node->mutex};
    alert_record x;
    x.id = node->ids.next(now(), 0);
    x.monitor = "web";
    x.resource_type = "service";
    x.resource_id = "http://127.0.0.1:1";
    x.metric = "latency_ms";
    x.severity = health_status::critical;
    x.state = state;
    x.reading.metric = "latency_ms";
    x.reading.value = 1500;
    x.message = "latency_ms is 1500 ms";
    x.started_at = x.changed_at = now();
    x.story = {{now(), alert_step::raised, "latency_ms is 1500 ms", {}, {}},
               {now(), alert_step::repair, "restart-web", {}, node->ids.next(now(), 0)}};
    node->alerts[x.id] = x;
    return to_string(x.id);
  }

  template <class Change>
  std::string add_resolved(Change change) {
    auto id = add(alert_state::resolved);
    const std::lock_guard lock{node->mutex};
    change(node->alerts[*parse_task_id(id)]);
    return id;
  }

  std::vector<std::string> found(const std::string& query) {
    const auto page = json_of(call("GET", "/alerts?state=open,resolved&" + query));
    std::vector<std::string> ids;
    for (const auto& x : page.at("alerts").as_array())
      ids.emplace_back(x.at("id").as_string());
    return ids;
  }

  static timestamp on_day(int day) { return timestamp{std::chrono::hours{24 * (day - 1)}}; } // of January 1970

  using ids = std::vector<std::string>;
};

} // namespace

TEST_F(AlertsTest, TheWorstOfAllComeFirstOnEveryPage) {
  const auto add_with = [this](health_status severity) {
    return add_resolved([severity](alert_record& x) { x.severity = severity; });
  };
  const auto critical = add_with(health_status::critical);
  const auto older = add_with(health_status::degraded);
  const auto unhealthy = add_with(health_status::unhealthy);
  const auto newer = add_with(health_status::degraded);
  EXPECT_EQ(found("worst_first=true&limit=3"), (ids{critical, unhealthy, newer}));
  EXPECT_EQ(json_of(call("GET", "/alerts?state=resolved&worst_first=true&limit=3")).at("next").as_string(), newer);
  EXPECT_EQ(found("worst_first=true&cursor=" + newer), ids{older});
}

TEST_F(AlertsTest, AnAlertIsFoundByItsTitleInTheWebUi) {
  const auto id = add();
  EXPECT_EQ(found("q=web:+latency_ms+is"), ids{id});
}

TEST_F(AlertsTest, AreListedByPages) {
  auto first = add();
  auto second = add(alert_state::acknowledged);
  add(alert_state::resolved);
  auto page = json_of(call("GET", "/alerts?limit=1"));
  ASSERT_EQ(page.at("alerts").as_array().size(), 1u);
  EXPECT_EQ(page.at("alerts").at(0).at("id").as_string(), second);
  EXPECT_EQ(page.at("alerts").at(0).at("state").as_string(), "acknowledged");
  EXPECT_FALSE(page.at("alerts").at(0).as_object().contains("story"));
  EXPECT_EQ(page.at("open").to_number<int>(), 2);
  auto next = json_of(call("GET", "/alerts?limit=1&cursor=" + std::string{page.at("next").as_string()}));
  EXPECT_EQ(next.at("alerts").at(0).at("id").as_string(), first);
  EXPECT_TRUE(next.at("next").is_null());
  EXPECT_EQ(json_of(call("GET", "/alerts?state=resolved")).at("alerts").as_array().size(), 1u);
  EXPECT_EQ(json_of(call("GET", "/alerts?state=open,acknowledged,resolved")).at("alerts").as_array().size(), 3u);
}

TEST_F(AlertsTest, AnAlertThatFiredAgainListsItsEarlierOutages) {
  const auto id = *parse_task_id(add());
  {
    std::lock_guard lock{node->mutex};
    auto& x = node->alerts[id];
    const auto at = [](int second) { return timestamp{std::chrono::seconds{second}}; };
    x.story = {{at(1), alert_step::raised, {}, {}, {}},
               {at(2), alert_step::resolved, {}, {}, {}},
               {at(3), alert_step::raised, {}, {}, {}},
               {at(4), alert_step::resolved, {}, {}, {}}};
    x.started_at = at(3);
  }
  EXPECT_EQ(boost::json::serialize(json_of(call("GET", "/alerts")).at("alerts").at(0).at("earlier_outages")),
            R"([{"started_at":"1970-01-01T00:00:01.000000Z","resolved_at":"1970-01-01T00:00:02.000000Z"}])");
}

TEST_F(AlertsTest, FiltersReachTheNode) {
  EXPECT_EQ(call("GET", "/alerts?resource_type=agent&resource_id=a*&monitor=m").status, 200);
  ASSERT_EQ(node->alert_lists.size(), 1u);
  EXPECT_EQ(node->alert_lists[0].resource_type, "agent");
  EXPECT_EQ(node->alert_lists[0].resource_id, "a*");
  EXPECT_EQ(node->alert_lists[0].monitor, "m");
  EXPECT_EQ(error_field(call("GET", "/alerts?state=closed")), "state");
  EXPECT_EQ(error_field(call("GET", "/alerts?limit=1001")), "limit");
  EXPECT_EQ(error_field(call("GET", "/alerts?cursor=x")), "cursor");
}

TEST_F(AlertsTest, ASearchNeedsEveryWordInAnyCaseAndTakesItLiterally) {
  const auto web = add();
  const auto shop = add_resolved([](alert_record& x) {
    x.monitor = "Shop";
    x.message = "HTTP 503";
  });
  EXPECT_EQ(found("q=503+shop"), ids{shop});
  EXPECT_EQ(found("q=WEB"), ids{web});
  EXPECT_EQ(found("q=127.0.0.1"), (ids{shop, web}));
  EXPECT_EQ(found("q=503+web"), ids{});
  EXPECT_EQ(found("q=*"), ids{});
  EXPECT_EQ(error_field(call("GET", "/alerts?q=" + std::string(257, 'x'))), "q");
}

TEST_F(AlertsTest, ASearchFillsItsPagesFromAllAlerts) {
  const auto rare = [](alert_record& x) { x.message = "rare"; };
  const auto oldest = add_resolved(rare);
  for (int i = 0; i < 2'500; ++i)
    add();
  const auto newest = add_resolved(rare);
  EXPECT_EQ(found("q=rare"), (ids{newest, oldest}));
  const auto first = json_of(call("GET", "/alerts?state=open,resolved&q=rare&limit=1"));
  EXPECT_EQ(first.at("open").to_number<int>(), 2'500);
  const auto rest = "q=rare&limit=1&cursor=" + std::string{first.at("next").as_string()};
  EXPECT_EQ(found(rest), ids{oldest});
  EXPECT_TRUE(json_of(call("GET", "/alerts?state=open,resolved&" + rest)).at("next").is_null());
}

TEST_F(AlertsTest, APeriodSelectsTheAlertsThatWereOpenInIt) {
  const auto twice = add_resolved([](alert_record& x) {
    x.story = {{on_day(2), alert_step::raised, {}, {}, {}}, {on_day(4), alert_step::resolved, {}, {}, {}}};
    x.started_at = on_day(10);
    x.resolved_at = on_day(12);
  });
  const auto open = add();
  EXPECT_EQ(found("from=1970-01-03T00:00:00Z&to=1970-01-03T01:00:00Z"), ids{twice});
  EXPECT_EQ(found("from=1970-01-05T00:00:00Z&to=1970-01-10T00:00:00Z"), ids{});
  EXPECT_EQ(found("from=1970-01-11T00:00:00Z"), (ids{open, twice}));
  EXPECT_EQ(found("from=-7d"), ids{open});
  EXPECT_EQ(found("to=1970-01-02T00:00:00Z"), ids{});
  EXPECT_EQ(error_field(call("GET", "/alerts?from=yesterday")), "from");
  EXPECT_EQ(error_field(call("GET", "/alerts?from=-1d&to=-2d")), "from");
}

TEST_F(AlertsTest, AnAlertCountsAsOpenWhereItsTimelineHasAGap) {
  const auto id = add_resolved([](alert_record& x) {
    x.story.assign(max_alert_story, {on_day(11), alert_step::told, {}, {}, {}});
    x.story.front() = {on_day(2), alert_step::raised, {}, {}, {}};
    x.started_at = on_day(10);
    x.resolved_at = on_day(12);
  });
  EXPECT_EQ(found("from=1970-01-05T00:00:00Z&to=1970-01-06T00:00:00Z"), ids{id});
}

TEST_F(AlertsTest, OneHasItsStory) {
  auto alert = json_of(call("GET", "/alerts/" + add()));
  EXPECT_EQ(alert.at("severity").as_string(), "critical");
  EXPECT_EQ(alert.at("reading").at("value").to_number<double>(), 1500);
  EXPECT_TRUE(alert.at("resolved_at").is_null());
  auto story = alert.at("story").as_array();
  ASSERT_EQ(story.size(), 2u);
  EXPECT_EQ(story[0].at("step").as_string(), "raised");
  EXPECT_TRUE(story[0].at("task").is_null());
  EXPECT_TRUE(story[1].at("task").is_string());
}

TEST_F(AlertsTest, ArePutIntoSomebodysHands) {
  auto id = add();
  auto taken = call("POST", "/alerts/" + id + "/ack", R"({"by":"ann","reason":"I look at it"})");
  ASSERT_EQ(taken.status, 200) << taken.body;
  EXPECT_EQ(json_of(taken).at("state").as_string(), "acknowledged");
  EXPECT_EQ(json_of(call("POST", "/alerts/" + id + "/resolve")).at("state").as_string(), "resolved");
  EXPECT_EQ(call("POST", "/alerts/" + id + "/resolve").status, 409);
  ASSERT_EQ(node->alert_changes.size(), 3u);
  EXPECT_EQ(node->alert_changes[0].by, "ann");
  EXPECT_EQ(node->alert_changes[0].reason, "I look at it");
  EXPECT_EQ(call("POST", "/alerts/01935000-0000-7000-8000-00000000002a/ack").status, 404);
  EXPECT_EQ(error_field(call("POST", "/alerts/" + id + "/ack", R"({"who":"ann"})")), "/who");
}

TEST_F(AlertsTest, OneHasItsStateAtEachReceiver) {
  auto delivery = json_of(call("GET", "/alerts/" + add())).at("deliveries").at(0);
  EXPECT_EQ(delivery.at("state").as_string(), "muted");
  EXPECT_EQ(delivery.at("muted_by").as_string(), "silence upgrade");
  EXPECT_EQ(delivery.at("accepted").as_string(), "resolved");
}

TEST_F(AlertsTest, OnlyAResolveTakesATime) {
  auto path = "/alerts/" + add();
  EXPECT_EQ(error_field(call("POST", path + "/ack", R"({"for":"2h"})")), "/for");
  EXPECT_EQ(error_field(call("POST", path + "/resolve", R"({"for":0})")), "/for");
  EXPECT_EQ(call("POST", path + "/resolve", R"({"for":"2h"})").status, 200);
  EXPECT_EQ(node->alert_changes.at(0).reason, "7200000 ms");
}
