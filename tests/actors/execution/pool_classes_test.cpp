#include "actors/execution/leader_view.hpp"
#include "actors/execution/lease_table.hpp"
#include "actors/execution/running_attempt.hpp"
#include "actors/execution/unsettled_outcomes.hpp"
#include "actors/execution/waiting_attempts.hpp"

#include <gtest/gtest.h>

/// The plain classes that a pool consists of.
namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class PoolClassTest : public ::testing::Test {
protected:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr time_point start{1h};
  static constexpr timestamp wall{500'000h};

  /// With a timeout of 10 s. An attempt with a concurrency key needs a lease.
  static assignment assigned(uint64_t n, const std::string& concurrency_key = {}) {
    auto spec = std::make_shared<task_spec>();
    spec->id = {n, n};
    spec->timeout = 10s;
    spec->concurrency.key = concurrency_key;
    return {{spec, nullptr}, {1, 1}, wall, {}};
  }
};

class RunningAttemptTest : public PoolClassTest {
protected:
  running_attempt subject{assigned(1), 7, std::make_shared<attempt_report>(), start, wall};
};

class LeaseTableTest : public PoolClassTest {
protected:
  lease_table::grant_effect grant(const assignment& what, time_point requested, time_point now) {
    return subject.grant({0, lease_table::stamp(requested), 4s, {{what.task.spec->id, what.fence}}}, now);
  }

  lease_table subject;
};

class UnsettledOutcomesTest : public PoolClassTest {
protected:
  unsettled_outcomes::entry& add(uint64_t n, partition_id partition, time_point now) {
    attempt_outcome x;
    x.id = {n, n};
    x.partition = partition;
    return subject.add(std::move(x), now, n);
  }

  std::vector<uint64_t> sent() {
    std::vector<uint64_t> result;
    for (const auto& [partition, batch] : subject.take_queued())
      for (const auto& x : batch.ended.outcomes)
        result.push_back(x.id.low);
    return result;
  }

  unsettled_outcomes subject;
};

class LeaderViewTest : public PoolClassTest {
protected:
  leader_view subject;
};

using WaitingAttemptsTest = PoolClassTest;

} // namespace

TEST_F(RunningAttemptTest, TheEarlierOfTimeoutAndDeadlineOverrulesALateSuccess) {
  EXPECT_EQ(subject.set_deadline(wall + 20s, start, wall), start + 10s);
  EXPECT_EQ(subject.outcome_of(outcome::completed(), start + 9s, false).kind, violation::none);
  EXPECT_EQ(subject.outcome_of(outcome::completed(), start + 10s, false).message, "timed out after 10000 ms");
  EXPECT_EQ(subject.set_deadline(wall + 5s, start + 1s, wall + 1s), start + 5s);
  const auto late = subject.outcome_of(outcome::completed("1"), start + 5s, false);
  EXPECT_EQ(late.kind, violation::timeout);
  EXPECT_FALSE(late.retryable);
  EXPECT_FALSE(late.result);
}

TEST_F(RunningAttemptTest, OnlyTheFirstStopCountsAndAShutdownRequeues) {
  EXPECT_TRUE(subject.request_stop(cancellation::cause::shutdown, start + 30s));
  EXPECT_FALSE(subject.request_stop(cancellation::cause::cancelled, start + 40s));
  EXPECT_EQ(subject.due_at(), start + 30s);
  EXPECT_TRUE(subject.outcome_of(outcome::failed("stopped"), start, false).requeue);
}

TEST_F(RunningAttemptTest, ALostAttemptIsRequeuedOnlyWithoutItsLease) {
  outcome lost;
  lost.kind = violation::lost;
  EXPECT_TRUE(subject.outcome_of(lost, start, true).requeue);
  EXPECT_FALSE(subject.outcome_of(lost, start, false).requeue);
}

TEST_F(RunningAttemptTest, ProgressIsTakenOnceAndANoteReplacesDroppedLines) {
  subject.report()->progress(40, "copying");
  for (size_t i = 0; i < attempt_report::max_lines + 3; ++i)
    subject.report()->log(log_level::info, "line", {});
  const auto lines = subject.take_progress(now).value().lines;
  ASSERT_EQ(lines.size(), attempt_report::max_lines + 1);
  EXPECT_EQ(lines[0].message.substr(0, 7), "3 lines");
  EXPECT_FALSE(subject.take_progress(now));
  EXPECT_EQ(subject.outcome_of(outcome::completed(), start, false).progress, "copying");
}

TEST_F(LeaseTableTest, ALeaseCountsFromItsRequestAndNeverShrinks) {
  const auto what = assigned(1, "key");
  EXPECT_TRUE(grant(what, start, start).extended.empty());
  subject.request(attempt_of(what), start, 4s, false);
  EXPECT_EQ(subject.valid_until(what, false), time_point::min());
  EXPECT_EQ(grant(what, start + 1s, start + 3s).extended.size(), 1U);
  EXPECT_TRUE(grant(what, start, start + 3s).extended.empty());
  EXPECT_EQ(subject.use(what), start + 5s);
  time_point next;
  auto wake_at = [&](time_point x) { next = x; };
  EXPECT_TRUE(subject.expire(start + 4s, wake_at).empty());
  EXPECT_EQ(next, start + 5s);
  EXPECT_EQ(subject.expire(start + 5s, wake_at), std::set<attempt_name>{attempt_of(what)});
  EXPECT_EQ(subject.valid_until(what, false), time_point::min());
}

