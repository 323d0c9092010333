#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "messages/delivery.hpp"

#include <algorithm>

/// Who is told of alerts: their names and kinds, and whether a message arrives. They are named in the configuration
/// alone, and their addresses are nobody's business.
namespace overwatch::http {

namespace {

constexpr milliseconds receiver_status_timeout{1'500}; // the list is also wanted while there is no leader

response list_receivers(service& s, const request&) {
  auto reply = s.gateway.ask<deliveries_reply>(deliveries_request{}, receiver_status_timeout);
  const auto known = reply ? std::move(reply->receivers) : std::vector<receiver_status>{};
  response out;
  object_writer json{out.body};
  auto& list = json.member("receivers");
  append_array(list, s.options.configuration()->receivers, [&](const auto& receiver) {
    object_writer one{list};
    const auto found =
      std::find_if(known.begin(), known.end(), [&](const auto& x) { return x.name == receiver.first; });
    const auto status = found == known.end() ? receiver_status{} : *found;
    one.text("name", receiver.first)
      .text("kind", receiver.second)
      .text("status", found == known.end()   ? "unknown"
                      : status.failing_since ? "failing"
                                             : "ok")
      .time("failing_since", status.failing_since)
      .text_or_null("error", status.error)
      .close();
  });
  json.close();
  return out;
}

// Also ends the receiver's pause. If this fails, the next notification that the receiver accepts resolves the alert.
void resolve_receiver_alert(service& s, const request& x) {
  s.gateway.ask<deliveries_reply>(retry_deliveries_request{x.values.front()}, receiver_status_timeout);
  alerts_request open;
  open.resource_type = receiver_resource_type;
  const auto page = s.gateway.ask<alert_page>(open, receiver_status_timeout);
  if (!page)
    return;
  for (const auto& alert : page->alerts)
    if (alert.resource_id == x.values.front() && alert.monitor.empty() && alert.metric.empty())
      s.ask<alert_record>(change_alert_request{alert.id, alert_action::resolve, author(x.who, {}),
                                               "the receiver accepted a test notification"});
}

// That a receiver refused is the answer to the question, not a failure of the request.
response test_receiver(service& s, const request& x) {
  auto reply = s.ask<try_receiver_reply>(try_receiver_request{x.values.front()});
  if (!reply)
    return error_response(reply.error());
  if (reply->taken)
    resolve_receiver_alert(s, x);
  response out;
  object_writer json{out.body};
  json.text("receiver", x.values.front()).boolean("taken", reply->taken).text("answer", reply->answer).close();
  return out;
}

} // namespace

std::vector<route> receiver_routes() {
  return {
    {"GET", "/api/overwatch/receivers", needs::viewer, "", list_receivers},
    {"POST", "/api/overwatch/receivers/{name}/test", needs::operator_, "", test_receiver},
  };
}

} // namespace overwatch::http
