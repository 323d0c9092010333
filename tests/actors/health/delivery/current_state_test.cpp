#include "actors/health/alerts/alert_text.hpp"
#include "tests/actors/health/played_health.hpp"

#include <gmock/gmock.h>

#include <string>
#include <utility>

namespace overwatch::test {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;

/// Notifications describe the present: the latest cause, a further missed run, and a receiver that works again.
class CurrentStateTest : public played_health {
protected:
  CurrentStateTest() { lead(); }

  void add_heartbeat(milliseconds interval, const std::map<std::string, std::string>& options = {}) {
    monitor("job", [&](monitor_definition& x) {
      x.kind = monitor_kind::heartbeat;
      x.interval = interval;
      x.options = options;
    });
    ping({});
  }

  void ping(const std::string& metric) {
    push_all({{"heartbeat", "job", metric, std::nullopt, {}, std::nullopt, std::nullopt}});
    write();
  }

  /// Resolves the only open alert for a day, and returns when that ends.
  timestamp resolve() {
    const auto id = alerts().at(0).id;
    EXPECT_TRUE(book->change_alert({id, alert_action::resolve, "ann", {}}, now));
    write();
    return book->deliveries({id}, now).alerts.at(0).reopens_at.value();
  }
};

TEST_F(CurrentStateTest, ReminderHasTheLatestCauseTheDescriptionAndTheTags) {
  receivers[0].repeat = 5min;
  lead();
  monitor("web", [](monitor_definition& x) {
    x.description = "See https://wiki.example.org/web";
    x.options["tags"] = "shop, eu";
  });
  set("web", health_status::unhealthy).problem = "HTTP 502";
  set_metric("/var", "used", 96, health_status::critical);
  advance(1min);
  const auto stored = documents;
  set("web", health_status::unhealthy).problem = "HTTP 401";
  set_metric("/var", "used", 99, health_status::critical);
  advance(1min);
  EXPECT_EQ(documents, stored) << "a new text alone causes no write";
  advance(5min);
  ASSERT_EQ(told.size(), 2U);
  ASSERT_EQ(told[1].alerts.size(), 2U);
  for (const auto& x : told[1].alerts) {
    const auto is_web = x.monitor == "web";
    EXPECT_THAT(x.message, HasSubstr(is_web ? "HTTP 401" : "used = 99 %"));
    EXPECT_EQ(told[1].contexts.at(x.id).tags, (is_web ? texts{"shop", "eu"} : texts{}));
    EXPECT_EQ(book->deliveries({x.id}, now).alerts.at(0).description, is_web ? "See https://wiki.example.org/web" : "");
  }
}

TEST_F(CurrentStateTest, LossOfDataKeepsTheLastKnownProblem) {
  set("web", health_status::no_data).problem = "no resolver";
  advance(2s);
  set("web", health_status::no_data).problem = "no route";
  advance(2s);
  EXPECT_THAT(alerts().at(0).message, EndsWith("no route"));
  set("web", health_status::unhealthy);
  advance(2s);
  for (const auto* problem : {"no resolver", "no route"}) {
    set("web", health_status::no_data).problem = problem;
    advance(2s);
  }
  const auto alert = alerts().at(0);
  EXPECT_THAT(alert.message, EndsWith("connection refused"));
  EXPECT_NE(data_loss_of(alert), nullptr);
}

TEST_F(CurrentStateTest, FurtherMissedReportEndsAManualResolve) {
  const auto reported = now;
  add_heartbeat(10min, {{"grace", "1m"}});
  advance(25min);
  EXPECT_EQ(resolve(), reported + 31min);
  lead();
  advance(5min);
  EXPECT_THAT(alerts(), IsEmpty());
  advance(2min);
  ASSERT_EQ(alerts().size(), 1U);
  resolve();
  ping({});
  advance(10min);
  EXPECT_THAT(alerts(), IsEmpty()) << "a report ends the series";
}

TEST_F(CurrentStateTest, MissedCronRunEndsTheManualResolveOfAFailedOne) {
  add_heartbeat(24h, {{"cron", "0 * * * *"}, {"grace", "10m"}});
  const timestamp next_run = std::chrono::ceil<std::chrono::hours>(now);
  ping(std::string{ping_fail});
  EXPECT_EQ(resolve(), next_run + 10min);
  advance(std::chrono::duration_cast<std::chrono::seconds>(next_run - now) + 65min);
  EXPECT_THAT(alerts().at(0).message, HasSubstr("missed report"));
  EXPECT_EQ(resolve(), next_run + 70min) << "the run whose grace time has begun";
}

TEST_F(CurrentStateTest, EndOfAPauseReplacesTheWaitingNotificationsOfThatReceiver) {
  receivers = {{"mail"}, {"slow"}};
  answer_messages = false;
  lead();
  for (const auto* name : {"web", "db", "cache"}) {
    set(name, health_status::unhealthy);
    advance(1min);
  }
  ASSERT_EQ(tasks.size(), 6U);
  EXPECT_THAT(book->end_pause({}, now), IsEmpty()) << "a first attempt that is under way is no pause";
  book->attempt_failed(tasks[0].spec->id, "HTTP 503", now);
  set("db", health_status::healthy);
  advance(1min);
  told.clear();
  EXPECT_THAT(book->end_pause("slow", now), IsEmpty());
  const auto replaced = book->end_pause("mail", now);
  EXPECT_THAT(replaced, ElementsAre(tasks[4].spec->id, tasks[2].spec->id, tasks[0].spec->id));
  for (const auto& id : replaced)
    book->task_ended(id, false, "HTTP 503", now);
  advance(1s);
  ASSERT_EQ(told.size(), 1U);
  EXPECT_EQ(told[0].receiver, "mail");
  ASSERT_EQ(told[0].alerts.size(), 3U);
  for (const auto& x : told[0].alerts)
    EXPECT_EQ(x.state, x.monitor == "db" ? alert_state::resolved : alert_state::open);
  EXPECT_FALSE(book->deliveries({}, now).receivers.at(0).failing_since) << "a replaced notification is no failure";
}

TEST_F(CurrentStateTest, EndOfAPauseEndsTheBackoffAfterRefusals) {
  answer_messages = false;
  set("web", health_status::unhealthy);
  for (int refusals = 0; refusals < 7; advance(1s))
    for (const auto& task : std::exchange(tasks, {}))
      book->task_ended(task.spec->id, false, "HTTP 40" + std::to_string(++refusals), now);
  EXPECT_THAT(alerts().at(0).message, EndsWith("receiver mail: HTTP 407"));
  advance(1min);
  EXPECT_THAT(tasks, IsEmpty());
  book->end_pause({}, now);
  advance(1s);
  EXPECT_EQ(tasks.size(), 1U);
}

} // namespace overwatch::test
