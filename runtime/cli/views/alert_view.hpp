#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/value.hpp>

/// How alerts look, and how the story of one is told.
namespace overwatch::cli {

void print_alerts(const console& console, const boost::json::array& alerts, timestamp now);

/// What is wrong, since when, and everything that was done about it: with the logs of the tasks that were to mend it,
/// for which `client` is asked.
void print_story(const command_context& context, const rest_client& client, const boost::json::value& alert);

/// `2 open; the newest: web: latency_ms is 1500 ms`
std::string open_alerts_text(const boost::json::value& page);

/// `failing since TIME: ERROR` for an entry of `GET /receivers`; empty unless the receiver fails.
std::string receiver_failure_text(const boost::json::value& receiver);

} // namespace overwatch::cli
