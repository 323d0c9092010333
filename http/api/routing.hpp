#pragma once

#include "http/api/service.hpp"

/// Who is notified of the alerts of a monitor or a schedule, and what notifies nobody.
namespace overwatch::http {

/// The receivers that select it, as a JSON array. Empty if the leader does not report its receivers.
std::string receivers_json(service& s, const monitor_record& x);
std::string receivers_json(service& s, const schedule_record& x);

/// Handles `/routing/receivers`, for a monitor or a schedule that need not be stored.
response list_selecting_receivers(service& s, const request& x);

/// Handles `/routing/gaps`.
response list_routing_gaps(service& s, const request& x);

} // namespace overwatch::http
