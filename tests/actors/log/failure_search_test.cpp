#include "actors/log/failure_search.hpp"

#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

using namespace std::chrono_literals;

namespace overwatch::test {

class FailureSearchTest : public ::testing::Test, public played_partition {
protected:
  void add(const std::string& task_type, const std::string& message) {
    ++newest_;
    apply({submit(newest_,
                  [&](task_spec& x) {
                    x.task_type = task_type;
                    x.created_at = time;
                  }),
           violate_command{id_of(newest_), violation::exception, message}});
  }

  /// A filter that every task matches and the index does not cover.
  static failures_request without_index(failures_request request = {}) {
    request.filter.priorities = {task_spec{}.importance};
    return request;
  }

  /// Stops as early as it may if `hurried`.
  failure_page search(failures_request request = {}, bool hurried = false) {
    flush();
    request.time = time;
    failure_search subject{db, 0, request};
    for (auto more = true; more && !(hurried && subject.may_stop());)
      more = subject.step();
    return subject.take();
  }

  /// Expects the same groups from the index as from reading the tasks. Returns the number of tasks in them.
  uint64_t expect_exact(const failures_request& request = {}) {
    auto groups_of = [](failure_page page) {
      std::ranges::sort(page.groups, [](const auto& a, const auto& b) { return a.id < b.id; });
      page.examined = 0;
      return encode(page);
    };
    auto indexed = search(request, true);
    EXPECT_TRUE(failure_counter::can_answer(db, 0, request));
    EXPECT_TRUE(indexed.complete);
    EXPECT_TRUE(groups_of(indexed) == groups_of(search(without_index(request))));
    return indexed.examined;
  }

  /// Fails, imports, retries, finishes or deletes a task, flushes, or crashes.
  void change_something(std::mt19937& random) {
    time += 7min;
    auto some = 1 + random() % (newest_ + 1);
    auto message = std::string(1 + random() % 3, 'x') + " 17";
    switch (random() % 8) {
    case 0:
      add(random() % 2 == 0 ? "mail" : "report", message);
      break;
    case 1: {
      import_command imported{test::task(random() % 2 == 0 ? some : ++newest_), {}, nullptr, {}};
      imported.state.status = task_status::failed;
      imported.state.error = {violation::timeout, message};
      imported.state.finished_at = random() % 2 == 0 ? time : timestamp{-1h};
      apply({imported});
      break;
    }
    case 2:
      apply({retry_command{id_of(some), id_of(++newest_), {}, {}}});
      break;
    case 3:
    case 4:
      if (starts(newest_))
        finish(newest_, random() % 2 == 0 ? violation::none : violation::exception);
      break;
    case 5:
      apply({remove_command{id_of(some)}});
      break;
    case 6:
      flush();
      break;
    default:
      crash();
    }
  }

  /// Flushes like a release without the index, then restarts.
  void flush_as_earlier_release() {
    flush_without([](const std::string& key) { return key[2] == 'E' || key[2] == 'F'; });
    crash();
  }

private:
  uint64_t newest_ = 0;
};

TEST(ErrorPatternTest, WhatVariesIsReplacedAndWhatIdentifiesTheErrorStays) {
  const std::vector<std::pair<std::string, std::string>> cases{
    {"SMTP 550 mailbox bob@example.org unavailable.", "SMTP 550 mailbox <*> unavailable."},
    {"421 try again in 300 s", "421 try again in <*> s"},
    {"task 01935000-0000-7000-8000-00000000002a took 1.5s", "task <*> took <*>"},
    {"connect 10.0.0.7:5432: refused at 2026-01-02T03:04:05Z", "connect <*>: refused at <*>"},
    {"HTTP 503 from https://api.example.org/v2/orders/7?a=1", "HTTP 503 from https://api.example.org/<*>=<*>"},
    {"can't open '/srv/a b.png' or /tmp/x", "can't open '<*>' or <*>"},
    {R"(command "backup" ended with exit status 2: no user "ann")",
     R"(command "backup" ended with exit status 2: no user "<*>")"},
    {R"({"error":"declined","order":71})", R"({"error":"declined","order":<*>})"},
    {"\nTypeError: x is undefined\r\n    at main (a.js:1:2)", "TypeError: x is undefined"},
    {"Traceback (most recent call last):\n  File \"a.py\", line 3\nValueError: no width\n", "ValueError: no width"},
    {" \n", ""},
    {std::string(199, 'x') + "\xC3\xA4", std::string(199, 'x')}};
  for (const auto& [message, pattern] : cases)
    EXPECT_EQ(error_pattern(message), pattern);
}

TEST_F(FailureSearchTest, AGroupHasItsCountTrendTimesAndNewestTasksAlsoWhenMerged) {
  add("mail", "mailbox 0 is full");
  time += 30h;
  for (int i = 1; i <= 100; ++i)
    add("mail", "mailbox " + std::to_string(i) + " is full");
  time += 90min;
  auto all = search();
  add("mail", "mailbox 101 is full");
  add_failures(all, search());
  ASSERT_EQ(all.groups.size(), 1U);
  const auto& group = all.groups[0];
  EXPECT_TRUE(all.complete);
  EXPECT_EQ(group.count, 101U + 102U);
  EXPECT_EQ(group.first_seen, beginning);
  EXPECT_EQ(group.newest.size(), failure_limits::listed_tasks);
  EXPECT_EQ(group.newest[0].time, time);
  EXPECT_EQ(group.example_message, "mailbox 101 is full");
  std::vector<uint64_t> trend(failure_limits::trend_hours);
  trend[22] = 200;
  trend[23] = 1;
  EXPECT_EQ(group.trend, trend);
}

TEST_F(FailureSearchTest, ASearchThatStopsEarlyIsIncompleteButShowsEveryType) {
  add("report", "no data");
  for (uint64_t i = 0; i < failure_limits::min_examined + 200; ++i)
    add("mail", "no data");
  auto page = search(without_index(), true);
  EXPECT_FALSE(page.complete);
  EXPECT_GE(page.examined, failure_limits::min_examined);
  EXPECT_EQ(page.groups.size(), 2U);
  EXPECT_EQ(expect_exact(), failure_limits::min_examined + 201) << "the index has no time limit";
}

TEST_F(FailureSearchTest, TheIndexFollowsRetriesImportsDeletionsAndCrashes) {
  apply({setting_command{std::string{format_setting}, std::to_string(retry_format)}});
  std::mt19937 random{1};
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 30; ++i)
      change_something(random);
    expect_exact();
  }
  auto groups = search().groups;
  EXPECT_GT(expect_exact(), 50U);
  EXPECT_TRUE(std::ranges::any_of(groups, [](const auto& group) { return group.retrying > 0; }));
}

