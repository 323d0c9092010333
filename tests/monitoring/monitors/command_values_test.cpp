#include "runtime/monitoring/monitors/command_values.hpp"

#include "tests/monitoring/monitors/looking.hpp"

#include <unistd.h>

using namespace overwatch;
using namespace overwatch::test;
using monitors::read_command_values;
using testing::HasSubstr;

namespace {

probe_finding run(const std::string& script, option_map more = {}, milliseconds limit = usual_limit) {
  probe_options options;
  options.commands["check"].argv = {"/bin/sh", "-c", script};
  more["command"] = "check";
  return only(make(definition_of(monitor_kind::custom, "", more), {}, options)->look(limit));
}

} // namespace

TEST(CommandValuesTest, LastLineHasThem) {
  std::vector<probe_finding> found;
  EXPECT_EQ(
    read_command_values("{\"depth\": 1}\nhello\n{\"depth\": 5, \"rate\": 0.25, \"on\": true, \"name\": \"a\"}\n\n",
                        "queue", found),
    "");
  const auto& only_one = only(found);
  EXPECT_EQ(only_one.resource_id, "queue");
  EXPECT_EQ(only_one.values.size(), 3u);
  EXPECT_EQ(number(only_one, "depth"), 5);
  EXPECT_EQ(number(only_one, "rate"), 0.25);
  EXPECT_EQ(number(only_one, "on"), 1);
}

TEST(CommandValuesTest, ListsNameUnitsAndResources) {
  std::vector<probe_finding> found;
  EXPECT_EQ(read_command_values(R"({"metrics": [{"name": "size", "value": 5.5, "unit": "MB"}, )"
                                R"({"name": "size", "value": null, "resource": "b", "note": "asleep"}]})",
                                "a", found),
            "");
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(reading(found[0], "size").unit, "MB");
  EXPECT_EQ(found[1].resource_id, "b");
  EXPECT_FALSE(reading(found[1], "size").number);
  EXPECT_EQ(reading(found[1], "size").note, "asleep");
}

TEST(CommandValuesTest, TooManyResourcesCostOnlyTheLastOnes) {
  std::string entries;
  for (size_t i = 0; i < max_resources_of_monitor + 5; ++i)
    entries += R"({"name": "size", "value": 1, "resource": "r)" + std::to_string(i) + "\"}, ";
  std::vector<probe_finding> found;
  EXPECT_EQ(
    read_command_values("{\"metrics\": [" + entries + R"({"name": "age", "value": 2, "resource": "r7"}]})", "a", found),
    "");
  EXPECT_EQ(found.size(), max_resources_of_monitor + 1) << "who reads it sees that there are too many";
  EXPECT_EQ(number(found[7], "age"), 2);
}

TEST(CommandValuesTest, OtherLinesAreExplained) {
  for (const auto* line : {"", "5", "all is well", "{\"a\": \"b\"}", "{\"metrics\": 5}",
                           "{\"metrics\": [{\"value\": 5}]}", "{\"metrics\": [{\"name\": \"a\", \"value\": \"b\"}]}"}) {
    std::vector<probe_finding> found;
    EXPECT_NE(read_command_values(line, "a", found), "") << line;
  }
}

TEST(CommandValuesTest, CommandsAreRun) {
  auto found = run("echo '{\"depth\": 5}'");
  EXPECT_EQ(found.resource_id, "check");
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "depth"), 5);
  EXPECT_EQ(run("echo '{\"depth\": 5, \"problem\": \"no consumer\"}'").problem, "no consumer");
}

TEST(CommandValuesTest, FailureIsUnhealthyAndSilenceNoData) {
  auto failed = run("echo '{\"depth\": 5}'; echo broken >&2; exit 3");
  EXPECT_THAT(failed.problem, HasSubstr("exit status 3: broken"));
  EXPECT_EQ(number(failed, "depth"), 5) << "what it said all the same";
  EXPECT_FALSE(failed.unreachable);
  EXPECT_THAT(run("echo hello").problem, HasSubstr("not a JSON object"));
  auto silent = run("exec sleep 1000", {}, milliseconds{200});
  EXPECT_TRUE(silent.unreachable);
  EXPECT_THAT(silent.problem, HasSubstr("timed out"));
}

TEST(NagiosPluginTest, RealPluginsReportTheirStatusAndPerformanceData) {
  if (::access("/usr/lib/nagios/plugins/check_dummy", X_OK) != 0)
    GTEST_SKIP() << "needs monitoring-plugins-basic";
  auto plugin = [](const std::string& command) {
    return run("exec /usr/lib/nagios/plugins/" + command, {{"format", "nagios"}}, std::chrono::minutes{1});
  };
  for (auto status : {0, 1, 2}) {
    auto found = plugin("check_dummy " + std::to_string(status) + " spool");
    EXPECT_EQ(found.problem, "") << "the metric's thresholds raise the alert";
    EXPECT_EQ(number(found, "plugin_status"), status);
    EXPECT_THAT(reading(found, "plugin_status").note, testing::EndsWith(": spool"));
  }
  auto unknown = plugin("check_dummy 3 lost");
  EXPECT_TRUE(unknown.unreachable);
  EXPECT_THAT(unknown.problem, HasSubstr("status 3: UNKNOWN: lost"));
  EXPECT_THAT(plugin("check_missing").problem, HasSubstr("not found"));
  auto disk = plugin("check_disk -w 1 -c 1 -p /");
  EXPECT_GT(number(disk, "/"), 0);
  EXPECT_THAT(reading(disk, "/").unit, testing::EndsWith("B"));
  EXPECT_TRUE(has(plugin("check_load -w 1 -c 2"), "load15"));
}

TEST(NagiosPluginTest, PerformanceDataIsReadFromEveryLine) {
  auto found = run("cat <<'END'\n"
                   "WARNING: slow  | time=0,5s;1;2 'it''s a=b'=-3 broken x=y lost=U;1 time=9 plugin_status=0\r\n"
                   "text=1\n"
                   "more text | used=12.5%;;;0;100\n"
                   "sent=7c 'open=1\n"
                   "END\nexit 1",
                   {{"format", "nagios"}});
  EXPECT_EQ(found.resource_id, "check");
  EXPECT_EQ(found.values.size(), 6u);
  EXPECT_EQ(number(found, "plugin_status"), 1);
  EXPECT_EQ(reading(found, "plugin_status").note, "WARNING: slow");
  EXPECT_EQ(number(found, "time"), 0.5);
  EXPECT_EQ(reading(found, "time").unit, "s");
  EXPECT_EQ(number(found, "it's a=b"), -3);
  EXPECT_FALSE(reading(found, "lost").number);
  EXPECT_EQ(number(found, "used"), 12.5);
  EXPECT_EQ(number(found, "sent"), 7);
  EXPECT_EQ(run("echo 'OK|'; echo '|'; seq -f 'm%g=1' 500", {{"format", "nagios"}}).values.size(),
            max_metrics_of_resource);
  EXPECT_THAT(refusal(definition_of(monitor_kind::custom, "a", {{"format", "nagios"}})), HasSubstr("/options/command"));
}
