#include "actors/automation/schedule_homes.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

/// As the router passes it on.
schedule_record schedule_saved_through(const std::string& server, const std::string& payload = "{}") {
  auto spec = std::make_shared<task_spec>();
  spec->task_type = "data_backup";
  if (!server.empty())
    spec->further.set(home_of_schedule, {server, {}});
  schedule_record result;
  result.definition.task = {std::move(spec), std::make_shared<const std::string>(payload)};
  return result;
}

} // namespace

TEST(ScheduleHomesTest, OnlyANewScheduleOfLocalFilesGetsAHome) {
  const auto gets_home = [](const schedule_record& x, const schedule_record* stored) {
    return home_of(with_allowed_home(x.definition, stored, {})).has_value();
  };
  EXPECT_TRUE(gets_home(schedule_saved_through("a"), nullptr));
  EXPECT_FALSE(gets_home(schedule_saved_through("a", R"({"source": "node"})"), nullptr));
  const auto of_earlier_release = schedule_saved_through("");
  EXPECT_FALSE(gets_home(schedule_saved_through("a"), &of_earlier_release));
}

TEST(ScheduleHomesTest, AHomeMovesOnlyOnceItHasLeft) {
  const auto stored = schedule_saved_through("c");
  const auto home_among = [&](const std::vector<std::string>& servers) {
    schedule_change change{"nightly", {}, schedule_saved_through("a")};
    schedule_homes{}.place(change, &stored, servers);
    return home_of(change.record->definition)->server;
  };
  EXPECT_EQ(home_among({"a", "c"}), "c");
  EXPECT_EQ(home_among({"a"}), "a");
}

TEST(ScheduleHomesTest, NoOtherServerRunsInPlaceOfTheHome) {
  const auto stored = schedule_saved_through("c");
  const auto runs_among = [&](const std::vector<std::string>& servers) {
    schedule_change change{"nightly", {stored.definition.task}, stored};
    schedule_homes{}.place(change, &stored, servers);
    return change.tasks;
  };
  EXPECT_EQ(runs_among({"a", "c"}).at(0).spec->placement.node, "c");
  EXPECT_TRUE(runs_among({"a", "b"}).empty());
  EXPECT_TRUE(runs_among({"a"}).empty());
}

} // namespace overwatch
