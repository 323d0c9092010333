#include "runtime/monitoring/notify/replies.hpp"

#include "config/text/json.hpp"
#include "config/text/strings.hpp"
#include "runtime/monitoring/notify/sentences.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

namespace overwatch {

namespace {

constexpr double ms_per_second = 1'000;

/// A response, with its body parsed.
class parsed_reply {
public:
  parsed_reply(const web_reply& reply, std::string_view url)
    : status{reply.status}, text{strings::trim(reply.body)}, url{url} {
    if (parse_json(text, {}, json_))
      json_ = nullptr;
  }

  /// Null: the body has no such member.
  const boost::json::value* at(const char* pointer) const {
    boost::system::error_code ignored;
    return json_.find_pointer(pointer, ignored);
  }
  std::string text_at(const char* pointer) const {
    return std::string{at(pointer) == nullptr ? "" : if_text(*at(pointer)).value_or("")};
  }
  std::optional<double> number_at(const char* pointer) const {
    return at(pointer) == nullptr ? std::nullopt : number_of(*at(pointer));
  }
  bool has_flag(const char* pointer, bool value) const {
    return at(pointer) != nullptr && at(pointer)->is_bool() && at(pointer)->get_bool() == value;
  }

  bool is_json_object() const { return json_.is_object(); }
  bool is_html() const {
    const auto front = strings::lower(text.substr(0, max_answer_bytes));
    return front.starts_with('<') && (front.contains("<html") || front.contains("<!doctype html"));
  }

