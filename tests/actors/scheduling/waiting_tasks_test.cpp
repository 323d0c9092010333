#include "actors/scheduling/waiting_tasks.hpp"

#include "actors/state/values/wait_reason.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// Tasks that wait, without a log: the test says what each entry did.
class WaitingTasksTest : public ::testing::Test {
protected:
  using ids = std::vector<uint64_t>;

  task_change change(change_kind kind, uint64_t n, task_status before = task_status::pending) const {
    auto spec = std::make_shared<task_spec>();
    spec->id = {n, 1};
    spec->task_type = "noop";
    task_change x;
    x.kind = kind;
    x.spec = std::move(spec);
    x.before = before;
    x.state.order = n;
    x.state.queued_at = now;
    return x;
  }

  void follow(const task_change& x) { subject.follow(x, ++index); }

  void queue(uint64_t n) {
    auto x = change(change_kind::queued, n);
    x.state.status = task_status::queued;
    follow(x);
  }

  void park(uint64_t n, const std::string& reason) {
    auto x = change(change_kind::parked, n);
    x.state.waits_for = reason;
    follow(x);
  }

  void free(const std::string& reason) {
    applied_entry x;
    x.freed = {reason};
    subject.follow(x);
  }

  ids let_go() {
    ids result;
    for (const auto& id : subject.let_go(now))
      result.push_back(id.high);
    return result;
  }

  /// The store had none.
  void load_timers() {
    EXPECT_TRUE(subject.wanted_pages().timers);
    subject.add_page(timer_page{{}, true, 0});
  }

  ids due() {
    ids result;
    for (const auto& x : subject.take_due(now))
      result.push_back(x.id.high);
    return result;
  }

  /// The task that would start next; 0: none.
  uint64_t next() {
    if (const auto* all = subject.ready().queues_of("noop"))
      for (const auto& [id, queue] : *all)
        if (queue.next() != nullptr)
          return queue.next()->id.high;
    return 0;
  }

  timestamp now{1'700'000'000s};
  uint64_t index = 0;
  waiting_tasks subject{{}};
};

TEST_F(WaitingTasksTest, QueuedTasksAreReadyUntilTheyStartOrEnd) {
  queue(1);
  queue(2);
  queue(3);
  EXPECT_EQ(next(), 1u);
  follow(change(change_kind::started, 1, task_status::queued));
  EXPECT_EQ(next(), 2u);
  follow(change(change_kind::ended, 2, task_status::queued));
  EXPECT_EQ(next(), 3u);
}

TEST_F(WaitingTasksTest, OnlyTheStateMachineWakesTheTasksOfALimit) {
  auto reason = wait_reason{wait_cause::concurrency, "db"}.text();
  park(1, reason);
  free(reason);
  EXPECT_EQ(let_go(), ids{});
}

TEST_F(WaitingTasksTest, TasksThatAnEarlierFormatHasParkedForALimitAreAllLetGo) {
  role_report stored;
  stored.parked = {wait_reason{wait_cause::exclusive, "can0"}.text()};
  subject.expect(stored);
  ASSERT_EQ(subject.wanted_pages().parked.size(), 1U);
  parked_page page;
  page.reason = stored.parked.front();
  page.tasks = {{1, {1, 1}}, {2, {2, 1}}};
  page.exhausted = true;
  subject.add_page(page);
  EXPECT_EQ(let_go(), (ids{1, 2}));
}

TEST_F(WaitingTasksTest, GateThatOpensLetsAllGo) {
  auto reason = wait_reason{wait_cause::gate, "g"}.text();
  park(1, reason);
  park(2, reason);
  free(reason);
  EXPECT_EQ(let_go(), (ids{1, 2}));
}

TEST_F(WaitingTasksTest, TheNextTokenOfARateIsKnownUntilItComes) {
  auto reason = wait_reason{wait_cause::rate, "mail"}.text();
  applied_entry wait;
  wait.rate_waits = {{reason, now + 10s, {"mail", 2, 20s}}};
  subject.follow(wait);
  let_go();
  EXPECT_EQ(subject.next_token(reason), now + 10s);
  now += 10s;
  let_go();
  EXPECT_FALSE(subject.next_token(reason));
  EXPECT_FALSE(subject.next_time());
}

TEST_F(WaitingTasksTest, TimesComeInTheirOrder) {
  load_timers();
  auto later = change(change_kind::created, 1);
  later.state.due = now + 20s;
  follow(later);
  auto sooner = change(change_kind::created, 2);
  auto spec = *sooner.spec;
  spec.deadline = now + 10s;
  sooner.spec = std::make_shared<task_spec>(spec);
  follow(sooner);
  now += 5s;
  EXPECT_EQ(due(), ids{});
  now += 15s;
  EXPECT_EQ(due(), (ids{2, 1}));
  EXPECT_EQ(due(), ids{}) << "once";
}

TEST_F(WaitingTasksTest, PatchedDeadlineReplacesTheOneBefore) {
  load_timers();
  auto with_deadline = [](task_change x, timestamp time) {
    auto spec = *x.spec;
    spec.deadline = time;
    x.spec = std::make_shared<task_spec>(spec);
    return x;
  };
  auto created = with_deadline(change(change_kind::created, 1), now + 10s);
  follow(created);
  auto patched = with_deadline(change(change_kind::patched, 1), now + 30s);
  patched.old = created.spec;
  patched.old_order = 1;
  follow(patched);
  now += 10s;
  EXPECT_EQ(due(), ids{});
  now += 20s;
  EXPECT_EQ(due(), ids{1});
}

TEST_F(WaitingTasksTest, NewLeaderReadsWhatTheStoreHas) {
  role_report role;
  role.task_types = {"noop"};
  role.parked = {"gate:closed", "gate:open"};
  role.freed = {"gate:open"};
  subject.expect(role);
  auto pages = subject.wanted_pages();
  EXPECT_FALSE(pages.ready.empty());
  ASSERT_EQ(pages.parked.size(), 1u) << "of the others nobody may go";
  EXPECT_EQ(pages.parked[0].reason, "gate:open");
  ASSERT_TRUE(pages.timers);
  pages = subject.wanted_pages();
  EXPECT_TRUE(pages.ready.empty() && pages.parked.empty() && !pages.timers) << "each is asked for once";
  subject.add_page(parked_page{"gate:open", {{1, {5, 1}}}, true, 0});
  EXPECT_EQ(let_go(), ids{5});
  subject.page_failed(timer_request{});
  EXPECT_TRUE(subject.wanted_pages().timers);
}

} // namespace overwatch::test
