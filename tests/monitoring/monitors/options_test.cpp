#include "runtime/monitoring/monitors/options.hpp"

#include "tests/monitoring/monitors/looking.hpp"

using namespace overwatch;
using namespace overwatch::test;
using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

TEST(MonitorOptionsTest, DefaultsAreRightThemselves) {
  for (const auto& x : monitors::all_options) {
    EXPECT_FALSE(x.meaning.empty()) << x.name;
    monitor_definition definition;
    const auto* kind = std::find(monitor_kind_names.begin(), monitor_kind_names.end(), x.kind);
    ASSERT_NE(kind, monitor_kind_names.end()) << x.kind;
    definition.kind = static_cast<monitor_kind>(kind - monitor_kind_names.begin());
    if (!x.fallback.empty())
      definition.options.emplace(x.name, x.fallback);
    EXPECT_FALSE(monitors::check_options(definition)) << x.name;
    EXPECT_EQ(monitors::text_option(definition, x.name), x.fallback);
  }
}

TEST(MonitorOptionsTest, ListsAreSplitAtCommasAndTrimmed) {
  EXPECT_THAT(monitors::list_option(definition_of(monitor_kind::disk, "", {{"except", " /a b ,, /c, "}}), "except"),
              testing::ElementsAre("/a b", "/c"));
}

TEST(MonitorOptionsTest, EveryKindTakesTags) {
  for (size_t kind = 0; kind < monitor_kind_names.size(); ++kind)
    EXPECT_FALSE(monitors::check_options(definition_of(static_cast<monitor_kind>(kind), "", {{"tags", "db,prod"}})));
}

TEST(MonitorOptionsTest, WhatIsWrongIsNamedWithTheWayOut) {
  EXPECT_THAT(refusal(definition_of(monitor_kind::service, "http://localhost/", {{"colour", "red"}})),
              AllOf(StartsWith("/options/colour: "), HasSubstr("service"), HasSubstr("status, text")));
  EXPECT_THAT(refusal(definition_of(monitor_kind::system, "", {{"colour", "red"}})),
              HasSubstr("valid options: tags, failures"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::process, "cron", {{"least", "many"}})),
              AllOf(StartsWith("/options/least: "), HasSubstr("\"many\""), HasSubstr("from 0 to 100000")));
  EXPECT_THAT(refusal(definition_of(monitor_kind::process, "cron", {{"by", "smell"}})), HasSubstr("pid-file, unit"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::filesystem, "/", {{"writable", "perhaps"}})), HasSubstr("yes or no"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::database, "/a.db", {{"check-every", "soon"}})), HasSubstr("1d"));
}

TEST(MonitorOptionsTest, TargetsAreCheckedByKind) {
  EXPECT_THAT(refusal(definition_of(monitor_kind::filesystem, "")),
              AllOf(StartsWith("/target: "), HasSubstr("missing")));
  EXPECT_THAT(refusal(definition_of(monitor_kind::filesystem, "data")), HasSubstr("absolute path"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::process, "/usr/sbin/cron")), HasSubstr("without its directory"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::workspace, "a/b")), HasSubstr("/tmp/agent-workspaces/*"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::database, "shop")), HasSubstr("postgresql://"));
  for (const auto* target : {"", "localhost", "http://", "ftp://localhost/", "tcp://localhost", "tcp://::1:80", "dns:"})
    EXPECT_THAT(refusal(definition_of(monitor_kind::service, target)), HasSubstr("dns:NAME")) << target;
  for (const auto* target : {"https://localhost", "tcp://[::1]:80", "tcp://localhost:80", "dns:localhost"})
    EXPECT_THAT(refusal(definition_of(monitor_kind::service, target)), IsEmpty()) << target;
}

TEST(MonitorOptionsTest, OptionsThatMeanNothingForATargetAreMistakes) {
  EXPECT_THAT(refusal(definition_of(monitor_kind::service, "tcp://localhost:80", {{"status", "200"}})),
              AllOf(StartsWith("/options/status: "), HasSubstr("http://")));
  EXPECT_THAT(refusal(definition_of(monitor_kind::service, "http://localhost", {{"address", "127.0.0.1"}})),
              HasSubstr("dns:NAME"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::service, "http://localhost", {{"status", "20x"}})),
              HasSubstr("200-299,401"));
  EXPECT_THAT(refusal(definition_of(monitor_kind::service, "dns:localhost", {{"address", "here"}})),
              HasSubstr("an IP address"));
}

TEST(MonitorOptionsTest, PasswordsAreNotInRefusals) {
  EXPECT_THAT(refusal(definition_of(monitor_kind::service, "ftp://me:hidden@localhost/")),
              testing::Not(HasSubstr("hidden")));
  EXPECT_THAT(refusal(definition_of(monitor_kind::database, "postgresql://localhost/a?password=hidden")),
              AllOf(HasSubstr(".pgpass"), testing::Not(HasSubstr("hidden"))));
  EXPECT_THAT(refusal(definition_of(monitor_kind::database, "mysql://me:hidden@localhost/a")),
              AllOf(HasSubstr("mysql://localhost/a"), testing::Not(HasSubstr("hidden"))));
}

TEST(MonitorOptionsTest, OnlyCommandsOfTheConfigurationAreRun) {
  probe_options options;
  options.commands["depth"].argv = {"true"};
  EXPECT_THAT(refusal(definition_of(monitor_kind::custom, "", {{"command", "/bin/sh"}}), options),
              AllOf(StartsWith("/options/command: "), HasSubstr("configured: depth")));
}
