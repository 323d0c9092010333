#include "tests/actors/health/played_health.hpp"

namespace overwatch::test {

/// The life of alerts, and who hears of it.
class AlertBookTest : public played_health {
protected:
  AlertBookTest() { lead(); }

  alert_record change(const alert_record& x, alert_action action, const std::string& by = "ann") {
    auto result = book->change_alert({x.id, action, by, "on it"}, now);
    EXPECT_TRUE(result);
    return result ? *result : alert_record{};
  }
};

TEST_F(AlertBookTest, EscalatesAndEasesInPlace) {
  set_metric("/var", "disk_usage_percent", 85, health_status::degraded);
  advance(40s);
  set_metric("/var", "disk_usage_percent", 96.25, health_status::critical);
  advance(10s);
  EXPECT_EQ(alerts().at(0).severity, health_status::critical);
  EXPECT_EQ(alerts().at(0).message, "filesystem /var: disk_usage_percent = 96.25 % (threshold 95 %)");
  set_metric("/var", "disk_usage_percent", 85, health_status::degraded);
  advance(4min);
  EXPECT_EQ(reasons(), (texts{"mail: new", "mail: severity increased"}));
  advance(1min);
  EXPECT_EQ(reasons(), texts{"mail: severity decreased"}) << "after the group interval";
  ASSERT_EQ(all_alerts().size(), 1u);
  EXPECT_EQ(steps(alerts().at(0)), (std::vector{alert_step::raised, alert_step::told, alert_step::escalated,
                                                alert_step::told, alert_step::eased, alert_step::told}));
}

TEST_F(AlertBookTest, WhatWasNeverCollectedIsNotMissed) {
  auto lose_it = [&] {
    set_metric("cpu", "pressure", std::nullopt, health_status::no_data);
    resources.begin()->second.status = health_status::healthy; // the rest of it is there
    resources.begin()->second.problem.clear();
  };
  lose_it();
  advance(1min);
  EXPECT_TRUE(alerts().empty());
  set_metric("cpu", "pressure", 3, health_status::healthy);
  advance(10s);
  lose_it();
  advance(10s);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).metric, "pressure");
  EXPECT_TRUE(alerts().at(0).no_data);
}

TEST_F(AlertBookTest, WhatAnswersWronglyIsOneAlert) {
  set_metric("/net", "used_percent", 50, health_status::healthy);
  advance(10s);
  set_metric("/net", "used_percent", std::nullopt, health_status::no_data);
  resources.begin()->second.status = health_status::unhealthy;
  advance(10s);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).metric, "");
  EXPECT_EQ(alerts().at(0).message, "filesystem /net: input/output error");
}

TEST_F(AlertBookTest, OneMissingMetricHidesNoOther) {
  auto look = [&](double used, health_status status) {
    set_metric("/var", "used_percent", used, status);
    auto& x = resources.begin()->second;
    x.readings.push_back(x.readings.front());
    x.readings.back().metric = "inodes_percent";
    x.readings.back().value.reset();
    x.readings.back().status = health_status::no_data;
    x.status = health_status::no_data; // the worst of both when the other one is healthy
    x.problem.clear();
    advance(10s);
  };
  look(90, health_status::degraded);
  EXPECT_EQ(alerts().size(), 1u);
  look(10, health_status::healthy);
  EXPECT_TRUE(alerts().empty());
}

TEST_F(AlertBookTest, WhatComesBackSoonIsTheSameAlert) {
  set("web", health_status::unhealthy);
  advance(5s);
  auto first = alerts().at(0).id;
  set("web", health_status::healthy);
  advance(4min);
  set("web", health_status::unhealthy);
  advance(5s);
  EXPECT_EQ(alerts().at(0).id, first);
  set("web", health_status::healthy);
  advance(6min);
  set("web", health_status::unhealthy);
  advance(5s);
  EXPECT_NE(alerts().at(0).id, first);
  EXPECT_EQ(reasons(), texts{}) << "it was always over before anybody had to know";
}

TEST_F(AlertBookTest, AcknowledgingStopsMessagesAndSteps) {
  receivers = {receiver_rule{"mail"}, receiver_rule{"phone", health_status::degraded, 10min}};
  receivers[0].repeat = 30min;
  lead();
  set("web", health_status::unhealthy);
  advance(9min);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  auto alert = change(alerts().at(0), alert_action::acknowledge);
  EXPECT_EQ(alert.acknowledged_by, "ann");
  advance(2h);
  EXPECT_EQ(reasons(), texts{});
  set("web", health_status::healthy);
  advance(1min);
  EXPECT_EQ(reasons(), texts{"mail: resolved"}) << "only who knows of it";
}

TEST_F(AlertBookTest, StepsComeInTimeAndOpenAlertsAreRepeated) {
  receivers = {receiver_rule{"mail"}, receiver_rule{"phone", health_status::degraded, 10min}};
  receivers[0].repeat = 30min;
  receivers[1].repeat = 0ms;
  lead();
  set("web", health_status::unhealthy);
  advance(9min + 50s);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  advance(20s);
  EXPECT_EQ(reasons(), texts{"phone: new"});
  advance(55min);
  EXPECT_EQ(reasons(), (texts{"mail: still open", "mail: still open"}));
}

