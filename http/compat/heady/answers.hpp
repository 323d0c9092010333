#pragma once

#include "http/compat/heady/desk.hpp"
#include "http/compat/compat_service.hpp"

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What Heady's routes have in common.
namespace overwatch::http::heady {

/// Why nothing can be ended.
inline constexpr std::string_view no_unfinished_task = "Task not found or already completed";
inline constexpr std::string_view no_open_alert = "Alert not found or already resolved";

/// Requests are limited by what they are for.
enum class purpose : uint8_t { standard, health, execution };

/// The refusal, when too many came from this key or address in the last minute.
std::optional<response> refuse_haste(service& s, const caller& who, purpose x);

/// A handler that is asked only as often as its purpose allows.
template <purpose Purpose, handler Handle>
response limited(service& s, const request& x) {
  auto refused = refuse_haste(s, x.who, Purpose);
  return refused ? std::move(*refused) : Handle(s, x);
}

/// A handler that writes: with `heady.api-key` configured, it needs that key or an access key from every client.
template <purpose Purpose, handler Handle>
response writing(service& s, const request& x) {
  if (!compat_of(s).compat.heady.writes_need_key || x.who.key)
    return limited<Purpose, Handle>(s, x);
  if (auto refused = refuse_haste(s, x.who, Purpose))
    return std::move(*refused);
  return error_response(401, "unauthorized", "heady.api-key is set: send it, or an access key, as x-api-key")
    .header("WWW-Authenticate", "Bearer realm=\"overwatch\"");
}

/// `{"error": "..."}`.
response refusal(int status, std::string_view text);

/// What the gateway said no to: 404 with `missing`, 400 when the request is wrong, 409 when the task is.
response refusal(const caf::error& error, std::string_view missing);

/// The parameter `limit`, when it is there. Heady's has no bound, so one above `most` is `most`.
std::optional<response> read_limit(const request& x, uint32_t most, uint32_t& out);

/// The members of the body; none when it is empty. The answer to a body that is no object.
std::optional<response> read_members(const request& x, json::object& out);

/// The text of a member; nothing when it is missing or null, or is none.
std::optional<std::string> text_member(const json::object& body, std::string_view name);

/// Likewise, but null and what is missing are null.
const json::value* find_member(const json::object& body, std::string_view name);

/// Asks for all at once, and waits for all answers.
template <class Reply, class Request>
std::vector<caf::expected<Reply>> ask_all(service& s, const std::vector<Request>& requests) {
  struct answers {
    std::mutex mutex;
    std::condition_variable all_there;
    std::vector<caf::expected<Reply>> replies;
    size_t missing = 0;
  };
  const milliseconds timeout = s.options.request_timeout;
  auto shared = std::make_shared<answers>();
  shared->replies.assign(requests.size(), no_answer_within(timeout));
  shared->missing = requests.size();
  for (size_t i = 0; i < requests.size(); ++i)
    s.gateway.ask_for<Reply>(requests[i], [shared, i](caf::expected<Reply> reply) {
      std::lock_guard lock{shared->mutex};
      shared->replies[i] = std::move(reply);
      if (--shared->missing == 0)
        shared->all_there.notify_one();
    });
  std::unique_lock lock{shared->mutex};
  shared->all_there.wait_for(lock, timeout, [&] { return shared->missing == 0; });
  return shared->replies; // late answers may still come
}

// The rows of each part; `heady_routes` puts them together.
std::vector<route> task_routes();
std::vector<route> monitoring_routes();
std::vector<route> health_routes();

} // namespace overwatch::http::heady
