#include "actors/scheduling/undo_holds.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

/// A workflow is going to restore two tasks on the node `a`, which is away.
class UndoHoldsTest : public testing::Test {
protected:
  using seconds = std::chrono::seconds;

  static constexpr seconds limit{600};

  UndoHoldsTest() {
    holds.expect(workflow, first, "a");
    holds.expect(workflow, second, "a");
  }

  void pass(seconds duration, bool is_undoing) {
    for (const auto end = time + duration; time <= end; time += seconds{1}) {
      if (is_undoing)
        holds.undo_runs(second, time);
      holds.look(time);
    }
  }

  task_id workflow{1, 1};
  task_id first{1, 2};
  task_id second{1, 3};
  undo_holds::time_point time;
  bool is_back = false;
  int held = 0; // it is a single hold, since only `a` is ever away
  std::set<task_id> reserved;
  undo_holds holds{limit,
                   {[this](const std::string&) { return is_back; },
                    [this](const std::string&, const task_id&, bool is_held) { held = is_held ? 1 : 0; },
                    [this](const std::string&, const task_id& task) { reserved.insert(task); }}};
};

TEST_F(UndoHoldsTest, ANodeIsHeldUntilItsLastRestoreHasEnded) {
  pass(2 * limit, false);
  is_back = true;
  pass(limit / 2, true);
  holds.undo_ended(second, time);
  EXPECT_EQ(held, 1);
  holds.undo_ended(first, time);
  EXPECT_EQ(held, 0);
  holds.node_left("a");
  EXPECT_EQ(held, 0);
}

TEST_F(UndoHoldsTest, AnUndoThatCannotRunDoesNotStallTheNode) {
  is_back = true;
  pass(undo_holds::idle_limit, false);
  EXPECT_EQ(held, 0);
  EXPECT_EQ(reserved, (std::set{first, second}));
  pass(undo_holds::idle_limit, true);
  EXPECT_EQ(held, 0) << "the node has been there meanwhile";
  holds.node_left("a");
  EXPECT_EQ(held, 1);
}

TEST_F(UndoHoldsTest, AnEndlessUndoHoldsTheNodeOnlyUntilTheLimit) {
  is_back = true;
  pass(limit, true);
  EXPECT_EQ(held, 0);
  holds.undo_ended(second, time);
  holds.undo_ended(first, time);
  EXPECT_EQ(held, 0);
}

TEST_F(UndoHoldsTest, ANodeThatWasNotAwayIsNotHeld) {
  is_back = true;
  held = 0;
  holds.expect(workflow, {1, 4}, "b");
  EXPECT_EQ(held, 0);
}

} // namespace overwatch::test
