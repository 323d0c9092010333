#include "tests/cli/doctor/made_subject.hpp"

namespace overwatch::cli::doctor {

using testing::ElementsAre;
using testing::StartsWith;

TEST(DoctorClockTest, ComparesNodesWithTheOneThatAnswers) {
  const auto x = answering({{"/cluster", R"({"node":"a","nodes":[{"name":"a","status":"up","clock_offset_ms":9999},
    {"name":"b","status":"up","clock_offset_ms":-700},{"name":"c","status":"up","clock_offset_ms":90000},
    {"name":"d","status":"up","clock_offset_ms":20},{"name":"e","status":"down","clock_offset_ms":90000}]})"}});
  EXPECT_THAT(found_by(check_clock, x),
              ElementsAre(StartsWith("warning: the clock of b is 700 ms behind that of a"),
                          StartsWith("problem: the clock of c is 1m 30s ahead of that of a")));
}

TEST(DoctorClockTest, ASlowAnswerIsNoWrongClock) {
  auto x = answering({});
  x.answers.clock_ahead = 2;
  x.answers.clock_doubt = 1.8;
  EXPECT_THAT(found_by(check_clock, x), ElementsAre(StartsWith("good: ")));
  x.answers.clock_doubt = 0.1;
  EXPECT_THAT(found_by(check_clock, x),
              ElementsAre(StartsWith("warning: the node's clock is 2.00 s ahead of this machine's")));
}

TEST(DoctorClockTest, SaysWhenNothingSetsIt) {
  auto x = answering({});
  x.here = true;
  x.clock_synchronised = false;
  EXPECT_THAT(found_by(check_clock, x), ElementsAre(StartsWith("warning: this machine's clock is not synchronised")));
  x.clock_synchronised = true;
  EXPECT_THAT(found_by(check_clock, x), ElementsAre("good: synchronised"));
}

} // namespace overwatch::cli::doctor
