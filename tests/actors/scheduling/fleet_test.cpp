#include "actors/scheduling/fleet.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// Nodes and pools as plain values: nobody plays them.
class FleetTest : public ::testing::Test {
protected:
  fleet::pool& add(const std::string& node, uint32_t slots, const std::vector<std::string>& subsystems = {},
                   const std::string& task_type = "noop") {
    fleet::address who{++last_, {}};
    pool_offer offer{task_type, node, slots, true};
    subject.add({}, who, offer, subsystems);
    auto& added = *subject.find(who);
    subject.update(added, offer);
    added.work.agreed = true;
    return added;
  }

  void add_node(const std::string& name, uint32_t limit, std::map<std::string, std::string> labels = {}) {
    subject.update(node_capacity{name, limit, 4, 1'000, std::move(labels)});
  }

  static ready_key task(resource_demand demand = {}) {
    ready_key x;
    x.id = {7, 1};
    x.demand = demand;
    return x;
  }

  static ready_key task_at(task_placement where) {
    auto x = task();
    x.where = std::make_shared<const task_placement>(std::move(where));
    return x;
  }

  static ready_key task_of(const std::string& subsystem) {
    auto x = task();
    x.subsystem = subsystem;
    return x;
  }

  fleet::pool* place(const ready_key& x) { return subject.free_pool("noop", x); }

  fleet subject;
  caf::actor_id last_ = 0;
};

TEST_F(FleetTest, WorkGoesWhereTheLargestPartIsFree) {
  add_node("a", 100);
  add_node("b", 100);
  auto& small = add("a", 2);
  auto& large = add("b", 4);
  std::map<fleet::pool*, int> given;
  for (int i = 0; i < 6; ++i) {
    auto* pool = place(task());
    ASSERT_TRUE(pool);
    subject.take(*pool, {});
    ++given[pool];
    if (i == 2) {
      EXPECT_EQ(given, (decltype(given){{&small, 1}, {&large, 2}}));
    }
  }
  EXPECT_FALSE(place(task())) << "all slots are taken";
  subject.give_back(small, {});
  EXPECT_EQ(place(task()), &small);
}

TEST_F(FleetTest, PoolGetsNothingBeforeItHasSaidWhatItHolds) {
  add_node("a", 100);
  auto& pool = add("a", 1);
  pool.work.agreed = false;
  EXPECT_FALSE(place(task()));
}

TEST_F(FleetTest, LimitOfANodeIsForAllItsPools) {
  add_node("a", 1);
  auto& one = add("a", 1);
  add("a", 1);
  subject.take(one, {});
  EXPECT_FALSE(place(task()));
  subject.set_limit(2);
  EXPECT_TRUE(place(task()));
}

TEST_F(FleetTest, NotificationsStartOnAFullNodeAndTakeNothingOfItsLimit) {
  add_node("a", 1);
  auto& tasks = add("a", 5);
  auto& notifications = add("a", 5, {}, "notification");
  subject.take(notifications, {});
  EXPECT_EQ(place(task()), &tasks);
  subject.take(tasks, {});
  EXPECT_FALSE(place(task()));
  EXPECT_EQ(subject.free_pool("notification", task()), &notifications);
}

TEST_F(FleetTest, TaskRunsOnlyWhereItIsPlaced) {
  add_node("a", 9, {{"disk", "hdd"}});
  add_node("b", 9, {{"disk", "ssd"}});
  add("a", 9);
  auto& fast = add("b", 1);
  EXPECT_EQ(place(task_at({"b", {}})), &fast);
  EXPECT_EQ(place(task_at({{}, {{"disk", "ssd"}}})), &fast);
  EXPECT_FALSE(place(task_at({"a", {{"disk", "ssd"}}})));
  subject.drain("b", std::nullopt);
  EXPECT_FALSE(place(task_at({"b", {}})));
  subject.end_drain("b");
  EXPECT_TRUE(place(task_at({"b", {}})));
}

TEST_F(FleetTest, RoomIsWhatNobodyHolds) {
  add_node("a", 9);
  auto& pool = add("a", 9);
  subject.take(pool, {0.6, 0, 700});
  EXPECT_FALSE(place(task({0.5, 0, 0})));
  EXPECT_FALSE(place(task({0, 0, 400})));
  EXPECT_TRUE(place(task({0.4, 1, 300})));
  pool.host->work.reserved_for = task_id{8, 1};
  EXPECT_FALSE(place(task({0.1, 0, 0}))) << "the next room is another's";
  EXPECT_TRUE(place(task())) << "who asks for none may pass";
  subject.give_back(pool, {0.6, 0, 700});
  EXPECT_EQ(subject.resources().nodes.at(0).memory_mb_held, 0u);
}

TEST_F(FleetTest, PoolsOfASubsystemComeBeforeThoseOfAll) {
  add_node("a", 9);
  auto& all = add("a", 1);
  auto& film = add("a", 1, {"film"});
  EXPECT_EQ(place(task_of("film")), &film);
  EXPECT_EQ(place(task_of("text")), &all);
  subject.take(film, {});
  EXPECT_EQ(place(task_of("film")), &all);
  EXPECT_TRUE(subject.serves("noop", "text"));
  subject.remove(all.who);
  EXPECT_FALSE(subject.serves("noop", "text"));
  EXPECT_EQ(subject.named_subsystems("noop"), std::set<std::string>{"film"});
}

TEST_F(FleetTest, ShareBoundsWhatOnePartitionUses) {
  add_node("a", 9);
  auto& pool = add("a", 8);
  pool.shared = true;
  slot_share share{"a", 1, 3, 9, {{"noop", "noop", 2}}};
  EXPECT_TRUE(subject.update(share, nullptr));
  EXPECT_EQ(pool.usable_slots(), 2u);
  EXPECT_EQ(subject.limit_of(*pool.host), 3u);
  share.pools[0].slots = 5;
  EXPECT_FALSE(subject.update(share, nullptr)) << "it is not a newer one";
  EXPECT_EQ(pool.usable_slots(), 2u);
}

TEST_F(FleetTest, OfferThatWasOvertakenCountsNoMore) {
  auto& pool = add("a", 3);
  pool_offer newer{"noop", "a", 5, true};
  newer.number = 2;
  EXPECT_TRUE(subject.update(pool, newer));
  pool_offer older{"noop", "a", 4, true};
  older.number = 1;
  EXPECT_FALSE(subject.update(pool, older));
  EXPECT_EQ(pool.slots, 5u);
}

TEST_F(FleetTest, WhatIsTakenIsForgottenWithTheLeadershipAndWhoIsThereIsNot) {
  add_node("a", 1);
  auto& pool = add("a", 1);
  subject.take(pool, {1, 0, 0});
  subject.drain("a", std::nullopt);
  subject.start_over();
  EXPECT_EQ(subject.find(pool.who), &pool);
  EXPECT_FALSE(place(task())) << "it has to say again what it holds";
  pool.work.agreed = true;
  EXPECT_TRUE(place(task({1, 0, 0})));
}

} // namespace overwatch::test
