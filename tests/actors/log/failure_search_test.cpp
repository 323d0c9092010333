#include "actors/log/failure_search.hpp"

#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

class FailureSearchTest : public ::testing::Test, public played_partition {
protected:
  void add(const std::string& task_type, const std::string& message) {
    ++newest_;
    apply({submit(newest_, [&](task_spec& x) { x.task_type = task_type; }),
           violate_command{id_of(newest_), violation::exception, message}});
  }

  /// Stops as early as it may if `hurried`.
  failure_page search(bool hurried = false) {
    flush();
    failures_request request;
    request.time = time;
    failure_search subject{db, 0, request};
    for (auto more = true; more && !(hurried && subject.may_stop());)
      more = subject.step();
    return subject.take();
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
  auto page = search(true);
  EXPECT_FALSE(page.complete);
  EXPECT_GE(page.examined, failure_limits::min_examined);
  EXPECT_EQ(page.groups.size(), 2U);
}

TEST_F(FailureSearchTest, TheNumberOfGroupsIsBounded) {
  for (size_t i = 0; i <= failure_limits::groups; ++i)
    add("mail", std::string(1 + i / 100, 'a') + ' ' + std::string(1 + i % 100, 'b'));
  auto page = search();
  EXPECT_FALSE(page.complete);
  EXPECT_EQ(page.groups.size(), failure_limits::groups);
}

} // namespace overwatch::test
