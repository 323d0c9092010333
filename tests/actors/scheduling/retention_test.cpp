#include "tests/actors/scheduling/control_node.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/documents/schedule_runs.hpp"

#include <caf/event_based_actor.hpp>

using namespace std::chrono_literals;

namespace overwatch::test {

class RetentionTest : public control_node {
public:
  // Rows in the store of what is kept until a time.
  size_t rows(keys::expiring_kind kind) {
    ask<uint64_t>(links.replica, flush_request{});
    size_t count = 0;
    auto prefix = keys::expiring(0, kind);
    for (auto i = db->scan(key_space::state, prefix, keys::after_prefix(prefix)); i->valid(); i->next())
      ++count;
    return count;
  }

  bool exists(const task_id& id) {
    failure fault;
    ask<task_record>(gateway_handle, get_request{id}, &fault);
    return fault.code != ec::not_found;
  }

  void run_to_the_end(const pool_actor& pool) {
    for (auto running = take_assigned(pool); !running.empty(); running = take_assigned(pool))
      for (const auto& x : running) {
        attempt_outcome outcome;
        outcome.id = x.task.spec->id;
        outcome.fence = x.fence;
        outcome.result = std::make_shared<const std::string>("1");
        finish(outcome);
      }
  }
};

TEST_F(RetentionTest, FinishedTasksGoWhenTheirTimeIsOver) {
  retaining.keep = 1h;
  start();
  auto pool = offer("noop", 10);
  auto id = submit("short").id;
  run_to_the_end(pool);
  advance(59min);
  EXPECT_EQ(status_of(id), task_status::completed);
  advance(2min);
  failure fault;
  ask<task_record>(gateway_handle, get_request{id}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
}

TEST_F(RetentionTest, FailedTasksCanStayLonger) {
  retaining.keep = 1h;
  retaining.keep_failed = 3h;
  start();
  auto pool = offer("noop", 10);
  auto failed = submit("bad").id;
  finish(take_assigned(pool).at(0), violation::exception, "broken");
  auto completed = submit("good").id;
  run_to_the_end(pool);
  advance(179min);
  EXPECT_FALSE(exists(completed));
  EXPECT_TRUE(exists(failed));
  advance(2min);
  EXPECT_FALSE(exists(failed));
}

TEST_F(RetentionTest, ByDefaultFailedTasksStayForAWeek) {
  retaining.interval = retaining.idle_interval = 6h;
  start();
  auto pool = offer("noop", 10);
  auto failed = submit("bad").id;
  finish(take_assigned(pool).at(0), violation::exception, "broken");
  auto completed = submit("good").id;
  run_to_the_end(pool);
  advance(6 * 24h);
  EXPECT_FALSE(exists(completed));
  EXPECT_TRUE(exists(failed));
  advance(2 * 24h);
  EXPECT_FALSE(exists(failed));
}

TEST_F(RetentionTest, ALongerRetentionDoesNotShortenThatOfFailedTasks) {
  retaining.keep = 48h;
  retaining.interval = retaining.idle_interval = 6h;
  start();
  auto pool = offer("noop", 10);
  auto failed = submit("bad").id;
  finish(take_assigned(pool).at(0), violation::exception, "broken");
  advance(6 * 24h);
  EXPECT_TRUE(exists(failed));
  advance(2 * 24h);
  EXPECT_FALSE(exists(failed));
}

TEST_F(RetentionTest, NewestRunsOfAScheduleStayAsLongAsItDoes) {
  retaining.keep = 1h;
  start();
  auto pool = offer("noop", 100);
  auto runs = submit_many(kept_schedule_runs + 1, [](task_spec&, size_t) {});
  run_to_the_end(pool);
  schedule_record schedule;
  for (const auto& id : runs)
    schedule.history.push_back({time(), slot_outcome::submitted, false, id, 1, {}});
  propose_request others; // so that it is on the second page
  for (uint32_t i = 0; i < documents_request{}.limit; ++i)
    others.commands.emplace_back(
      put_command{document_kind::schedule, std::to_string(i), encode(schedule_record{}), {}});
  ask<propose_reply>(links.scheduler, others);
  propose(put_command{document_kind::schedule, "nightly", encode(schedule), {}});
  advance(2h);
  EXPECT_FALSE(exists(runs.back()));
  EXPECT_EQ(std::count_if(runs.begin(), runs.end(), [this](const auto& id) { return exists(id); }), 30);
  propose(put_command{document_kind::schedule, "nightly", std::nullopt, {}});
  advance(2min);
  EXPECT_FALSE(exists(runs.front()));
}

TEST_F(RetentionTest, WhatIsKeptUntilATimeIsErasedAfterIt) {
  using keys::expiring_kind;
  start();
  auto pool = offer("noop", 100);
  constexpr size_t count = 5'000; // more than one look takes in
  submit_many(count, [](task_spec& x, size_t n) {
    auto name = std::to_string(n);
    milliseconds kept = n % 10 == 0 ? 1h : 1min;
    x.unique_key = "u" + name;
    x.unique_for = kept;
    x.cache = {"c" + name, kept};
    x.rate = {"r" + name, 1, kept};
  });
  run_to_the_end(pool);
  for (auto kind : {expiring_kind::unique_key, expiring_kind::cached_result, expiring_kind::rate})
    ASSERT_EQ(rows(kind), count);
  advance(50s);
  for (auto kind : {expiring_kind::unique_key, expiring_kind::cached_result, expiring_kind::rate})
    EXPECT_EQ(rows(kind), count) << "not yet";
  for (int i = 0; i < 20; ++i)
    advance(10s);
  for (auto kind : {expiring_kind::unique_key, expiring_kind::cached_result, expiring_kind::rate})
    EXPECT_EQ(rows(kind), count / 10) << "those that are kept for an hour";
  EXPECT_TRUE(submit("the same", [](task_spec& x) { x.unique_key = "u10"; }).existing);
  EXPECT_FALSE(submit("free again", [](task_spec& x) { x.unique_key = "u8"; }).existing);
}

/// The test plays the replica, and the scheduler.
class LooksAtWhatIsOldTest : public deterministic_node {
protected:
  LooksAtWhatIsOldTest() {
    played = system_.spawn([this](caf::event_based_actor*) -> caf::behavior {
      return {[this](const retention_request&) { return terms; },
              [this](const finished_request& x) {
                ++looks;
                looks_from_start += x.from == timestamp{} ? 1 : 0;
                auto page = found;
                if (const auto number = x.after.size() + 1; number < pages)
                  page.next.assign(number, '.');
                return page;
              },
              [](const documents_request&) { return document_page{}; },
              [](const expired_request&) { return expired_page{}; },
              [this](const propose_request& x) {
                proposed += x.commands.size();
                return propose_reply{};
              }};
    });
    tested = system_.spawn(retention, retaining, caf::actor_cast<scheduler_actor>(played));
    spawned_.push_back(played);
    spawned_.push_back(caf::actor_cast<caf::actor>(tested));
    terms.may_remove = true;
  }

  void lead(bool leads) {
    leader_report x;
    x.here = leads;
    caf::send_as(played, tested, x);
    settle();
  }

  unsigned looks_within(std::chrono::seconds time) {
    looks = 0;
    for (; time > 0s; time -= 1s)
      advance(1s);
    return looks;
  }

  retention_actor tested;
  caf::actor played;
  retention_terms terms;
  id_page found;
  size_t pages = 1; // each with the ids of `found`
  unsigned looks = 0;
  unsigned looks_from_start = 0;
  size_t proposed = 0;
};

TEST_F(LooksAtWhatIsOldTest, GoOnUntilNothingOldIsLeft) {
  pages = 3;
  found.ids.push_back({1, 1});
  lead(true);
  EXPECT_EQ(looks_within(10s), 3u);
  EXPECT_EQ(proposed, 3u);
}

TEST_F(LooksAtWhatIsOldTest, PassManyTasksThatAreStillNeededButLessOften) {
  pages = 101; // 200,000 tasks
  lead(true);
  EXPECT_EQ(looks_within(10s), 101u);
  EXPECT_EQ(looks_within(40s), 0u);
  EXPECT_EQ(looks_within(20s), 101u);
}

TEST_F(LooksAtWhatIsOldTest, DoNotStepOverTheTasksThatTheyHaveJustRemoved) {
  for (uint64_t n = 0; n < 1'000; ++n)
    found.ids.push_back({1, n});
  lead(true);
  EXPECT_EQ(looks_within(120s), 12u);
  EXPECT_EQ(looks_from_start, 2u) << "one a minute finds the tasks that were still needed earlier";
  found.ids.resize(1);
  looks_within(30s);
  looks_from_start = 0;
  EXPECT_EQ(looks_within(30s), 3u);
  EXPECT_EQ(looks_from_start, 3u);
}

TEST_F(LooksAtWhatIsOldTest, BecomeRareWhereThereIsNothing) {
  lead(true);
  EXPECT_LE(looks_within(10min), 12u);
  EXPECT_EQ(looks_within(10min), 10u) << "and so they stay";
}

TEST_F(LooksAtWhatIsOldTest, AreFrequentAgainWhereSomethingWasFound) {
  lead(true);
  looks_within(10min);
  found.ids.push_back({1, 1});
  looks_within(2min);
  EXPECT_EQ(looks_within(100s), 10u);
  EXPECT_GE(proposed, 10u);
}

TEST_F(LooksAtWhatIsOldTest, AreMadeByTheOneThatLeads) {
  lead(false);
  EXPECT_EQ(looks_within(2min), 0u);
  lead(true);
  EXPECT_EQ(looks_within(10s), 1u);
  lead(false);
  lead(true);
  lead(false);
  EXPECT_EQ(looks_within(3min), 0u);
  lead(true);
  lead(true); // said again: something else about the leader has changed
  EXPECT_EQ(looks_within(10s), 1u) << "and no more often for each time that it led";
}

TEST_F(LooksAtWhatIsOldTest, FindNothingToRemoveWhileTimesFollowTheClock) {
  terms.may_remove = false;
  lead(true);
  EXPECT_EQ(looks_within(2min), 0u);
  terms.may_remove = true;
  EXPECT_GE(looks_within(2min), 1u);
}

TEST_F(LooksAtWhatIsOldTest, LeaveFinishedTasksAloneThatAreKeptForEver) {
  terms.keep = 0s;
  lead(true);
  EXPECT_EQ(looks_within(2min), 0u);
}

} // namespace overwatch::test
