#include "tests/actors/health/played_watching.hpp"
#include "tests/actors/health/resource_actors.hpp"

namespace overwatch {

namespace {

caf::behavior news_listener(caf::event_based_actor*, std::vector<monitor_news>* heard) {
  return {[=](const monitor_news& x) { heard->push_back(x); }};
}

} // namespace

class MonitorTest : public watching {
protected:
  void run(const std::string& target, std::vector<resource_state> known = {}, counting_resources counting = {}) {
    record_ = filesystem(target);
    record_.resources = std::move(known);
    auto listener = keep(system_.spawn(news_listener, &heard));
    monitor_options options{"here", [this] { return time(); }};
    auto first = terms(target);
    first.counting = std::move(counting);
    monitored = keep(system_.spawn(monitor, options, std::move(first), caf::actor_cast<monitor_listener>(listener)));
    settle();
  }

  monitor_terms terms(const std::string& target) {
    record_.definition.target = target;
    const auto& kind = probes->at(monitor_kind::filesystem);
    auto made = kind.make(record_.definition, {});
    EXPECT_TRUE(made);
    return {record_, kind.limits, std::shared_ptr<probe>{std::move(*made)}, false};
  }

  const monitor_news& look() {
    if (!thread_)
      thread_ = keep(system_.spawn(played_thread, size_t{0}, look_keeper{}));
    tell(look_permit{caf::actor_cast<looker_actor>(thread_)});
    return heard.back();
  }

  template <class Message>
  void tell(Message x) {
    caf::anon_send(monitored, std::move(x));
    settle();
  }

  std::vector<monitor_news> heard;
  monitor_actor monitored;
  caf::actor thread_;

private:
  monitor_record record_;
};

TEST_F(MonitorTest, TellsAllItsResourcesAfterEachLook) {
  things.by_target["/tmp/*"].findings = {used("/tmp/a", 10), used("/tmp/b", 99)};
  run("/tmp/*");
  const auto& news = look();
  EXPECT_EQ(news.monitor, "fs /tmp/*");
  ASSERT_EQ(news.resources.size(), 2u);
  EXPECT_EQ(news.resources[1].status, health_status::critical);
  EXPECT_TRUE(news.complete);
}

TEST_F(MonitorTest, WhatDoesNotAnswerIsNamedAfterItsTarget) {
  run("/mnt");
  tell(look_missed{"no response for 6 s", true});
  ASSERT_EQ(heard.back().resources.size(), 1u);
  EXPECT_EQ(heard.back().resources[0].resource_id, "/mnt");
  EXPECT_EQ(heard.back().resources[0].status, health_status::unhealthy);
}

TEST_F(MonitorTest, PasswordsAreNoPartOfTheName) {
  run("postgresql://me:secret@db/orders");
  tell(look_missed{"no response for 6 s", true});
  EXPECT_EQ(heard.back().resources.at(0).resource_id, "postgresql://db/orders");
}

TEST_F(MonitorTest, OfAnotherKindItIsAnotherResource) {
  set("/srv", 99);
  run("/srv");
  look();
  auto other = terms("/srv");
  other.record.definition.kind = monitor_kind::system;
  tell(std::move(other));
  EXPECT_EQ(look().resources.at(0).resource_type, "system");
}

TEST_F(MonitorTest, LateAnswerOfWhatItLookedAtBeforeIsIgnored) {
  set("/old", 10);
  set("/new", 20);
  run("/old");
  things.by_target["/old"].hangs = true;
  tell(
    look_permit{caf::actor_cast<looker_actor>(keep(thread_ = system_.spawn(played_thread, size_t{0}, look_keeper{})))});
  tell(terms("/new"));
  caf::anon_send(thread_, caf::flush_atom::value);
  settle();
  EXPECT_TRUE(heard.empty());
  EXPECT_EQ(look().resources.at(0).resource_id, "/new");
}

TEST_F(MonitorTest, GoesOnFromWhatIsKnownElsewhere) {
  set("/srv", 85);
  run("/srv");
  auto known = look().resources;
  heard.clear();
  set("/srv", 75);
  run("/srv", known);
  EXPECT_EQ(look().resources.at(0).status, health_status::degraded) << "72 clears it";
}

TEST_F(MonitorTest, FailureConfirmedElsewhereOverridesItsOwnCount) {
  run("/mnt");
  tell(look_missed{"no response for 6 s", true});
  const auto confirmed = heard.back().resources;
  auto identity = confirmed.at(0);
  identity.problem.clear();
  auto unconfirmed = std::make_shared<checked_resource>(std::move(identity));
  unconfirmed->answer("no response for 6 s", {}, confirmation{3});
  ASSERT_EQ(unconfirmed->state().status, health_status::healthy);
  run("/mnt", confirmed, {{"/mnt", unconfirmed}});
  tell(look_missed{"all threads are busy", false});
  EXPECT_EQ(heard.back().resources.at(0).status, health_status::unhealthy) << "no check has succeeded";
}

TEST_F(MonitorTest, EachResourceHasAnActorForAsLongAsItExists) {
  run("/tmp/*");
  look();
  const auto others = system_.registry().running();
  auto& findings = things.by_target["/tmp/*"].findings;
  findings = {used("/tmp/a", 10), used("/tmp/b", 10), used("/tmp/c", 10)};
  look();
  EXPECT_EQ(system_.registry().running(), others + 3);
  findings.pop_back();
  look();
  EXPECT_EQ(system_.registry().running(), others + 2);
  caf::anon_send_exit(monitored, caf::exit_reason::kill);
  settle();
  EXPECT_EQ(system_.registry().running(), others - 1);
}

TEST_F(MonitorTest, FailedActorOfAResourceGoesOnFromItsLastReport) {
  set("/srv", 85);
  run("/srv");
  look();
  set("/srv", 10);
  heard.clear();
  caf::anon_send(monitored, look_permit{caf::actor_cast<looker_actor>(thread_)});
  ASSERT_TRUE(fail_next_resource_actor(coordinator_));
  settle();
  ASSERT_EQ(heard.size(), 1u);
  EXPECT_EQ(heard[0].resources.at(0).readings.at(0).value, 85) << "that check is lost";
  set("/srv", 75);
  const auto& after = look().resources.at(0);
  EXPECT_EQ(after.readings.at(0).value, 75);
  EXPECT_EQ(after.status, health_status::degraded) << "72 clears it";
}

TEST_F(MonitorTest, EarlyFindingsAreReportedAndRemoveNothing) {
  things.by_target["/tmp/*"].findings = {used("/tmp/a", 10), used("/tmp/b", 10)};
  run("/tmp/*");
  auto again = terms("/tmp/*");
  tell(again);
  look();
  tell(look_result{again.what, {used("/tmp/b", 99)}, {}, true});
  ASSERT_EQ(heard.back().resources.size(), 2u);
  EXPECT_EQ(heard.back().resources[1].status, health_status::critical);
}

TEST_F(MonitorTest, ResourcesAreBounded) {
  for (size_t i = 0; i < max_resources_of_monitor + 1; ++i)
    things.by_target["*"].findings.push_back(used(std::to_string(i), 1));
  run("*");
  EXPECT_EQ(look().resources.size(), max_resources_of_monitor);
}

} // namespace overwatch
