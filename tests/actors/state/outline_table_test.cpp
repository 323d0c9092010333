#include "actors/state/search/outline_table.hpp"

#include "actors/state/values/keys.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

#include <set>

using namespace std::chrono_literals;

namespace overwatch::test {

class OutlineTableTest : public ::testing::Test, public played_partition {
protected:
  struct stored {
    size_t blocks = 0;
    size_t outlines = 0;
    std::set<task_id> tasks;
  };

  stored read() const {
    stored result;
    auto record = keys::outline_record(0);
    for (auto i = db.scan(key_space::state, record + '\0', keys::after_prefix(record)); i->valid(); i->next()) {
      ++result.blocks;
      outline_view{i->value()}.each([&](const task_id& id, std::string_view) {
        ++result.outlines;
        result.tasks.insert(id);
      });
    }
    return result;
  }

  void add(uint64_t first, uint64_t last) {
    std::vector<command> commands;
    for (auto n = first; n < last; ++n)
      commands.emplace_back(submit(n, [&](task_spec& x) {
        x.id = task_of(n);
        x.created_at = time;
      }));
    apply(std::move(commands));
  }

  void remove(uint64_t first, uint64_t last) {
    std::vector<command> commands;
    for (auto n = first; n < last; ++n) {
      commands.emplace_back(cancel_command{task_of(n), ""});
      commands.emplace_back(remove_command{task_of(n)});
    }
    apply(std::move(commands));
  }

  task_id task_of(uint64_t n) const { return {first_task_id_at(beginning).high, n}; }
};

TEST_F(OutlineTableTest, EveryStoredTaskHasOne) {
  add(0, 5'000);
  flush();
  auto now = read();
  EXPECT_EQ(now.tasks.size(), 5'000u);
  EXPECT_EQ(now.outlines, 5'000u);
  EXPECT_LT(now.blocks, 10u);
  EXPECT_TRUE(has_all_outlines(db, 0));
}

TEST_F(OutlineTableTest, TasksThatComeOneByOneShareBlocks) {
  for (uint64_t n = 0; n < 300; ++n) {
    add(n, n + 1);
    flush();
  }
  auto now = read();
  EXPECT_EQ(now.tasks.size(), 300u);
  EXPECT_EQ(now.outlines, 300u);
  EXPECT_LT(now.blocks, 6u);
}

TEST_F(OutlineTableTest, NoneIsMissingAfterACrash) {
  add(0, 10);
  flush();
  add(10, 20);
  crash();
  add(20, 30);
  flush();
  EXPECT_EQ(read().tasks.size(), 30u);
}

TEST_F(OutlineTableTest, NewTagsAreAdded) {
  add(0, 1);
  flush();
  patch_command change;
  change.id = task_of(0);
  change.importance = priority::high;
  apply({change});
  flush();
  EXPECT_EQ(read().outlines, 1u);
  change.tags = std::vector<std::string>{"new"};
  apply({change});
  flush();
  EXPECT_EQ(read().outlines, 2u);
}

TEST_F(OutlineTableTest, ThoseOfRemovedTasksGo) {
  add(0, 100); // they stay
  for (uint64_t n = 1'000; n < 12'000; n += 1'000) {
    add(n, n + 1'000);
    flush();
    remove(n, n + 1'000);
    flush();
    ASSERT_LT(read().outlines, 6'000u) << n;
  }
  auto now = read();
  for (uint64_t n = 0; n < 100; ++n)
    EXPECT_EQ(now.tasks.count(task_of(n)), 1u);
}

TEST_F(OutlineTableTest, StoreOfAProgramThatKnowsNoneWantsThemAnew) {
  add(0, 10);
  flush();
  EXPECT_FALSE(state->tasks().outlines().missing());
  // It went on without a word of them.
  auto before = *db.get(key_space::state, keys::outline_record(0));
  add(10, 20);
  flush();
  write_batch batch;
  batch.put(key_space::state, keys::outline_record(0), before);
  db.write(batch, false);
  crash();
  ASSERT_TRUE(state->tasks().outlines().missing());
  EXPECT_TRUE(state->dirty()) << "it has to be said before anybody searches";
  flush();
  EXPECT_FALSE(has_all_outlines(db, 0));
  EXPECT_EQ(read().outlines, 0u);
  outline_page page;
  page.tasks.push_back({task_of(0), beginning, "a"});
  page.next = task_of(1);
  state->local_tasks().add_outlines(page);
  restart();
  EXPECT_EQ(state->tasks().outlines().missing()->first, task_of(1)) << "it goes on where it was";
  state->local_tasks().add_outlines({});
  flush();
  EXPECT_TRUE(has_all_outlines(db, 0));
  EXPECT_EQ(read().tasks, std::set<task_id>{task_of(0)});
}

} // namespace overwatch::test
