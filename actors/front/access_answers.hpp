#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

failure check_secret_hash(const std::string& x); ///< of an access key or a join token

/// Answers for the access keys, which the control partition has, and for whether the cluster is open. The log decides
/// between two that want the same name.
class access_answers {
public:
  explicit access_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<access_reply> list();
  answer<access_key> create(create_access_key_request x);
  answer<access_key> revoke(revoke_access_key_request x);
  answer<access_reply> set_mode(set_access_mode_request x);

private:
  gateway_context& gateway_;
};

} // namespace overwatch
