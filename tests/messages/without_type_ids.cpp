// Like a file of a user's program that includes only the header of the type that it sends.

#include "messages/requests.hpp"

#include <caf/mailbox_element.hpp>
#include <caf/make_message.hpp>

namespace overwatch::test {

caf::mailbox_element_ptr wrap_without_type_ids(task_record x) {
  return caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, std::move(x));
}

} // namespace overwatch::test
