#include "runtime/monitoring/monitors/unit_verdict.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace overwatch::monitors {

using namespace std::chrono_literals;

namespace {

// `properties` are separated by blanks, and override those of a service that became active at second 1.
std::string unit_verdict_of(std::string properties, const unit_context& context = {1h}) {
  std::ranges::replace(properties, ' ', '\n');
  const auto units = parse_units("Id=a.service\nLoadState=loaded\nActiveState=active\nSubState=running\nType=simple\n"
                                 "Result=success\nTimeoutStartUSec=infinity\nInactiveExitTimestampMonotonic=1000000\n"
                                 "ActiveEnterTimestampMonotonic=1000000\n" +
                                 properties);
  const auto verdict = evaluate_unit(units.at(0), context);
  return verdict.health == unit_health::good        ? "good"
         : verdict.health == unit_health::undecided ? "undecided"
                                                    : verdict.reason.substr(std::string{"unit a.service "}.size());
}

const unit_context idle_unit_allowed{1h, {}, true};

} // namespace

TEST(UnitVerdictTest, EachBlockIsAUnit) {
  const auto units =
    parse_units("MainPID=812\nId=db.service\nConsistsOf=db@main.service fail2ban.service\n\nId=b.timer\n");
  ASSERT_EQ(units.size(), 2U);
  EXPECT_EQ(units[0].main, 812);
  EXPECT_THAT(units[0].parts, testing::ElementsAre("db@main.service"));
  EXPECT_EQ(units[1].main, 0);
  EXPECT_THAT(parse_units(""), testing::IsEmpty());
}

TEST(UnitVerdictTest, AnActiveUnitIsGoodWithoutProcesses) {
  for (const auto* x : {"", "ActiveState=reloading", "Type= SubState=waiting", "LoadState=not-found",
                        "Type=oneshot RemainAfterExit=yes SubState=exited"})
    EXPECT_EQ(unit_verdict_of(x), "good") << x;
  EXPECT_EQ(unit_verdict_of("Type=forking RemainAfterExit=yes SubState=exited"),
            "is active, but all its processes have exited");
}

TEST(UnitVerdictTest, StoppedAndMissingUnitsAreBadEvenIfTheyMayBeIdle) {
  for (const auto& context : {unit_context{1h}, idle_unit_allowed}) {
    for (const std::string x : {"", "Type=", "Type=oneshot RemainAfterExit=yes"})
      EXPECT_EQ(unit_verdict_of("ActiveState=inactive " + x, context), "is inactive") << x;
    EXPECT_EQ(unit_verdict_of("ActiveState=inactive LoadState=not-found", context), "does not exist");
    EXPECT_EQ(unit_verdict_of("ActiveState=inactive Type=oneshot LoadState=masked", context),
              "cannot be loaded: masked");
    EXPECT_EQ(unit_verdict_of("ActiveState=failed Result=timeout", context), "has failed (timeout)");
  }
}

TEST(UnitVerdictTest, AServiceOnDemandMayBeIdleIfTheMonitorAllowsIt) {
  const std::string idle = "ActiveState=inactive TriggeredBy=a.socket";
  EXPECT_THAT(unit_verdict_of(idle), testing::HasSubstr("set least=0"));
  EXPECT_EQ(unit_verdict_of(idle, idle_unit_allowed), "good");
  EXPECT_EQ(unit_verdict_of("TriggeredBy=a.timer", idle_unit_allowed), "undecided");
}

TEST(UnitVerdictTest, ARestartIsBadUntilTheServiceIsStable) {
  EXPECT_EQ(unit_verdict_of("ActiveState=activating SubState=auto-restart Result=signal"),
            "is waiting for a restart (signal)");
  EXPECT_THAT(unit_verdict_of("NRestarts=3", {60s}), testing::HasSubstr("restarted it 3 times"));
  EXPECT_THAT(unit_verdict_of("NRestarts=1 ActiveState=activating", {2s}), testing::HasSubstr("restarted it once"));
  EXPECT_THAT(unit_verdict_of("NRestarts=3", {1h, 2}), testing::HasSubstr("restarted"));
  EXPECT_EQ(unit_verdict_of("NRestarts=3", {61s, 3}), "good");
  EXPECT_EQ(unit_verdict_of("NRestarts=0", {2s, 3}), "good") << "a manual restart resets the count";
}

