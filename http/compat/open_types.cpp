#include "http/compat/open_types.hpp"

#include "http/compat/compat_service.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

caf::error declare(service& s, const std::string& type) {
  auto declared = s.ask<settings_reply>(settings_request{{{"task_types." + type, "1"}}});
  return declared ? caf::error{} : std::move(declared.error());
}

// When nobody can say, the submit will.
bool is_known(service& s, const std::string& type) {
  auto reply = s.ask<pools_reply>(pools_request{});
  if (!reply)
    return true;
  const auto& idle = reply->types_without_handler;
  return std::find(idle.begin(), idle.end(), type) != idle.end() ||
         std::any_of(reply->pools.begin(), reply->pools.end(),
                     [&](const auto& pool) { return pool.task_type == type; });
}

} // namespace

// The submit of an unknown type waits for a moment, because the worker that brings it may just be starting. So a new
// one is declared before.
caf::expected<submit_receipt> submit_of_any_type(service& s, const submission& task) {
  const auto& type = task.spec->task_type;
  if (!compat_of(s).types.contains(type) && !is_known(s, type))
    if (auto error = declare(s, type))
      return error;
  auto receipt = s.gateway.submit(task, s.options.request_timeout);
  if (!receipt && describe(receipt.error()).code == ec::unknown_type) { // it was removed
    if (auto error = declare(s, type))
      return error;
    receipt = s.gateway.submit(task, s.options.request_timeout);
  }
  if (receipt)
    compat_of(s).types.add(type);
  return receipt;
}

} // namespace overwatch::http
