#include "http/compat/heady/answers.hpp"

#include "http/json/json_text.hpp"
#include "http/compat/compat_service.hpp"

#include <algorithm>

namespace overwatch::http::heady {

std::optional<response> refuse_haste(service& s, const caller& who, purpose x) {
  const auto& options = compat_of(s).compat.heady;
  auto limit = x == purpose::health      ? options.health_per_minute
               : x == purpose::execution ? options.executions_per_minute
                                         : options.requests_per_minute;
  if (limit == 0)
    return std::nullopt;
  // Each purpose has a count of its own: who looks at the health often can still work.
  auto name = std::to_string(static_cast<int>(x)) + (who.key ? " key " + who.key->name : ' ' + who.address);
  auto state = compat_of(s).heady_desk.requests.take(name, limit);
  if (state.allowed)
    return std::nullopt;
  problem out{429, "rate_limited", "Too many requests: " + std::to_string(limit) + " a minute are allowed here", {}};
  out.retry_after = std::max(state.seconds_to_next, 1U);
  return error_response(out);
}

response refusal(int status, std::string_view text) {
  response out;
  out.status = status;
  object_writer{out.body}.text("error", text).close();
  return out;
}

response refusal(const caf::error& error, std::string_view missing) {
  auto x = describe(error);
  switch (x.code) {
  case ec::not_found:
    return refusal(404, missing);
  case ec::invalid:
  case ec::unknown_type:
    return refusal(400, to_problem(x).message);
  case ec::conflict:
    return refusal(409, x.message);
  default:
    return error_response(error);
  }
}

std::optional<response> read_limit(const request& x, uint32_t most, uint32_t& out) {
  error_list errors;
  int64_t limit = out;
  x.parameters.read_integer("limit", 1, INT32_MAX, limit, errors);
  if (!errors.empty())
    return refusal(400, errors.summary());
  out = static_cast<uint32_t>(std::min<int64_t>(limit, most));
  return std::nullopt;
}

std::optional<response> read_members(const request& x, json::object& out) {
  if (x.body.empty())
    return std::nullopt;
  json::value value;
  if (auto error = parse_bounded_json(x.body, {}, value))
    return refusal(400, error->message);
  if (!value.is_object())
    return refusal(400, "the body has to be a JSON object");
  out = std::move(value.as_object());
  return std::nullopt;
}

const json::value* find_member(const json::object& body, std::string_view name) {
  const auto* found = body.if_contains(json::string_view{name.data(), name.size()});
  return found == nullptr || found->is_null() ? nullptr : found;
}

std::optional<std::string> text_member(const json::object& body, std::string_view name) {
  const auto* found = find_member(body, name);
  auto text = found == nullptr ? std::nullopt : if_text(*found);
  return text ? std::optional{std::string{*text}} : std::nullopt;
}

} // namespace overwatch::http::heady

namespace overwatch::http {

std::vector<route> heady_routes() {
  auto out = heady::task_routes();
  for (const auto& more : {heady::monitoring_routes(), heady::health_routes()})
    out.insert(out.end(), more.begin(), more.end());
  for (auto& row : out)
    row.described.has_heady_errors = true;
  return out;
}

} // namespace overwatch::http
