#pragma once

#include "actors/front/task_intake.hpp"

namespace overwatch {

/// Answers for the users' keys, which the control partition has.
class key_answers {
public:
  key_answers(gateway_context& gateway, const task_intake& intake) : gateway_{gateway}, intake_{intake} {}

  answer<key_record> get(get_key_request x);
  answer<key_record> put(put_key_request x);
  answer<key_record> remove(remove_key_request x);
  answer<key_page> list(list_keys_request x);

private:
  gateway_context& gateway_;
  const task_intake& intake_;
};

} // namespace overwatch
