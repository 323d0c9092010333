#include "messages/type_ids.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/result.hpp>
#include <gtest/gtest.h>

namespace overwatch::test {

caf::mailbox_element_ptr wrap_without_type_ids(task_record x);

TEST(MessageTypeTest, FilesWithAndWithoutTheTypeIdsExchangeMessages) {
  caf::actor_system_config config;
  add_messages(config);
  caf::actor_system system{config};
  task_record task;
  task.spec.id = {7, 8};
  for (const auto& sent : {wrap_without_type_ids(task)->move_content_to_message(), caf::make_message(task)}) {
    std::vector<char> bytes;
    ASSERT_FALSE((caf::binary_serializer{system, bytes}(sent)));
    caf::message received;
    ASSERT_FALSE((caf::binary_deserializer{system, bytes}(received)));
    ASSERT_TRUE(received.match_elements<task_record>());
    EXPECT_EQ(received.get_as<task_record>(0).spec.id, task.spec.id);
  }
}

// Otherwise all still works, but compiles a tenth slower.
TEST(MessageTypeTest, TheTemplatesOfCafUseOurClasses) {
  EXPECT_EQ(to_string(caf::result<get_request>{get_request{}}.value), "(overwatch.get_request)");
  const auto element = caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, get_request{});
  EXPECT_NE(dynamic_cast<boxed_element*>(element.get()), nullptr);
}

} // namespace overwatch::test
