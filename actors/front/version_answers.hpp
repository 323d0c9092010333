#pragma once

#include "actors/front/gateway_context.hpp"

/// The gateway's responses about the versions of attached workers; see `messages/worker_versions.hpp`.
namespace overwatch {

caf::result<worker_versions_reply> list_worker_versions(gateway_context& gateway, const worker_versions_request& x);
caf::result<retire_version_reply> retire_version(gateway_context& gateway, const retire_version_request& x);
caf::result<drain_worker_reply> drain_worker(gateway_context& gateway, const drain_worker_request& x);

} // namespace overwatch
