#pragma once

#include "actors/state/values/format.hpp"
#include "messages/actors.hpp"

#include <cstdint>

/// The task options that a node of an older release would accept and ignore. A cluster with such a node refuses them,
/// in whichever request the task is.
namespace overwatch {

struct newer_feature {
  uint32_t format = first_format; ///< once this is in force, all members know the feature
  uint32_t protocol = 0;          ///< of the first release that knows it
  const char* field = "";         ///< within the task
};

/// The newest feature that a task uses.
newer_feature feature_of(const submission& x);

/// The same over all tasks of a request. The tasks of a `submit_request` are refused one by one instead.
template <class Request>
newer_feature feature_of(const Request&) {
  return {};
}
newer_feature feature_of(const import_request& x);
newer_feature feature_of(const submit_workflow_request& x);
newer_feature feature_of(const write_steps_request& x);
newer_feature feature_of(const put_schedule_request& x);
newer_feature feature_of(const put_monitor_request& x);
newer_feature feature_of(const create_rollout_request& x);

} // namespace overwatch
