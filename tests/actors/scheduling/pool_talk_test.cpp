#include "tests/actors/scheduling/played_fleet.hpp"

namespace overwatch::test {

class PoolTalkTest : public played_fleet {
protected:
  std::vector<assignment_batch> heard(const fleet::pool& x) { return take<assignment_batch>(x); }
};

TEST_F(PoolTalkTest, EachBatchHasAHigherNumberOfTheLeadership) {
  auto& one = add_pool("far");
  auto& two = add_pool("far");
  talk.tell(one);
  talk.tell(two);
  EXPECT_TRUE(heard(one).at(0).mark < heard(two).at(0).mark);
  talk.tell(one);
  EXPECT_EQ(heard(one).at(0).mark.epoch, 7u);
}

TEST_F(PoolTalkTest, PoolIsAskedWithAllThatItHearsUntilItHasAgreed) {
  auto& pool = add_pool("far", 1, false);
  talk.ask(pool);
  auto first = heard(pool).at(0).mark;
  EXPECT_FALSE(pool_talk::is_answer(pool, {}));
  talk.tell(pool);
  EXPECT_TRUE(heard(pool).at(0).report) << "the first question may have got lost";
  EXPECT_TRUE(pool_talk::is_answer(pool, first));
  nodes.set_agreed(pool, true);
  talk.tell(pool);
  EXPECT_FALSE(heard(pool).at(0).report);
}

TEST_F(PoolTalkTest, WhatAnEntryMeansForAPoolIsOneMessage) {
  auto& one = add_pool("far");
  auto& two = add_pool("far");
  auto first = talk.assign(two, {});
  EXPECT_EQ(talk.assign(two, {}).number, first.number);
  talk.settle(one, {{1, 1}, {}, true});
  EXPECT_TRUE(said.empty());
  talk.send_entry();
  ASSERT_EQ(said.size(), 2u);
  EXPECT_EQ(said[0].first, &one) << "in an order that is the same each time";
  EXPECT_EQ(heard(two).at(0).attempts.size(), 2u);
  talk.send_entry();
  EXPECT_EQ(said.size(), 1u) << "once";
}

TEST_F(PoolTalkTest, LooksExactlyWhileAPoolOfAnotherNodeWaits) {
  nodes.take(add_pool("here"), {});
  auto& far = add_pool("far", 2, false);
  EXPECT_TRUE(talk.must_look());
  nodes.set_agreed(far, true);
  EXPECT_FALSE(talk.must_look());
  nodes.take(far, {});
  EXPECT_TRUE(talk.must_look());
  const auto gone = nodes.remove(far.who);
  nodes.give_back(*gone, {});
  EXPECT_FALSE(talk.must_look());
  add_pool("far");
  EXPECT_FALSE(talk.must_look());
  nodes.start_over();
  EXPECT_TRUE(talk.must_look());
}

TEST_F(PoolTalkTest, PoolsThatNeverAnswerAreGone) {
  nodes.take(add_pool("here"), {});
  add_pool("far"); // it has agreed and runs nothing
  auto& silent = add_pool("far");
  nodes.take(silent, {});
  EXPECT_TRUE(talk.must_look());
  std::vector<fleet::address> gone;
  int looks = 0;
  for (; gone.empty() && looks < 100; ++looks)
    gone = talk.look();
  EXPECT_EQ(gone, std::vector<fleet::address>{silent.who});
  EXPECT_EQ(looks, 15) << "two questions without an answer, and the time of a third";
  pool_offer answer{"noop", "far", 9, true};
  nodes.update(silent, answer);
  for (int i = 0; i < 10; ++i)
    EXPECT_TRUE(talk.look().empty());
  EXPECT_EQ(heard(silent).size(), 24u) << "a sign of life each time";
}

} // namespace overwatch::test
