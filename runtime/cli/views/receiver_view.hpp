#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/value.hpp>

#include <string>
#include <vector>

/// How receivers and their tests are shown.
namespace overwatch::cli {

/// `list`: the response to `GET /receivers`.
void print_receivers(const console& console, const boost::json::value& list);

void print_receiver(const console& console, const boost::json::value& receiver);

/// Prints the response to a test, and returns whether the receiver accepted it.
exit_code print_receiver_test(const command_context& context, const std::string& name, const rest_reply& reply);

/// Sentences about alerts that reach nobody: because no receiver is active, or because a restore has paused some.
/// With `gaps`, the response to `GET /routing/gaps`, also about what no receiver selects and selectors without a match.
std::vector<std::string> receiver_notices(const boost::json::value& list, const boost::json::value& gaps = {});

/// Who is notified of the alerts of a monitor or schedule. Empty if the node did not report it.
std::string notified_text(const boost::json::value& definition);

/// Prints that as a line of its own.
void print_notified(const console& console, const boost::json::value& definition);

} // namespace overwatch::cli