TEST_F(FailureSearchTest, TheIndexFiltersByTypeGroupAndCreationTime) {
  for (const auto* task_type : {"mail", "mail", "report", "backup"}) {
    time += 1h;
    add(task_type, "no data");
  }
  failures_request request;
  request.filter.task_types = {"mail", "report", "mail", "unknown"};
  EXPECT_EQ(expect_exact(request), 3U);
  request.group = failure_group_id("mail", violation::exception, "no data");
  EXPECT_EQ(expect_exact(request), 2U);
  request.filter.task_types = {"report"};
  EXPECT_EQ(expect_exact(request), 0U);
  request = {};
  request.filter.created_from = beginning + 2h;
  request.filter.created_to = beginning + 4h;
  EXPECT_EQ(expect_exact(request), 2U);
}

TEST_F(FailureSearchTest, TheIndexIsRebuiltAfterAnEarlierReleaseWhileTasksChange) {
  apply({setting_command{std::string{format_setting}, std::to_string(retry_format)}});
  add("mail", "deleted by the earlier release");
  flush();
  apply({remove_command{id_of(1)}});
  for (int i = 0; i < 1100; ++i)
    add(i % 2 == 0 ? "mail" : "report", "no data");
  flush_as_earlier_release();
  EXPECT_EQ(search().examined, 1100U);
  EXPECT_FALSE(has_failure_index(db, 0));
  std::mt19937 random{1};
  int pages = 0;
  for (; state->local_tasks().extend_indexes(); ++pages) {
    for (int i = 0; i < 40; ++i)
      change_something(random);
    apply({remove_command{id_of(1101 - static_cast<uint64_t>(pages))}});
    state->local_tasks().extend_indexes();
    flush();
  }
  EXPECT_GE(pages, 2);
  EXPECT_GT(expect_exact(), 1000U);
}

TEST_F(FailureSearchTest, ATaskThatIsDeletedDuringTheSearchIsNotTheExample) {
  add("mail", "no data");
  add("mail", "no data");
  add("report", "no data");
  flush();
  failure_search subject{db, 0, {}};
  ASSERT_TRUE(subject.step());
  apply({remove_command{id_of(2)}, remove_command{id_of(3)}});
  flush();
  while (subject.step()) {
  }
  auto page = subject.take();
  ASSERT_EQ(page.groups.size(), 1U);
  EXPECT_EQ(page.groups[0].count, 1U);
  EXPECT_EQ(page.groups[0].example_name, "task 1");
  EXPECT_TRUE(page.complete);
}

TEST_F(FailureSearchTest, TheNumberOfGroupsIsBoundedAndTheIndexKeepsTheLargest) {
  for (int i = 0; i < 3; ++i)
    add("mail", "no data");
  for (size_t i = 0; i <= 2 * failure_limits::groups; ++i)
    add("mail", std::string(1 + i / 100, 'a') + ' ' + std::string(1 + i % 100, 'b'));
  auto scanned = search(without_index());
  EXPECT_FALSE(scanned.complete);
  EXPECT_EQ(scanned.groups.size(), failure_limits::groups);
  auto page = search();
  EXPECT_FALSE(page.complete);
  EXPECT_EQ(page.groups.size(), failure_limits::groups);
  EXPECT_TRUE(std::ranges::any_of(page.groups, [](const auto& group) { return group.count == 3; }));
}

} // namespace overwatch::test
