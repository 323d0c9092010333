#include "actors/state/search/task_outline.hpp"

#include "actors/state/search/key_marks.hpp"
#include "actors/state/values/task_filter.hpp"

#include <gtest/gtest.h>

#include <random>

namespace overwatch {

namespace {

task_spec task_named(std::string name) {
  task_spec x;
  x.name = std::move(name);
  return x;
}

bool finds(const std::string& text, const std::string& name) {
  task_filter filter;
  filter.text = text;
  return pattern_of(filter).fits(outline_of(task_named(name)));
}

} // namespace

TEST(TaskOutlineTest, NameIsFoundByAnyPartInAnyCase) {
  EXPECT_TRUE(finds("BACK", "Nightly backup"));
  EXPECT_TRUE(finds("y b", "Nightly backup"));
  EXPECT_TRUE(finds("\xC3\xBC", "M\xC3\xBCller"));
  EXPECT_FALSE(finds("backups", "Nightly backup"));
  EXPECT_TRUE(finds(std::string("a\0b", 3), std::string("xa\0bx", 5)));
}

TEST(TaskOutlineTest, OnlyTheNameIsLookedAtForAText) {
  auto spec = task_named("x");
  spec.tags = {"night"};
  task_filter filter;
  filter.text = "night";
  EXPECT_FALSE(pattern_of(filter).fits(outline_of(spec)));
}

TEST(TaskOutlineTest, EachKeyHasItsOwnMark) {
  auto spec = task_named("x\1");
  spec.tags = {"7"};
  EXPECT_FALSE(has_key_marks(outline_of(spec)));
  task_filter by_key;
  by_key.unique_key = "7";
  task_filter by_tenant;
  by_tenant.fairness_key = "7";
  spec.unique_key = "7";
  EXPECT_TRUE(has_key_marks(outline_of(spec)));
  EXPECT_TRUE(pattern_of(by_key).fits(outline_of(spec)));
  EXPECT_FALSE(pattern_of(by_tenant).fits(outline_of(spec)));
  std::swap(spec.unique_key, spec.fairness_key);
  EXPECT_TRUE(has_key_marks(outline_of(spec)));
  EXPECT_FALSE(pattern_of(by_key).fits(outline_of(spec)));
  EXPECT_TRUE(pattern_of(by_tenant).fits(outline_of(spec)));
}

TEST(TaskOutlineTest, NothingToGoByIsAnEmptyPattern) {
  task_filter filter;
  filter.statuses = {task_status::queued};
  filter.assigned_to = {"ann", ""}; // tasks of nobody, too
  EXPECT_TRUE(pattern_of(filter).empty());
}

// A search that passes over a task that the filter allows would be wrong; the other way round it is only slow.
TEST(TaskOutlineTest, WhatAFilterAllowsFits) {
  std::mt19937 random{1};
  auto word = [&] {
    std::string result;
    for (auto i = random() % 4; i > 0; --i)
      result.push_back("aB\1\2\0\xC3"[random() % 6]);
    return result;
  };
  auto words = [&] {
    std::vector<std::string> result;
    for (auto i = random() % 3; i > 0; --i)
      result.push_back(word());
    return result;
  };
  int allowed = 0;
  int passed = 0;
  for (int i = 0; i < 20'000; ++i) {
    auto spec = task_named(word() + word());
    spec.tags = words();
    spec.assigned_to = word();
    spec.context = {{word(), word()}};
    spec.workflow = {0, random() % 2};
    spec.origin.id = word();
    spec.unique_key = word();
    spec.fairness_key = word();
    task_filter filter;
    filter.text = word();
    filter.unique_key = random() % 8 == 0 ? word() : spec.unique_key;
    filter.fairness_key = random() % 8 == 0 ? word() : spec.fairness_key;
    filter.tags = words();
    filter.assigned_to = words();
    if (random() % 2)
      filter.context = {{word(), word()}};
    if (random() % 2)
      filter.workflow = task_id{0, random() % 2};
    if (random() % 2)
      filter.origin_id = word();
    auto fits = pattern_of(filter).fits(outline_of(spec));
    if (matches(filter, spec, task_status::queued)) {
      ++allowed;
      ASSERT_TRUE(fits) << i;
    } else if (!fits) {
      ++passed;
    }
  }
  EXPECT_GT(allowed, 10);
  EXPECT_GT(passed, 10'000);
}

} // namespace overwatch
