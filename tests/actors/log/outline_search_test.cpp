#include "actors/log/outline_search.hpp"

#include "actors/state/search/outline_table.hpp"
#include "tests/support/memory_store.hpp"

#include <gtest/gtest.h>

#include <random>

namespace overwatch::test {

namespace {

constexpr task_id newest{~0ULL, ~0ULL};

/// More than a search keeps at once.
constexpr size_t many = 150'000;

outline_pattern pattern_named(std::string name) {
  outline_pattern result;
  result.name = std::move(name);
  return result;
}

std::vector<task_id> all_of(outline_search search) {
  std::vector<task_id> result;
  for (;;) {
    if (search.read_on())
      continue;
    auto id = search.newest();
    if (!id)
      return result;
    result.push_back(*id);
    search.pass_newest();
  }
}

} // namespace

TEST(OutlineSearchTest, MoreThanItKeepsComeInOrderAndOnce) {
  memory_store db;
  outline_table table{db, 0, 0};
  std::mt19937_64 random{3};
  std::vector<task_id> expected;
  for (size_t i = 0; i < many; ++i) {
    task_spec x;
    x.id = {random(), random()}; // tells no time: any block may have the newest one
    x.name = "x";
    table.add(x);
    expected.push_back(x.id);
  }
  write_batch batch;
  table.flush(batch, 1, 1);
  db.write(batch, false);
  std::sort(expected.rbegin(), expected.rend());
  EXPECT_EQ(all_of({db, 0, pattern_named("x"), {}, newest, newest}), expected);
  EXPECT_TRUE(all_of({db, 0, pattern_named("y"), {}, newest, newest}).empty());
  expected.erase(expected.begin(), expected.begin() + many / 2);
  EXPECT_EQ(all_of({db, 0, pattern_named("x"), {}, newest, expected.front()}).size(), expected.size() - 1);
}

TEST(OutlineSearchTest, SaysHowFarItIs) {
  memory_store db;
  outline_table table{db, 0, 0};
  std::vector<task_id> added;
  for (int i = 0; i < 20; ++i) {
    task_spec x;
    x.created_at = timestamp{std::chrono::hours{500'000 + i}};
    x.id = first_task_id_at(x.created_at);
    x.name = i == 3 ? "needle" : "hay";
    table.add(x);
    added.push_back(x.id);
  }
  write_batch batch;
  table.flush(batch, 1, 1);
  db.write(batch, false);
  outline_search search{db, 0, pattern_named("needle"), {}, newest, newest};
  auto reached = search.reached();
  while (search.read_on()) {
    EXPECT_LT(search.reached(), reached);
    reached = search.reached();
    EXPECT_LT(added[3], reached) << "it is not passed yet";
  }
  EXPECT_EQ(search.newest(), added[3]);
  search.pass_newest();
  while (search.read_on())
    continue;
  EXPECT_FALSE(search.newest());
}

} // namespace overwatch::test