  int status;
  std::string_view text;
  std::string_view url; ///< as requested

private:
  boost::json::value json_;
};

/// What a service reports in its response.
struct service_verdict {
  bool confirmed = false;           ///< counts only with a status of 2xx
  std::string reason{};             ///< empty: `common_reason` finds it
  std::optional<int> status{};      ///< of a failure that came with a status of 2xx
  std::optional<double> pause_ms{}; ///< replaces the header Retry-After
};

constexpr int wrapped_refusal = 400;
constexpr int request_timeout_status = 408;
constexpr int rate_limit_status = 429;

// Any 2xx counts, because a webhook has no confirmation. A page with a form is that of a login proxy.
service_verdict webhook_verdict(const parsed_reply& x) {
  return {!x.is_html() || !strings::lower(x.text).contains("<form")};
}

// The response to `POST /api/v2/alerts` is empty. Compatible servers respond with JSON.
service_verdict alertmanager_verdict(const parsed_reply& x) {
  return {!x.is_html() && x.text_at("/status") != "error"};
}

// The response is the published message.
service_verdict ntfy_verdict(const parsed_reply& x) {
  return {!x.text_at("/id").empty() || x.text_at("/event") == "message"};
}

// An incoming webhook responds with `ok` or the name of an error, and the Web API with JSON and the status 200.
// Rocket.Chat, which takes the same messages, has `success`.
service_verdict slack_verdict(const parsed_reply& x) {
  service_verdict result{x.text == "ok" || x.has_flag("/ok", true) || x.has_flag("/success", true)};
  if (const auto error = x.text_at("/error"); x.has_flag("/ok", false))
    result.status = error == "ratelimited" || error == "rate_limited" ? rate_limit_status : wrapped_refusal;
  return result;
}

// With `wait=true` the response is the stored message, and without it 204. Pauses are in milliseconds before API
// version 8, and otherwise in seconds.
service_verdict discord_verdict(const parsed_reply& x) {
  constexpr int no_content = 204;
  constexpr long first_with_seconds = 8;
  constexpr std::string_view versioned = "/api/v";
  service_verdict result{x.status == no_content || !x.text_at("/id").empty()};
  const auto at = x.url.find(versioned);
  const auto version = at == std::string_view::npos
                         ? first_with_seconds
                         : std::strtol(std::string{x.url.substr(at + versioned.size())}.c_str(), nullptr, 10);
  if (const auto pause = x.number_at("/retry_after"))
    result.pause_ms = version >= first_with_seconds ? *pause * ms_per_second : *pause;
  return result;
}

// A workflow responds with 202 and no body, unless it defines a response. A connector always responds with 200: with
// the number of messages sent, or with a sentence that has the real status.
service_verdict teams_verdict(const parsed_reply& x) {
  constexpr int accepted = 202;
  constexpr std::string_view wrapped = "HTTP error ";
  if (const auto at = x.text.find(wrapped); at != std::string_view::npos) {
    const auto status = std::strtol(std::string{x.text.substr(at + wrapped.size(), 3)}.c_str(), nullptr, 10);
    return {false, {}, status >= wrapped_refusal ? std::optional{static_cast<int>(status)} : std::nullopt};
  }
  return {x.text.find_first_not_of("0123456789") == std::string_view::npos || strings::lower(x.text) == "ok" ||
          (x.is_json_object() ? x.at("/error") == nullptr : x.status == accepted && !x.is_html())};
}

// Every response of the Bot API has `ok`, and a failure has `description` and perhaps `parameters`.
service_verdict telegram_verdict(const parsed_reply& x) {
  service_verdict result{x.has_flag("/ok", true)};
  if (const auto seconds = x.number_at("/parameters/retry_after"))
    result.pause_ms = *seconds * ms_per_second;
  if (x.has_flag("/ok", false))
    result.status = result.pause_ms ? rate_limit_status : wrapped_refusal;
  if (const auto* chat = x.at("/parameters/migrate_to_chat_id"))
    result.reason = x.text_at("/description") + "; set to = [\"" + json_of(*chat) + "\"]";
  return result;
}

service_verdict verdict_of_kind(std::string_view kind, const parsed_reply& x) {
  constexpr std::array<std::pair<std::string_view, service_verdict (*)(const parsed_reply&)>, 6> services{{
    {"alertmanager", alertmanager_verdict},
    {"ntfy", ntfy_verdict},
    {"slack", slack_verdict},
    {"discord", discord_verdict},
    {"teams", teams_verdict},
    {"telegram", telegram_verdict},
  }};
  const auto found = std::ranges::find_if(services, [kind](const auto& y) { return y.first == kind; });
  return found == services.end() ? webhook_verdict(x) : found->second(x);
}

/// The error message in a JSON body, the title of a web page, or else the body.
std::string common_reason(const parsed_reply& x) {
  constexpr std::string_view title = "<title>";
  for (const auto* pointer : {"/description", "/error", "/error/message", "/errors/0", "/message"})
    if (auto text = x.text_at(pointer); !text.empty())
      return text;
  if (!x.is_html())
    return std::string{x.text};
  const auto begin = strings::lower(x.text).find(title);
  if (begin == std::string::npos)
    return "a web page";
  const auto rest = x.text.substr(begin + title.size());
  return "a web page with the title \"" + std::string{strings::trim(rest.substr(0, rest.find('<')))} + '"';
}

milliseconds bounded_pause(double ms) {
  return milliseconds{
    static_cast<int64_t>(std::clamp(ms, 0.0, static_cast<double>(milliseconds{longest_retry_after}.count())))};
}

} // namespace

delivery classify_reply(std::string_view kind, const web_reply& reply, const receiver_secrets& secrets) {
  if (reply.status == 0)
    return delivery::failed(reply.problem, true);
  const parsed_reply parsed{reply, secrets.url};
  const auto verdict = verdict_of_kind(kind, parsed);
  const auto is_success = reply.status / 100 == 2;
  auto answer = one_line(secrets.hidden_in(reply.body), max_answer_bytes);
  const auto http = "HTTP " + std::to_string(reply.status);
  if (is_success && verdict.confirmed)
    return {true, false, std::to_string(reply.status) + (answer.empty() ? "" : " " + answer), {}};
  if (reply.status / 100 == 3)
    return delivery::failed(http + ": redirected" + (reply.moved.empty() ? "" : " to " + reply.moved) +
                              ". Redirects are not followed; configure the new URL",
                            false, std::move(answer));
  auto reason =
    one_line(secrets.hidden_in(verdict.reason.empty() ? common_reason(parsed) : verdict.reason), max_reason_bytes);
  if (is_success && !verdict.status)
    return delivery::failed(
      http + ", but the response does not confirm the delivery: " + (reason.empty() ? "it is empty" : reason) +
        "; check the receiver's URL and kind, and any login proxy in front of it",
      true, std::move(answer));
  const auto status = is_success ? *verdict.status : reply.status;
  const auto again = status / 100 == 5 || status == rate_limit_status || status == request_timeout_status;
  if (reason.empty() && !again)
    reason = "check the receiver's URL, credentials and kind";
  auto result = delivery::failed(http + (is_success ? ", but the response reports a failure" : "") +
                                   (reason.empty() ? "" : ": ") + reason,
                                 again, std::move(answer));
  if (again)
    result.retry_after = verdict.pause_ms ? bounded_pause(*verdict.pause_ms) : reply.retry_after;
  return result;
}

} // namespace overwatch
