#include "config/settings/reread.hpp"

#include "config/settings/options.hpp"

#include <gmock/gmock.h>

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

namespace overwatch {

TEST(RereadTest, TheSameChangesNothing) {
  settings config;
  config.commands["greet"].argv = {"echo"};
  const auto result = take_over(config, config);
  EXPECT_THAT(result.changed, IsEmpty());
  EXPECT_THAT(result.need_restart, IsEmpty());
}

TEST(RereadTest, TakesWhatCanChangeAndNamesTheRest) {
  settings current, wanted;
  wanted.log.level = "debug";
  wanted.tasks.slots["noop"] = 3;
  wanted.http.port = 9000;
  wanted.node.labels["disk"] = "ssd";
  const auto result = take_over(current, wanted);
  EXPECT_THAT(result.changed, UnorderedElementsAre("log.level", "tasks.slots", "node.labels"));
  EXPECT_THAT(result.need_restart, ElementsAre("http.port"));
  EXPECT_EQ(result.values.log.level, "debug");
  EXPECT_EQ(result.values.tasks.slots.at("noop"), 3u);
  EXPECT_EQ(result.values.node.labels.at("disk"), "ssd");
  EXPECT_EQ(result.values.http.port, current.http.port);
}

TEST(RereadTest, WhatHasANameIsComparedByIt) {
  settings current, wanted;
  for (const auto* name : {"same", "other", "gone"})
    current.commands[name].argv = {"echo"};
  wanted.commands["same"].argv = {"echo"};
  wanted.commands["other"].argv = {"echo", "more"};
  wanted.commands["new"].argv = {"echo"};
  wanted.vehicles["van"].adapter = "can:can0";
  const auto result = take_over(current, wanted);
  EXPECT_THAT(result.changed, ElementsAre("commands.gone", "commands.new", "commands.other"));
  EXPECT_THAT(result.need_restart, ElementsAre("vehicles.van"));
  EXPECT_EQ(result.values.commands.size(), 3u);
  EXPECT_EQ(result.values.commands.at("other").argv.size(), 2u);
  EXPECT_TRUE(result.values.vehicles.empty());
}

TEST(RereadTest, ASecretThatChangesIsTaken) {
  settings current, wanted;
  current.receivers["ops"].token = "old";
  wanted.receivers["ops"].token = "new";
  const auto result = take_over(current, wanted);
  EXPECT_THAT(result.changed, ElementsAre("receivers.ops"));
  EXPECT_EQ(result.values.receivers.at("ops").token, "new");
}

TEST(RereadTest, EveryLiveOptionIsTaken) {
  for (const auto& one : options())
    EXPECT_TRUE(!one.live || changes_when_reread(one.name)) << one.name;
}

TEST(RereadTest, ASectionHasWhatIsInIt) {
  EXPECT_TRUE(is_in_section("log", "log"));
  EXPECT_TRUE(is_in_section("log.level", "log"));
  EXPECT_FALSE(is_in_section("logs.level", "log"));
  EXPECT_FALSE(is_in_section("log", "log.level"));
}

} // namespace overwatch
