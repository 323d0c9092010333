#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/object.hpp>
#include <string>

namespace overwatch::cli {

/// The words for an action in its summary, such as "cancel" and "cancelled".
struct bulk_verb {
  const char* present;
  const char* past;
};

/// Posts a bulk request, follows its cursor to the end, and prints the sums of the responses. Returns `refused` if
/// the action failed for any task, but not after a dry run. Throws `command_failure`.
exit_code run_bulk_request(const command_context& context, const std::string& path, boost::json::object body,
                           bulk_verb verb);

} // namespace overwatch::cli