TEST_F(LeaseTableTest, AStartPermissionDoublesAfterALateGrantAndIsUsedUp) {
  const auto what = assigned(1);
  EXPECT_EQ(subject.valid_until(what, false), time_point::max());
  subject.request(attempt_of(what), start, 4s, true);
  EXPECT_TRUE(grant(what, start, start + 200ms).too_late);
  subject.request(attempt_of(what), start + 1s, 4s, true);
  EXPECT_FALSE(grant(what, start + 1s, start + 1200ms).too_late);
  EXPECT_EQ(subject.valid_until(what, true), start + 1400ms);
  EXPECT_FALSE(subject.use(what));
  EXPECT_EQ(subject.valid_until(what, true), time_point::min());
}

TEST_F(UnsettledOutcomesTest, AnOutcomeIsSentAgainUntilItIsSettled) {
  EXPECT_FALSE(subject.set_timer(start));
  add(1, 0, start);
  add(2, 1, start + 1s);
  EXPECT_EQ(sent(), (std::vector<uint64_t>{1, 2}));
  EXPECT_TRUE(subject.set_timer(start + 5s));
  EXPECT_FALSE(subject.set_timer(start + 6s));
  subject.queue_overdue(start + 5s, 5s);
  EXPECT_EQ(sent(), std::vector<uint64_t>{1});
  subject.queue_all(1);
  EXPECT_EQ(sent(), std::vector<uint64_t>{2});
  const auto by_worker = subject.settle({{{2, 2}, {}}, {{1, 1}, {9, 9}}});
  EXPECT_EQ(by_worker.size(), 1U);
  EXPECT_EQ(by_worker.count(2), 1U);
  subject.queue_all(1);
  EXPECT_TRUE(sent().empty());
}

TEST_F(UnsettledOutcomesTest, AnOutcomeWaitsForItsOutput) {
  add(1, 0, start).waits_for_output = true;
  EXPECT_TRUE(sent().empty());
  subject.output_stored({{1, 1}, {}}, start);
  EXPECT_EQ(sent(), std::vector<uint64_t>{1});
}

TEST_F(LeaderViewTest, OffersNameTheNewestAcceptedMessage) {
  EXPECT_TRUE(subject.accept({2, 1}));
  EXPECT_FALSE(subject.accept({2, 1}));
  EXPECT_FALSE(subject.accept({1, 9}));
  EXPECT_EQ(std::get<pool_offer>(subject.offer({}, {}, {}, start)).heard.epoch, 2U);
  EXPECT_EQ(subject.repeat_at(), start);
  subject.stop_offering();
  EXPECT_FALSE(subject.repeat_at());
}

TEST_F(LeaderViewTest, AnOfferCarriesItsRestrictions) {
  const worker_capacity capacity{{}, 512};
  EXPECT_TRUE(std::get<worker_offer>(subject.offer({}, {}, capacity, start)).offer.offer.live);
  EXPECT_TRUE(std::get<subsystem_offer>(subject.offer({}, {"a"}, {}, start)).offer.live);
  EXPECT_TRUE(std::get<pool_offer>(subject.offer({}, {}, {}, start)).live);
}

TEST_F(LeaderViewTest, TheOfferHasTheConcurrency) {
  const worker_capacity capacity{{}, {}, 4};
  EXPECT_EQ(std::get<bounded_offer>(subject.offer({}, {}, capacity, start)).concurrency, 4U);
}

TEST_F(LeaderViewTest, RenewalIsDueAfterAQuarterOfALeaseOrWithANewLeader) {
  subject.set_lease(2s);
  subject.renewed(true, start, 1s);
  EXPECT_EQ(subject.renew_at(), start + 500ms);
  subject.take_new_leader(start + 200ms);
  EXPECT_EQ(subject.renew_at(), start + 200ms);
  subject.renewed(false, start + 200ms, 1s);
  EXPECT_FALSE(subject.renew_at());
}

TEST_F(WaitingAttemptsTest, AttemptsBehindOlderOnesAreKeptApart) {
  waiting_attempts subject;
  auto all = [](const assignment&) { return true; };
  subject.put_behind(assigned(1));
  subject.put_behind(assigned(2));
  EXPECT_TRUE(subject.take(all).empty());
  EXPECT_TRUE(subject.take_behind({1, 1}));
  subject.push(assigned(3));
  EXPECT_EQ(subject.take_with_behind(all).at(1).task.spec->id.low, 2U);
  EXPECT_EQ(subject.behind(), 0U);
}

} // namespace overwatch::test
