#include "http/compat/heady/errors.hpp"

#include "http/json/json_text.hpp"

#include <array>
#include <charconv>

namespace overwatch::http::heady {

namespace {

bool is_own_path(std::string_view path) {
  constexpr std::array<std::string_view, 6> roots{"/api/tasks",  "/api/task",    "/api/monitoring",
                                                  "/api/health", "/api/metrics", "/api/queue"};
  for (auto root : roots)
    if (path.substr(0, root.size()) == root && (path.size() == root.size() || path[root.size()] == '/'))
      return true;
  return false;
}

// Of an error in the shape of all others here; nothing when it has another one.
std::optional<std::string> message_of(const std::string& body) {
  json::value value;
  const auto* error = parse_json(body, {}, value) ? nullptr : member_of(&value, "error");
  const auto* message = member_of(error, "code") == nullptr ? nullptr : member_of(error, "message");
  auto text = message == nullptr ? std::nullopt : if_text(*message);
  return text ? std::optional{std::string{*text}} : std::nullopt;
}

uint32_t retry_after(const std::string& headers) {
  constexpr std::string_view name = "Retry-After: ";
  uint32_t out = 1;
  if (auto at = headers.find(name); at != std::string::npos)
    std::from_chars(headers.data() + at + name.size(), headers.data() + headers.size(), out);
  return out;
}

} // namespace

void translate_error(std::string_view method, std::string_view path, bool is_route, response& x) {
  if (x.status < 400 || !is_own_path(path))
    return;
  auto message = message_of(x.body);
  if (!message)
    return;
  x.body.clear();
  object_writer json{x.body};
  if (x.status == 401) {
    json.text("error", "Unauthorized").text("detail", *message).close();
    return;
  }
  if (is_route && x.status < 500 && x.status != 429) {
    json.text("error", *message).close();
    return;
  }
  if (!is_route && (x.status == 404 || x.status == 405))
    message = "Route " + std::string{method} + ' ' + std::string{path} + " not found";
  object_writer error{json.member("error")};
  error.text("message", *message).integer("statusCode", x.status);
  if (x.status == 429)
    error.integer("retryAfter", retry_after(x.headers));
  error.close();
  json.close();
}

} // namespace overwatch::http::heady
