#include "actors/health/health_book.hpp"
#include "actors/seams/notification.hpp"
#include "actors/state/documents/alert_document.hpp"
#include "messages/alert.hpp"
#include "messages/codec.hpp"
#include "messages/delivery.hpp"
#include "messages/monitor.hpp"
#include "tests/actors/health/played_health.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::test {

using testing::ElementsAre;
using testing::IsEmpty;

/// The limits of each mute, failing receivers, and what is reported about both.
class DeliveryTest : public played_health {
protected:
  DeliveryTest() { lead(); }

  void change(alert_action action, milliseconds lasting = default_resolve_time) {
    ASSERT_TRUE(book->change_alert({alerts().at(0).id, action, "ann", {}}, now, lasting));
  }

  void fill(health_status status) { set_metric("/var", "used", 90, status); }

  /// `receiver state`, and the kind of mute or the error, for the newest alert of a resource.
  texts states(const std::string& resource) {
    texts result;
    for (const auto& alert : all_alerts())
      if (alert.resource_id == resource && result.empty()) {
        const auto reply = book->deliveries({alert.id}, now);
        for (const auto& x : reply.alerts.at(0).receivers)
          result.push_back(x.receiver + " " + std::string{name_of(x.state)} +
                           (x.muted_by.empty() ? "" : " " + x.muted_by.substr(0, x.muted_by.find(' '))) +
                           (x.error.empty() ? "" : " " + x.error));
      }
    return result;
  }

  /// The receiver `broken` rejects everything. Returns how often it did.
  size_t advance_rejecting(std::chrono::seconds duration, const std::string& broken, std::chrono::seconds step = 1s) {
    answer_messages = false;
    size_t count = 0;
    for (; duration > 0s; duration -= step) {
      report("n1");
      write();
      now += step;
      for (const auto& task : std::exchange(tasks, {})) {
        const auto rejects = written.at(std::stoul(*task.payload)).receiver == broken;
        count += rejects ? 1 : 0;
        book->task_ended(task.spec->id, !rejects, rejects ? "HTTP 404" : "", now);
      }
    }
    return count;
  }

  bool is_failing(size_t receiver) {
    return book->deliveries({}, now).receivers.at(receiver).failing_since.has_value();
  }
};

TEST_F(DeliveryTest, AcknowledgementEndsWithAHigherSeverityAndRestartsTheEscalation) {
  receivers = {{"pager", health_status::critical}, {"boss", health_status::degraded, 30min}};
  lead();
  fill(health_status::degraded);
  advance(1min);
  change(alert_action::acknowledge);
  advance(1h);
  EXPECT_THAT(states("/var"), ElementsAre("pager not_routed", "boss muted acknowledgement"));
  lead();
  fill(health_status::critical);
  advance(29min);
  EXPECT_EQ(alerts().at(0).state, alert_state::open);
  EXPECT_THAT(states("/var"), ElementsAre("pager delivered", "boss waiting"));
  advance(2min);
  EXPECT_THAT(reasons(), ElementsAre("pager: new", "boss: new"));
}

TEST_F(DeliveryTest, ManualResolveEndsWithAWorseMeasurementOrItsTime) {
  fill(health_status::degraded);
  advance(1min);
  change(alert_action::resolve);
  advance(10min);
  fill(health_status::critical);
  advance(1min);
  change(alert_action::resolve, 20min);
  EXPECT_EQ(book->deliveries({all_alerts().at(0).id}, now).alerts.at(0).reopens_at, now + 20min);
  advance(10min);
  lead();
  advance(9min);
  EXPECT_THAT(alerts(), IsEmpty());
  advance(2min);
  EXPECT_THAT(reasons(), ElementsAre("mail: new", "mail: resolved", "mail: new", "mail: resolved", "mail: new"));
}

