#include "tests/actors/health/played_health.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

/// Routing and merging of notifications.
class MessagePlanTest : public played_health {
protected:
  /// `receiver group: resource ...` of the notifications since the last call; resolved alerts have a minus.
  texts contents() {
    texts result;
    for (const auto& x : std::exchange(told, {})) {
      auto& line = result.emplace_back(x.receiver + " " + x.group + ":");
      for (const auto& alert : x.alerts)
        line += (alert.state == alert_state::resolved ? " -" : " ") + alert.resource_id;
    }
    return result;
  }

  void set_in_turn(const texts& names, health_status status) {
    for (const auto& name : names) {
      set(name, status);
      advance(3s);
    }
  }
};

TEST_F(MessagePlanTest, ServiceThatIsDownReachesACriticalReceiver) {
  receivers = {receiver_rule{"phone", health_status::critical}};
  lead();
  set("web", health_status::unhealthy);
  advance(31s);
  EXPECT_EQ(reasons(), texts{"phone: new"});
}

TEST_F(MessagePlanTest, EverythingThatWaitsGoesIntoOneNotification) {
  lead();
  set("old", health_status::unhealthy);
  advance(1min);
  contents();
  set_in_turn({"a", "b", "c"}, health_status::unhealthy);
  advance(10min);
  EXPECT_EQ(contents(), texts{"mail cluster: a b c"});
  set_in_turn({"a", "old"}, health_status::healthy);
  set("d", health_status::unhealthy);
  advance(10min);
  EXPECT_EQ(contents(), texts{"mail cluster: d -a -old"});
}

TEST_F(MessagePlanTest, ManyReceiversEachGetALargeOutageInOneNotification) {
  receivers.clear();
  for (int i = 0; i < 12; ++i)
    receivers.push_back({"pager" + std::to_string(i)});
  lead();
  for (int i = 0; i < 90; ++i) // more than 1,000 alerts in all notifications, which takes two passes
    set("shop" + std::to_string(i), health_status::unhealthy);
  advance(1min);
  EXPECT_THAT(told, testing::SizeIs(receivers.size()));
  for (const auto& x : told)
    EXPECT_EQ(x.alerts.size(), 90U) << x.receiver;
}

TEST_F(MessagePlanTest, WebhookGetsAnAlertInTheGroupInWhichItFired) {
  receivers[0].tracks_groups = true;
  lead();
  set("old", health_status::unhealthy);
  advance(1min);
  set_in_turn({"a", "b"}, health_status::unhealthy);
  advance(1min);
  EXPECT_EQ(contents(), (texts{"mail service old: old", "mail cluster: a b"}));
  lead();
  set_in_turn({"a", "old"}, health_status::healthy);
  advance(1min);
  EXPECT_EQ(contents(), (texts{"mail cluster: -a b", "mail service old: -old"}));
}

TEST_F(MessagePlanTest, AcknowledgedAlertIsListedWithItsGroup) {
  lead();
  set_metric("/a", "used", 97, health_status::critical);
  set_metric("/b", "used", 97, health_status::critical);
  advance(1min);
  contents();
  ASSERT_TRUE(book->change_alert({alerts().at(0).id, alert_action::acknowledge, "ann", {}}, now));
  set_metric("/a", "used", 10, health_status::healthy);
  advance(1min);
  EXPECT_THAT(contents(), testing::ElementsAre(testing::EndsWith(": -/a /b")));
}

TEST_F(MessagePlanTest, NotificationNamesTheSeverityThatWasSentBefore) {
  lead();
  std::vector<health_status> earlier;
  for (auto status :
       {health_status::degraded, health_status::critical, health_status::degraded, health_status::healthy}) {
    set_metric("/a", "used", 90, status);
    advance(1min);
  }
  for (const auto& x : told)
    earlier.push_back(x.earlier_severity.empty() ? health_status::healthy : x.earlier_severity.begin()->second);
  EXPECT_EQ(earlier, (std::vector{health_status::healthy, health_status::degraded, health_status::critical}));
}

