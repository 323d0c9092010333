#include "http/json/json_text.hpp"
#include "http/api/service.hpp"

/// Who is told of alerts: their names and kinds, and whether a message arrives. They are named in the configuration
/// alone, and their addresses are nobody's business.
namespace overwatch::http {

namespace {

response list_receivers(service& s, const request&) {
  response out;
  object_writer json{out.body};
  auto& list = json.member("receivers");
  append_array(list, s.options.configuration()->receivers, [&](const auto& receiver) {
    object_writer one{list};
    one.text("name", receiver.first).text("kind", receiver.second).close();
  });
  json.close();
  return out;
}

// That a receiver refused is the answer to the question, not a failure of the request.
response test_receiver(service& s, const request& x) {
  auto reply = s.ask<try_receiver_reply>(try_receiver_request{x.values.front()});
  if (!reply)
    return error_response(reply.error());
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