TEST_F(DeliveryTest, ManualResolveOfMissingDataCoversNoFailure) {
  set("web", health_status::no_data);
  advance(1s);
  change(alert_action::resolve);
  set("web", health_status::unhealthy);
  advance(1s);
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(DeliveryTest, DependencyMutesOnlyWhereItsOutageArrives) {
  receivers = {{"mail"}, {"team"}};
  receivers[1].monitors = {"web"};
  lead();
  monitor("web", [](monitor_definition& x) { x.depends_on = {"host"}; });
  set("host", health_status::unhealthy);
  set("web", health_status::unhealthy);
  advance(1min);
  EXPECT_THAT(states("web"), ElementsAre("mail muted alert", "team delivered"));
  EXPECT_EQ(alerts().at(0).held_by, "");
}

TEST_F(DeliveryTest, AlertsThatMuteEachOtherAreNotBothMuted) {
  monitor("a", [](monitor_definition& x) { x.depends_on = {"b"}; });
  monitor("b", [](monitor_definition& x) { x.depends_on = {"a"}; });
  set("a", health_status::unhealthy);
  set("b", health_status::unhealthy);
  advance(1min);
  EXPECT_THAT(reasons(), ElementsAre("mail: new"));
}

TEST_F(DeliveryTest, CriticalThresholdIsNoOutage) {
  monitor("web", [](monitor_definition& x) { x.depends_on = {"shop"}; });
  set_metric("shop", "certificate_days", 5, health_status::critical, "service");
  set("web", health_status::unhealthy);
  advance(1min);
  EXPECT_THAT(states("web"), ElementsAre("mail delivered"));
  EXPECT_EQ(book->take_uptime(now).at(0).value, 100);
  set_metric("shop", "plugin_status", 2, health_status::critical, "service");
  advance(10s);
  EXPECT_EQ(book->take_uptime(now).at(0).value, 0);
}

TEST_F(DeliveryTest, DeadNodeIsSentToTheReceiversOfItsMonitors) {
  receivers = {{"dba"}, {"others"}};
  receivers[0].monitors = {"db"};
  receivers[1].monitors = {"web"};
  nodes["n2"] = 0;
  monitor("db", [](monitor_definition& x) { x.node = "n2"; });
  monitor("web");
  down.insert("n2");
  lead();
  advance(2min);
  EXPECT_THAT(states("n2"), ElementsAre("dba delivered", "others not_routed"));
}

TEST_F(DeliveryTest, RejectingReceiverIsRetriedAndReportedThroughTheOthers) {
  receivers = {{"chat"}, {"team"}};
  receivers[1].tags = {"other"};
  lead();
  set("web", health_status::unhealthy);
  EXPECT_LT(advance_rejecting(1h, "chat"), 20U);
  lead();
  EXPECT_TRUE(is_failing(0));
  EXPECT_THAT(states("web"), ElementsAre("chat retrying HTTP 404", "team not_routed"));
  EXPECT_THAT(states("chat"), ElementsAre("chat not_routed", "team delivered"));
  advance_rejecting(6min, "");
  EXPECT_FALSE(is_failing(0));
  EXPECT_THAT(states("web"), ElementsAre("chat delivered", "team not_routed"));
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(DeliveryTest, NotificationThatNeverRunsIsAFailingReceiver) {
  answer_messages = false;
  set("web", health_status::unhealthy);
  advance(1min);
  EXPECT_THAT(states("web"), ElementsAre("mail sending"));
  book->attempt_failed(tasks.at(0).spec->id, "timeout", now);
  EXPECT_THAT(states("web"), ElementsAre("mail retrying timeout"));
  EXPECT_FALSE(is_failing(0));
  advance(failing_receiver_delay);
  EXPECT_TRUE(is_failing(0));
  receivers.clear();
  lead();
  advance(1s);
  EXPECT_EQ(alerts().size(), 1U) << "a receiver that was removed has no alert";
}

TEST_F(DeliveryTest, RejectedResolutionIsNeverSentAfterTheNextFailure) {
  set("web", health_status::unhealthy);
  advance_rejecting(1min, "");
  set("web", health_status::healthy);
  advance_rejecting(20min, "mail");
  set("web", health_status::unhealthy);
  told.clear();
  advance_rejecting(10min, "");
  ASSERT_EQ(told.size(), 1U);
  ASSERT_EQ(told[0].alerts.size(), 1U);
  EXPECT_EQ(told[0].alerts[0].state, alert_state::open);
}

TEST_F(DeliveryTest, OnlyTheNewestResolutionIsRetriedForMoreThanADay) {
  for (auto status : {health_status::unhealthy, health_status::healthy}) {
    for (const auto* name : {"a", "b", "c"})
      set(name, status);
    advance_rejecting(1min, "mail");
  }
  advance_rejecting(25h, "mail", 5min);
  ASSERT_EQ(told.back().alerts.size(), 1U);
  EXPECT_EQ(told.back().alerts[0].resource_id, "c");
}

TEST_F(DeliveryTest, UpgradeSendsNoOpenAlertAgain) {
  fill(health_status::degraded);
  advance(1s);
  alert_document document;
  auto& stored = documents.begin()->second;
  ASSERT_TRUE(decode(stored, document));
  document.memory.clear(); // the layout of 0.3.0, which did not notify of the lower severity
  encoder{document.memory}(std::string{"node n1"}, milliseconds{10'000},
                           std::vector{alert_word{"mail", health_status::critical, false, false, now}}, texts{},
                           uint64_t{1}, flap_memory{}, texts{}, false, false, timestamp{}, texts{}, false, texts{},
                           task_id{});
  stored = encode(document);
  lead();
  advance(10min);
  EXPECT_THAT(states("/var"), ElementsAre("mail delivered"));
  fill(health_status::healthy);
  advance(1min);
  EXPECT_THAT(reasons(), ElementsAre("mail: resolved"));
}

} // namespace overwatch::test
