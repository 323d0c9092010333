#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

failure check_secret_hash(const std::string& x); ///< of an access key or a join token

/// Answers for the access keys, which the control partition has, and for whether the cluster is open. The log decides
/// between two that want the same name.
class access_answers {
public:
  explicit access_answers(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<access_reply> list();
  caf::result<access_key> create(create_access_key_request& x);
  caf::result<access_key> revoke(const revoke_access_key_request& x);
  caf::result<access_reply> set_mode(const set_access_mode_request& x);

private:
  /// Calls `then` with all there is, hashes included.
  template <class Reply, class Then>
  void with_all(Then then, caf::typed_response_promise<Reply> promise);
  void add(access_key key, const access_reply& present, caf::typed_response_promise<access_key> promise);

  gateway_context& gateway_;
};

} // namespace overwatch
