#include "runtime/monitoring/monitors/overdue_handlers.hpp"

#include <gmock/gmock.h>

namespace overwatch::monitors {

TEST(OverdueHandlersTest, AlertNamesTheWorkerAndTheLockUntilTheHandlerEnds) {
  overdue_handlers handlers;
  type_health_reply reply;
  reply.overdue.push_back({task_id{1, 2}, "deposit", "a:7", "account-7"});
  const auto bad = handlers.find(reply, now()).at(0).values.at(0);
  EXPECT_EQ(bad.number, 1);
  EXPECT_THAT(bad.note, testing::AllOf(testing::HasSubstr("worker a:7"), testing::HasSubstr("account-7")));
  EXPECT_EQ(handlers.find(type_health_reply{}, now()).at(0).values.at(0).number, 0);
}

} // namespace overwatch::monitors