TEST_F(AlertBookTest, ReceiverHearsOnlyWhatIsBadEnough) {
  receivers = {receiver_rule{"pager", health_status::critical}};
  lead();
  set_metric("/var", "disk_usage_percent", 85, health_status::degraded);
  advance(10min);
  EXPECT_EQ(reasons(), texts{});
  set_metric("/var", "disk_usage_percent", 97, health_status::critical);
  advance(1min);
  EXPECT_EQ(reasons(), texts{"pager: new"});
}

TEST_F(AlertBookTest, SilenceIsFollowedByWhatDiffersOnly) {
  set("web", health_status::unhealthy);
  set("db", health_status::unhealthy);
  advance(1min);
  ASSERT_EQ(told.at(0).alerts.size(), 2u);
  EXPECT_EQ(reasons().size(), 1u);
  silence quiet;
  quiet.reason = "maintenance";
  quiet.ends_at = now + 6h + 2min;
  book->silences().set("quiet", quiet);
  advance(1min);
  EXPECT_EQ(alerts().at(0).held_by, "silence quiet");
  set("db", health_status::healthy);
  set("cache", health_status::unhealthy);
  advance(1h);
  set("cache", health_status::healthy);
  advance(5h);
  EXPECT_EQ(reasons(), texts{}) << "also nothing that is repeated";
  advance(10min);
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].reason, "resolved");
  EXPECT_EQ(told[0].alerts.at(0).resource_id, "db");
}

TEST_F(AlertBookTest, ManyGroupsAreToldTogether) {
  for (int i = 0; i < 1'000; ++i)
    set("s" + std::to_string(i), health_status::unhealthy);
  advance(45s);
  EXPECT_EQ(alerts().size(), 100u) << "of a page";
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].alerts.size(), 1'000u);
}

TEST_F(AlertBookTest, PersonMaySayThatItIsOver) {
  set("web", health_status::unhealthy);
  advance(5s);
  auto alert = change(alerts().at(0), alert_action::resolve);
  EXPECT_EQ(alert.state, alert_state::resolved);
  EXPECT_EQ(alert.story.back().by, "ann");
  set("web", health_status::unhealthy);
  advance(1h);
  EXPECT_TRUE(alerts().empty()) << "it is known that it is bad";
  lead();
  advance(1min);
  EXPECT_TRUE(alerts().empty());
  set("web", health_status::healthy);
  advance(1min);
  set("web", health_status::unhealthy);
  advance(1min);
  EXPECT_EQ(alerts().size(), 1u);
}

TEST_F(AlertBookTest, GoneResourceHasNoAlert) {
  monitor("web");
  set("web", health_status::unhealthy);
  advance(5s);
  book->monitor_changed("web", std::nullopt, now);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(all_alerts().at(0).story.back().text, "the monitor was removed");
  set("web", health_status::unhealthy); // the node has not heard of it yet
  advance(1s);
  EXPECT_TRUE(alerts().empty());
}

TEST_F(AlertBookTest, StoryAndNumberOfOldAlertsAreBounded) {
  alert_book::options few;
  few.most_kept = 3;
  alert_book small{few, [this](timestamp time) { return ids.next(time, control_partition); }};
  auto see = [&](const std::string& id, health_status status) {
    resource_state x;
    x.resource_type = "service";
    x.resource_id = id;
    x.status = status;
    x.checked_at = now;
    small.see(x, {"web", 10s, {}}, now);
    now += 10min;
  };
  for (int i = 0; i < 5; ++i) {
    see("s" + std::to_string(i), health_status::unhealthy);
    see("s" + std::to_string(i), health_status::healthy);
  }
  small.take_changed(100);
  small.look(now);
  auto removed = small.take_changed(100);
  ASSERT_EQ(removed.size(), 2u);
  EXPECT_FALSE(removed[0].value);
  now += few.keep;
  small.look(now);
  EXPECT_EQ(small.take_changed(100).size(), 3u);
  kept_alert x;
  for (size_t i = 0; i < 2 * max_alert_story; ++i)
    x.tell(alert_step::told, now, std::to_string(i));
  const auto& story = x.record.story;
  EXPECT_EQ(story.size(), max_alert_story);
  EXPECT_EQ(story.front().text, "0");
  EXPECT_EQ(story.at(1).text, "201");
}

TEST_F(AlertBookTest, ClockThatWasSetTakesTimesAlong) {
  set("web", health_status::unhealthy);
  advance(10s);
  book->move_times(24h);
  now += 24h;
  advance(10s);
  EXPECT_EQ(reasons(), texts{}) << "only 20 s have passed";
  advance(20s);
  EXPECT_EQ(reasons(), texts{"mail: new"});
}

} // namespace overwatch::test