TEST_F(MessagePlanTest, ReceiversSelectByMonitorNameOrTag) {
  receivers = {{"by-name"}, {"by-tag"}, {"cron"}};
  receivers[0].monitors = {"web*"};
  receivers[1].tags = {"d?"};
  receivers[2].schedules = {"*"};
  lead();
  monitor("orders", [](monitor_definition& x) { x.options["tags"] = "prod, db"; });
  set_in_turn({"web1", "orders", "cache"}, health_status::unhealthy);
  advance(1min);
  EXPECT_EQ(contents(), (texts{"by-name service web1: web1", "by-tag service orders: orders"}));
  monitor("orders");
  set("orders", health_status::healthy);
  advance(1min);
  EXPECT_EQ(contents(), texts{"by-tag service orders: -orders"}) << "although the tag was removed";
}

TEST_F(MessagePlanTest, ChangesMergeWhileAReceiverIsUnreachable) {
  answer_messages = false;
  lead();
  for (const auto* name : {"a", "b", "c", "d", "e", "f"}) {
    set(name, health_status::unhealthy);
    advance(1min);
  }
  EXPECT_EQ(contents().size(), notification_backlog);
  book->task_ended(tasks.at(0).spec->id, true, {}, now);
  advance(1s);
  EXPECT_EQ(contents(), texts{"mail cluster: d e f"});
  set("g", health_status::unhealthy);
  advance(backlog_interval);
  EXPECT_EQ(contents(), texts{"mail service g: g"});
}

TEST_F(MessagePlanTest, AlertsBeyondAReceiversLimitFollowInTheNextNotification) {
  receivers[0].most_alerts = 2;
  lead();
  for (const auto* name : {"a", "b", "c"})
    set(name, health_status::unhealthy);
  advance(1min);
  EXPECT_EQ(contents(), (texts{"mail cluster: a b", "mail service c: c"}));
}

TEST_F(MessagePlanTest, ResolutionsAreNeverAmongTheAlertsThatAreOnlyCounted) {
  receivers[0].tracks_groups = true;
  receivers[0].most_listed = 3;
  lead();
  set_in_turn({"a", "b", "c", "d", "e", "f", "g"}, health_status::unhealthy);
  advance(10min);
  EXPECT_EQ(contents(), texts{"mail cluster: a b c d e f g"});
  set_in_turn({"a", "b", "c"}, health_status::healthy);
  set_in_turn({"h", "i"}, health_status::unhealthy);
  advance(10min);
  EXPECT_EQ(contents(), (texts{"mail cluster: h i d e f g", "mail cluster: -a -b d", "mail cluster: -c d e"}));
  set_in_turn({"d", "e", "f", "g", "h", "i"}, health_status::healthy);
  advance(10min);
  EXPECT_EQ(contents(), (texts{"mail cluster: -d -e -f", "mail cluster: -g -h -i"}));
}

TEST_F(MessagePlanTest, NorIsTheEndOfAnEarlierSeverity) {
  receivers[0].tracks_groups = true;
  receivers[0].most_listed = 2;
  lead();
  for (const auto status : {health_status::degraded, health_status::critical}) {
    told.clear();
    for (const auto* path : {"/a", "/b", "/c"})
      set_metric(path, "used", 90, status);
    advance(10min);
  }
  size_t ended = 0;
  for (const auto& x : told) {
    EXPECT_LE(x.alerts.size(), 2U);
    ended += x.earlier_severity.size();
  }
  EXPECT_EQ(ended, 3U);
}

TEST_F(MessagePlanTest, TheEndOfASilenceDoesNotRepeatWhatWasDelivered) {
  lead();
  set_metric("/a", "used", 97, health_status::critical);
  advance(10min);
  EXPECT_THAT(contents(), testing::ElementsAre(testing::EndsWith(": /a")));
  silence all;
  all.ends_at = now + std::chrono::minutes{2};
  book->silences().set("upgrade", all);
  set_metric("/b", "used", 97, health_status::critical);
  advance(10min);
  EXPECT_THAT(contents(), testing::ElementsAre(testing::EndsWith(": /b")));
}

} // namespace overwatch::test
