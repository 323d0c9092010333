#include "actors/state/values/attempt_verdict.hpp"

#include "messages/steps.hpp"

#include <gmock/gmock.h>

namespace overwatch {

namespace {

const timestamp verdict_time{std::chrono::hours{500'000}};

struct verdict_row {
  const char* event;
  violation kind;
  bool excused;
  bool may_have_begun;
  bool rollback_failed;
  /// Q: requeue, R: retry, F: fail. For a task with three attempts, a placed command with one on a server, the same on
  /// an edge node, and a rollout's task on either.
  const char* expected;
};

std::string verdicts_of(const attempt_facts& reported) {
  task_spec ordinary;
  ordinary.retry.max_attempts = 3;
  task_spec placed;
  placed.task_type = "user_task";
  placed.retry.max_attempts = 1;
  placed.placement.node = "a";
  auto of_rollout = placed;
  of_rollout.task_type = "custom";
  of_rollout.further.set(starts_once, true);
  const auto verdict = [&](const task_spec& spec, bool on_edge) {
    auto facts = reported;
    facts.on_edge = on_edge;
    const auto x = decide_attempt(spec, {}, facts, verdict_time, 3, 0.5);
    EXPECT_EQ(x.retry_at.has_value(), x.next == attempt_verdict::action::retry);
    return std::string_view{"QRF"}.at(static_cast<size_t>(x.next));
  };
  EXPECT_EQ(verdict(ordinary, false), verdict(ordinary, true));
  EXPECT_EQ(verdict(of_rollout, false), verdict(of_rollout, true));
  return {verdict(ordinary, false), verdict(placed, false), verdict(placed, true), verdict(of_rollout, false)};
}

TEST(AttemptVerdictTest, FollowsTheTableOfTheManual) {
  for (const auto& row : std::initializer_list<verdict_row>{
         {"never reached its handler", violation::lost, true, false, false, "QQQQ"},
         {"stop or drain", violation::exception, true, true, false, "QQFF"},
         {"restore or recovery", violation::lost, true, true, false, "QQFF"},
         {"crash", violation::lost, false, true, false, "RRFF"},
         {"error", violation::exception, false, true, false, "RFFF"},
         {"timeout", violation::timeout, false, true, false, "RFFF"},
         {"stop, and the rollback failed", violation::exception, true, true, true, "FFFF"},
         {"crash, and the rollback failed", violation::lost, false, true, true, "FFFF"},
       })
    EXPECT_EQ(verdicts_of({row.kind, "why", row.excused, row.may_have_begun, false, true, row.rollback_failed}),
              row.expected)
      << row.event;
}

TEST(AttemptVerdictTest, ASuspensionIsNoInterruption) {
  EXPECT_EQ(verdicts_of({violation::exception, std::string{suspension_message}, true}), "QQQQ");
}

TEST(AttemptVerdictTest, ATaskThatIsLostTooOftenIsPoison) {
  task_state state;
  state.lost_in_a_row = 3;
  const auto x = decide_attempt({}, state, {violation::lost, "gone"}, verdict_time, 3, 0.5);
  EXPECT_EQ(x.next, attempt_verdict::action::fail);
  EXPECT_EQ(x.error.kind, violation::poison);
  EXPECT_EQ(x.error.message, "attempts were lost 4 times in a row; last error: gone");
}

} // namespace

} // namespace overwatch