TEST(UnitVerdictTest, AStartIsUndecidedUpToALimit) {
  EXPECT_EQ(unit_verdict_of("ActiveState=activating SubState=start", {91s}), "undecided");
  EXPECT_EQ(unit_verdict_of("ActiveState=activating SubState=start", {92s}), "has been starting for more than 90 s");
}

TEST(UnitVerdictTest, OnlyAFinishedRunMakesAOneShotUnitGood) {
  const std::string one_shot = "Type=oneshot TriggeredBy=a.timer ActiveState=";
  EXPECT_EQ(unit_verdict_of(one_shot + "inactive"), "good");
  EXPECT_EQ(unit_verdict_of(one_shot + "inactive InactiveExitTimestampMonotonic=0"), "undecided")
    << "as after a reboot";
  EXPECT_EQ(unit_verdict_of(one_shot + "activating", {23h}), "undecided");
  EXPECT_EQ(unit_verdict_of(one_shot + "activating", {25h}), "has been running for more than 24 hours");
  EXPECT_EQ(unit_verdict_of(one_shot + "activating TimeoutStartUSec=2d", {25h}), "undecided");
  EXPECT_EQ(unit_verdict_of(one_shot + "deactivating Result=exit-code"), "has failed (exit-code)");
}

TEST(UnitVerdictTest, AJobThatItsConditionSkipsHasNotFailed) {
  EXPECT_EQ(unit_verdict_of("Type=oneshot ActiveState=inactive Result=exec-condition"), "good");
}

TEST(UnitVerdictTest, ATimersTriggerIsReadInEveryUnitOfTime) {
  const auto trigger_of = [](const std::string& text) {
    return parse_units("LastTriggerUSecMonotonic=" + text).at(0).triggered_at;
  };
  EXPECT_EQ(trigger_of("0"), 0us);
  EXPECT_EQ(trigger_of("infinity"), 0us);
  EXPECT_EQ(trigger_of("500.250ms"), 500'250us);
  EXPECT_EQ(trigger_of("1y 2month 3w 4d 5h 6min 7.000008s"),
            31'557'600s + 2 * 2'629'800s + 25 * 24h + 5h + 6min + 7s + 8us);
}

TEST(UnitVerdictTest, ATimerIsBadIfItsLastTriggerDidNotStartItsUnit) {
  const auto timer = parse_units("Id=a.timer\nActiveState=active\nLastTriggerUSecMonotonic=9s").at(0);
  const auto verdict_with = [&](std::string unit, std::chrono::microseconds now = 1h) {
    std::ranges::replace(unit, ' ', '\n');
    const auto x = evaluate_timer(timer,
                                  parse_units("Id=a.service\nLoadState=loaded\nActiveState=inactive\n"
                                              "InactiveExitTimestampMonotonic=1000000\n" +
                                              unit)
                                    .at(0),
                                  now);
    return x.health == unit_health::good ? "good" : x.health == unit_health::undecided ? "undecided" : x.reason;
  };
  for (const auto* unit : {"InactiveExitTimestampMonotonic=9000000", "InactiveEnterTimestampMonotonic=9500000",
                           "ActiveState=activating", "ConditionResult=no ConditionTimestampMonotonic=9000001"})
    EXPECT_EQ(verdict_with(unit), "good") << unit;
  for (const auto* unit : {"", "ConditionResult=no ConditionTimestampMonotonic=8000000"})
    EXPECT_THAT(verdict_with(unit), testing::HasSubstr("a unit that it requires failed")) << unit;
  EXPECT_THAT(
    verdict_with(
      "ConditionResult=yes ConditionTimestampMonotonic=9000001 AssertResult=no AssertTimestampMonotonic=9000002"),
    testing::HasSubstr("assertions"));
  EXPECT_EQ(verdict_with("Job=21"), "undecided");
  EXPECT_THAT(verdict_with("Job=21", 25h), testing::HasSubstr("has waited"));
}

} // namespace overwatch::monitors
