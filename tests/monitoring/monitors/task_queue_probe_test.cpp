#include "runtime/monitoring/monitors/oldest_waiting.hpp"
#include "tests/monitoring/monitors/looking.hpp"

#include <set>

using namespace overwatch;
using namespace overwatch::test;
using std::chrono::seconds;

namespace {

/// Tasks that wait, by the time of their creation.
struct made_up_queue {
  monitors::oldest_waiting::lister lister() {
    return [this](const list_request& x) -> caf::expected<task_page> {
      ++lists;
      unbounded_lists += x.filter.created_from ? 0 : 1;
      EXPECT_EQ(x.filter.statuses, std::vector<task_status>{task_status::queued});
      task_page result;
      auto end = waiting.lower_bound(x.filter.created_to.value());
      time += duration_of_list;
      if (end != waiting.begin() && *std::prev(end) >= x.filter.created_from.value_or(timestamp{})) {
        result.tasks.emplace_back();
        result.tasks.back().spec.created_at = *std::prev(end);
      }
      return result;
    };
  }

  std::set<timestamp> waiting;
  int lists = 0;
  int unbounded_lists = 0;
  milliseconds duration_of_list{0};
  monitors::oldest_waiting::steady_time time;
  monitors::oldest_waiting search{[this] { return time; }};
};

} // namespace

TEST(TaskQueueProbeTest, CountsAreThoseOfTheCluster) {
  made_up_queue queue;
  queue.waiting = {now() - seconds{5}};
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
  services.tasks = queue.lister();
  services.runnable = [&] { return runnable; };
  auto probe = make(definition_of(monitor_kind::task_queue, ""), services);
  auto found = only(probe->look(usual_limit));
  EXPECT_EQ(number(found, "queue_depth"), 2);
  EXPECT_EQ(number(found, "running_tasks"), 4);
  EXPECT_EQ(number(found, "oldest_runnable_s"), 90);
  EXPECT_EQ(number(found, "oldest_waiting_s"), 90) << "an interrupted task may have returned since the last search";
  EXPECT_EQ(number(found, "failure_percent"), 0);
  stats.completed = 12;
  stats.failed = 1;
  EXPECT_EQ(number(only(probe->look(usual_limit)), "failure_percent"), 25);
  runnable = make_error(ec::timed_out, "too late");
  EXPECT_THAT(only(probe->look(usual_limit)).values,
              testing::Contains(testing::AllOf(testing::Field(&probe_finding::value::metric, "oldest_runnable_s"),
                                               testing::Field(&probe_finding::value::note, "too late"))));
}

TEST(TaskQueueProbeTest, ATaskThatALimitHoldsBackIsWaitingButNotRunnable) {
  made_up_queue queue;
  queue.waiting = {now() - seconds{3'600}};
  stats_reply stats;
  stats.counts = {{"a", task_status::queued, priority::normal, 1}};
  probe_services services;
  services.stats = [&]() -> caf::expected<stats_reply> { return stats; };
  services.tasks = queue.lister();
  services.runnable = [] { return caf::expected<metrics_reply>{metrics_reply{}}; };
  const auto found = only(make(definition_of(monitor_kind::task_queue, ""), services)->look(usual_limit));
  EXPECT_GE(number(found, "oldest_waiting_s"), 3'600);
  EXPECT_EQ(number(found, "oldest_runnable_s"), 0);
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

TEST(OldestWaitingTest, AListThatTookTooLongIsNotEmpty) {
  monitors::oldest_waiting search;
  auto found = search.seconds(
    [](const list_request&) -> caf::expected<task_page> {
      task_page result;
      result.cut_short = true;
      return result;
    },
    now());
  ASSERT_FALSE(found);
  EXPECT_EQ(describe(found.error()).code, ec::timed_out);
}

TEST(OldestWaitingTest, IsFoundWithFewListsAndConfirmedWithOne) {
  made_up_queue queue;
  const auto time = now();
  EXPECT_EQ(*queue.search.seconds(queue.lister(), time), 0) << "none waits";
  auto expect = [&](double age) {
    for (const auto most_lists : {40, 1}) {
      queue.lists = 0;
      EXPECT_NEAR(*queue.search.seconds(queue.lister(), time), age, std::max(1.0, age / 20));
      EXPECT_LE(queue.lists, most_lists);
    }
  };
  for (int i = 0; i < 100'000; i += 3)
    queue.waiting.insert(time - seconds{i});
  expect(99'999);
  queue.waiting.erase(queue.waiting.begin(), queue.waiting.lower_bound(time - seconds{600}));
  expect(600);
  queue.waiting = {time - seconds{7'200}, time};
  expect(7'200); // it has returned to the queue
  queue.waiting = {time};
  expect(0);
}

TEST(OldestWaitingTest, BetweenSlowFullSearchesItFollowsTheQueueWithoutReadingOlderTasks) {
  made_up_queue queue;
  queue.duration_of_list = milliseconds{100};
  const auto time = now();
  auto age = [&] { return *queue.search.seconds(queue.lister(), time); };
  queue.waiting = {time - seconds{900}, time - seconds{60}, time - seconds{5}};
  EXPECT_EQ(age(), 900);
  queue.unbounded_lists = 0;
  for (const double next : {60, 5}) {
    queue.waiting.erase(queue.waiting.begin());
    EXPECT_EQ(age(), next);
  }
  EXPECT_EQ(queue.unbounded_lists, 0);
  queue.waiting.insert(time - seconds{7'200}); // it has returned to the queue
  queue.time += monitors::oldest_waiting::longest_pause;
  EXPECT_EQ(age(), 7'200);
}
