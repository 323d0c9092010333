#include "actors/state/documents/alert_document.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/unwanted_run.hpp"
#include "messages/alert.hpp"
#include "messages/codec.hpp"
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

TEST(UnwantedRunTest, ARepairOfAResolvedAlertIsCancelledButItsNotificationStarts) {
  played_partition x;
  const auto of_alert = [](task_spec& spec) { spec.origin = {origin_kind::alert, "a"}; };
  const auto repair = [&](task_spec& spec) {
    of_alert(spec);
    spec.unique_key = unique_key_of_repair(spec.id);
  };
  const auto store = [](alert_state state) {
    alert_record record;
    record.state = state;
    return put_command{document_kind::alert, "a", encode(alert_document{encode(record), {}}), {}};
  };
  x.apply({setting_command{std::string{format_setting}, std::to_string(fleet_format)}, store(alert_state::open),
           submit(1, repair), submit(2, repair), submit(3, of_alert)});
  EXPECT_TRUE(x.starts(1));
  x.apply({store(alert_state::resolved)});
  x.start(2);
  EXPECT_EQ(x.status(2), task_status::cancelled);
  EXPECT_TRUE(x.starts(3));
}

} // namespace overwatch::test
