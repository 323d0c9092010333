#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// The gateway's responses about the versions of attached workers; see `messages/worker_versions.hpp`.
///
/// A change is proposed even if it changes nothing, so that its reply waits for an earlier request that is in progress.
class version_answers {
public:
  explicit version_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<worker_versions_reply> list(worker_versions_request x);
  answer<retire_version_reply> retire(retire_version_request x);
  answer<drain_worker_reply> drain(drain_worker_request x);
  answer<declare_reply> declare(declare_request x);

private:
  gateway_context& gateway_;
};

} // namespace overwatch
