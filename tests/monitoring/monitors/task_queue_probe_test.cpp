#include "tests/monitoring/monitors/looking.hpp"

using namespace overwatch;
using namespace overwatch::test;

TEST(TaskQueueProbeTest, CountsAreThoseOfTheCluster) {
  stats_reply stats;
  stats.counts = {{"a", task_status::queued, priority::normal, 1},
                  {"b", task_status::queued, priority::low, 1},
                  {"b", task_status::running, priority::low, 4},
                  {"b", task_status::completed, priority::low, 9}};
  stats.completed = 9;
  probe_services services;
  services.stats = [&]() -> caf::expected<stats_reply> { return stats; };
  caf::expected<metrics_reply> runnable{
    metrics_reply{{{"overwatch_tasks_runnable", {}, metric_type::gauge, {{{}, 500, {}}}},
                   {oldest_runnable_family, {}, metric_type::gauge, {{{}, 90, {}}, {{}, 5, {}}}}}}};
  services.runnable = [&] { return runnable; };
  auto probe = make(definition_of(monitor_kind::task_queue, ""), services);
  auto found = only(probe->look(usual_limit));
  EXPECT_EQ(number(found, "queue_depth"), 2);
  EXPECT_EQ(number(found, "running_tasks"), 4);
  EXPECT_EQ(number(found, "oldest_waiting_s"), 90);
  EXPECT_EQ(number(found, "failure_percent"), 0);
  stats.completed = 12;
  stats.failed = 1;
  EXPECT_EQ(number(only(probe->look(usual_limit)), "failure_percent"), 25);
  runnable = make_error(ec::timed_out, "too late");
  EXPECT_THAT(only(probe->look(usual_limit)).values,
              testing::Contains(testing::AllOf(testing::Field(&probe_finding::value::metric, "oldest_waiting_s"),
                                               testing::Field(&probe_finding::value::note, "too late"))));
}

TEST(TaskQueueProbeTest, RatesDoNotExtrapolateFromLessThanAMinute) {
  stats_reply stats;
  stats.completed = 1000;
  probe_services services;
  services.stats = [&]() -> caf::expected<stats_reply> { return stats; };
  auto probe = make(definition_of(monitor_kind::task_queue, ""), services);
  auto without_rates = only(probe->look(usual_limit)).values.size();
  auto next_check = [&] {
    for (auto time = now(); now() == time;) { // the clock has to tick between two checks
    }
    return only(probe->look(usual_limit));
  };
  stats.completed += 30;
  stats.failed += 10;
  auto found = next_check();
  EXPECT_EQ(found.values.size(), without_rates + 2);
  EXPECT_EQ(number(found, "failed_per_minute"), 10);
  EXPECT_NEAR(number(found, "completed_per_minute") / number(found, "failed_per_minute"), 3, 1e-6);
  EXPECT_EQ(number(next_check(), "completed_per_minute"), 30); // they are still within the minute
  stats.completed = 5;                                         // a restore
  EXPECT_EQ(next_check().values.size(), without_rates);
}

TEST(TaskQueueProbeTest, SilenceIsNoData) {
  probe_services services;
  services.stats = []() -> caf::expected<stats_reply> { return make_error(ec::unavailable, "no leader"); };
  auto found = only(make(definition_of(monitor_kind::task_queue, ""), services)->look(usual_limit));
  EXPECT_TRUE(found.unreachable);
  EXPECT_THAT(found.problem, testing::HasSubstr("no leader"));
}
