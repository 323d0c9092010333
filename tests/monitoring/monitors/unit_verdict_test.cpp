#include "runtime/monitoring/monitors/unit_verdict.hpp"

#include <gmock/gmock.h>

namespace overwatch::monitors {

using namespace std::chrono_literals;

namespace {

// `properties` are separated by blanks, and override those of a service that became active at second 1.
std::string unit_verdict_of(std::string properties, const unit_context& context = {1h}) {
  std::replace(properties.begin(), properties.end(), ' ', '\n');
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

} // namespace overwatch::monitors
