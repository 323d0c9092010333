#include "actors/health/checks/resource_book.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

class ResourceBookTest : public ::testing::Test {
protected:
  static resource_state state(const std::string& id, const std::string& node,
                              health_status status = health_status::healthy) {
    resource_state x;
    x.resource_type = "service";
    x.resource_id = id;
    x.node = node;
    x.status = status;
    return x;
  }
  std::vector<resource_book::key> lost() {
    return book.lost(now, [this](const resource_state& x) { return x.node == away; });
  }

  timestamp now{1'700'000'000s};
  std::string away;
  resource_book book;
};

TEST_F(ResourceBookTest, WhoHasDataIsBelieved) {
  EXPECT_TRUE(book.take(state("web", "n1")));
  EXPECT_FALSE(book.take(state("web", "n2", health_status::no_data)));
  EXPECT_TRUE(book.take(state("web", "n2")));
  EXPECT_TRUE(book.take(state("web", "n2", health_status::no_data)));
}

TEST_F(ResourceBookTest, WhoLookedLastIsBelieved) {
  auto newer = state("web", "n2");
  newer.checked_at = now;
  auto older = state("web", "n1", health_status::critical);
  older.checked_at = now - 1s;
  EXPECT_TRUE(book.take(newer));
  EXPECT_FALSE(book.take(older));
  EXPECT_EQ(book.find("service", "web")->state.node, "n2");
}

TEST_F(ResourceBookTest, WhatNobodySpeaksOfIsGoneAfterAWhile) {
  book.take(state("web", "n1"));
  book.take(state("db", "n1"));
  watch_report all;
  all.node = "n1";
  all.resources = {state("db", "n1")};
  book.miss_others(all, now);
  now += 59s;
  EXPECT_TRUE(lost().empty());
  now += 1s;
  EXPECT_EQ(lost(), (std::vector<resource_book::key>{{"service", "web"}}));
  book.take(state("web", "n2"));
  EXPECT_TRUE(lost().empty()) << "another node looks at it";
}

TEST_F(ResourceBookTest, KnowsWhatWasCollectedBefore) {
  auto x = state("web", "n1");
  x.readings.resize(1);
  x.readings[0].metric = "latency_ms";
  x.readings[0].value = 7;
  book.take(x);
  x.readings[0].value.reset();
  book.take(x);
  const auto& had_value = book.find("service", "web")->had_value;
  EXPECT_EQ(had_value, std::set<std::string>{"latency_ms"});
  x.readings.clear();
  x.problem = "connection refused";
  book.take(x);
  EXPECT_EQ(had_value.size(), 1u);
  x.problem.clear();
  book.take(x);
  EXPECT_TRUE(had_value.empty()) << "it has no such metric any more";
}

TEST_F(ResourceBookTest, NothingIsGoneWhileItsNodeIsAway) {
  book.expect(state("web", "n1"), now);
  away = "n1";
  now += 1h;
  EXPECT_TRUE(lost().empty());
  away.clear();
  now += 59s;
  EXPECT_TRUE(lost().empty()) << "it has to look first";
  now += 1s;
  EXPECT_EQ(lost().size(), 1u);
}

} // namespace overwatch
