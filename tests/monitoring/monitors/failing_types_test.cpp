#include "runtime/monitoring/monitors/failing_types.hpp"

#include "runtime/monitoring/monitors/edge_stalls.hpp"
#include "tests/monitoring/monitors/looking.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

class FailingTypesTest : public testing::Test {
protected:
  std::vector<probe_finding> find(std::vector<type_health> all) {
    return types.find(type_health_reply{std::move(all)}, time);
  }

  monitors::failing_types types;
  timestamp time{std::chrono::seconds{1'700'000'000}};
};

TEST_F(FailingTypesTest, OnlyTypesThatNeedAttentionAreResources) {
  const auto found = find({{"flaky", 0, 10, time},
                           {"held", 2},
                           {"mail", 0, 11, time},
                           {"retired", 0, 20, time - 25h},
                           {"undone", 0, 0, {}, time - 59min},
                           {"undone_long_ago", 0, 0, {}, time - 61min}});
  ASSERT_EQ(found.size(), 3U);
  EXPECT_EQ(found[0].resource_id, "type:held");
  EXPECT_EQ(number(found[0], "held_tasks"), 2);
  EXPECT_EQ(number(found[1], "recent_failure_percent"), 55);
  EXPECT_EQ(number(found[2], "undo_skipped"), 1);
}

TEST_F(FailingTypesTest, ARecoveredTypeReportsGoodValuesBeforeItGoes) {
  find({{"mail", 1}});
  time += 1h;
  EXPECT_EQ(number(only(find({})), "held_tasks"), 0);
  EXPECT_TRUE(find({}).empty());
}

TEST_F(FailingTypesTest, TheLongestStallOfATypeCountsUnlessAnEdgeNodeFits) {
  type_health_reply health;
  health.stalled = {{"render", {{"gpu", "yes"}}, {}, 950s},
                    {"render", {}, {}, 20s},
                    {"render", {{"site", "van"}}, {}, 3h},
                    {"user_task", {}, {}, 3h}};
  edge_record van;
  van.terms = {{{"site", "van"}, {"zone", "a"}}, 600s, true};
  monitors::drop_stalls_of_edges(health.stalled, {van});
  EXPECT_EQ(health.stalled.size(), 2U);
  const auto found = only(types.find(health, time));
  EXPECT_EQ(found.resource_id, "type:render");
  EXPECT_EQ(number(found, "no_worker_s"), 950);
}

TEST_F(FailingTypesTest, AnErrorIsNoAllClear) {
  find({{"mail", 1}});
  EXPECT_TRUE(only(types.find(make_error(ec::unavailable, "no leader"), time)).unreachable);
}

TEST_F(FailingTypesTest, PartitionsAddTheirHeldTasksAndTheWorstOneCounts) {
  type_health_reply all{{{"mail", 1, 3, time}}};
  add_type_health(all, {{{"bill", 1}, {"mail", 2, 15, time}}});
  const auto found = find(all.types);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(number(found[1], "held_tasks"), 3);
  EXPECT_EQ(number(found[1], "recent_failure_percent"), 75);
}

} // namespace overwatch::test
