#include "actors/state/format.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

TEST(UnwantedRunTest, ARunOfADeletedScheduleIsCancelledInsteadOfStarted) {
  for (const auto format : {rollout_format, fleet_format}) {
    played_partition x;
    const auto of_schedule = [](task_spec& spec) { spec.origin = {origin_kind::schedule, "sweep"}; };
    x.apply({setting_command{std::string{format_setting}, std::to_string(format)},
             put_command{document_kind::schedule, "sweep", "stored", {}}, submit(1, of_schedule),
             submit(2, of_schedule)});
    EXPECT_TRUE(x.starts(1));
    x.apply({put_command{document_kind::schedule, "sweep", {}, {}}});
    x.start(2);
    EXPECT_EQ(x.status(1), task_status::running);
    EXPECT_EQ(x.status(2), format == fleet_format ? task_status::cancelled : task_status::running);
  }
}

} // namespace overwatch::test
