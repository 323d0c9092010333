#include "runtime/tasks/mcp/web_link.hpp"

#include "config/settings/url_host.hpp"
#include "http/transport/door_visitor.hpp"
#include "runtime/cli/client/sse_parser.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/tasks/mcp/rpc.hpp"
#include "runtime/monitoring/notify/secrets.hpp"
#include "runtime/platform/system/curl_setup.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <vector>

namespace overwatch::mcp {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds dial_limit{5'000};
constexpr milliseconds short_limit{5'000};  // of a notification
constexpr milliseconds resume_pause{1'000}; // unless the server names another
constexpr milliseconds shortest_resume{10};
constexpr milliseconds look_for_end{100};
constexpr uint32_t most_failed_resumes = 5;  // in a row
constexpr size_t shown_bytes = 200;          // of an answer that nobody expected
constexpr size_t searched_bytes = 16 * 1024; // for secrets, so that none is cut in two before it is hidden

struct web_settings {
  std::string url;
  std::string token;
  std::string ca_file;
};

// One HTTP request, and what came.
struct web_transfer {
  CURLcode code = CURLE_OK;
  long status = 0;
  bool is_stream = false;
  std::string body; // unless it is a stream; cut off just above `longest_message`
  cli::sse_parser events{longest_message};
};

// One message to the server, through all the transfers that its answer takes.
struct exchange {
  int64_t id = 0; // of the question; 0: a notification
  const question* asked = nullptr;
  std::function<void(const std::string&)> respond; // to a request of the server; may be empty
  steady::time_point until = steady::time_point::max();
  web_transfer transfer; // the newest
  std::string session;
  std::string last_event; // where the stream can be resumed
  milliseconds resume_after = resume_pause;
  std::string unread; // why an event could not be parsed
  std::optional<reply> answer;
  bool tools_changed = false;
  bool stopped = false;

  // Why `text` could not be parsed; empty when it could. A transfer belongs to one request, so a response without an id
  // is for that request, unless it `needs_id`.
  std::string take(std::string_view text, bool needs_id = false) {
    message_reader reader;
    reader.feed(text);
    for (auto& message : reader.finish()) {
      if (message.answer && !answer && (message.answered ? *message.answered == id : !needs_id))
        answer = std::move(message.answer);
      else if (!message.response.empty() && respond)
        respond(message.response);
      else if (message.method == "notifications/tools/list_changed")
        tools_changed = true;
      else if (!message.method.empty() && asked != nullptr && asked->heard)
        asked->heard(message.method, message.parameters);
    }
    return reader.problem();
  }

  void take_events(std::string_view piece) {
    auto& events = transfer.events;
    events.feed(piece, [this](const cli::sse_event& event) {
      auto problem = take(event.data);
      if (!problem.empty() && !event.data.empty() && (event.name.empty() || event.name == "message"))
        unread = std::move(problem);
      return true;
    });
    if (!events.last_id().empty())
      last_event = events.last_id();
    resume_after = events.pause().value_or(resume_after);
    if (!answer && events.overflowed())
      answer = unreadable_reply(too_large_text());
  }
};

size_t take_web_body(char* data, size_t size, size_t count, void* context) {
  auto& x = *static_cast<exchange*>(context);
  const std::string_view piece{data, size * count};
  if (x.transfer.is_stream)
    x.take_events(piece);
  else
    x.transfer.body += piece;
  return x.transfer.body.size() > longest_message ? 0 : piece.size();
}

// The server is busy or out of reach: the same request may succeed later.
bool is_temporary_status(long status) { return status == 408 || status == 429 || (status >= 502 && status <= 504); }

size_t take_web_header(char* data, size_t size, size_t count, void* context) {
  auto& x = *static_cast<exchange*>(context);
  const std::string_view line{data, size * count};
  const auto [name, value] = parse_header_line(line);
  if (name == "mcp-session-id")
    x.session = value;
  else if (name == "content-type")
    x.transfer.is_stream = http::says(value.substr(0, 17), "text/event-stream");
  return line.size();
}

// Ends the transfer once the answer is there: a server may keep the stream open.
int watch_web(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  auto& x = *static_cast<exchange*>(context);
  x.stopped = x.stopped || (x.asked != nullptr && x.asked->stop && x.asked->stop()) || steady::now() >= x.until;
  return x.stopped || x.answer ? 1 : 0;
}

class web_link : public link {
public:
  explicit web_link(web_settings x) : settings_{std::move(x)}, host_{url_host(settings_.url)} {}

  ~web_link() override {
    if (session().empty())
      return;
    exchange farewell;
    farewell.until = steady::now() + short_limit;
    send("DELETE", {}, {}, farewell);
  }

  reply ask(question x) override {
    exchange own;
    own.id = next_id_++;
    own.asked = &x;
    if (x.limit.count() > 0)
      own.until = steady::now() + x.limit;
    const auto adopt_session = [this, &own, greets = x.method == "initialize"] {
      const std::lock_guard lock{mutex_};
      if (greets)
        session_ = own.session;
    };
    own.respond = [&](const std::string& response) { // at once: the server may wait for it before it answers
      adopt_session();
      post(response);
    };
    auto problem = send("POST", request_text(own.id, x.method, std::move(x.parameters)), {}, own);
    adopt_session();
    const auto was_accepted = has_stream(own);
    if (was_accepted)
      problem = resume(own);
    if (own.tools_changed)
      tools_changed_ = true;
    if (!own.answer && !own.stopped && !own.unread.empty())
      own.answer = unreadable_reply(own.unread);
    if (own.answer)
      own.answer->problem = without_secrets(std::move(own.answer->problem));
    if (own.answer)
      return std::move(*own.answer);
    reply out;
    out.problem = problem.empty() ? host_ + " closed the stream before the response" : std::move(problem);
    if (own.stopped) {
      out.what = reply::fate::stopped;
      out.problem = host_ + " did not respond in time";
    } else {
      tools_changed_ = true; // it may have started anew, and know nothing of this session
    }
    // Since 2026-07-28 the end of the connection cancels. Before that a lost call would go on beside its repetition.
    if ((own.stopped || (was_accepted && !gone_)) && x.method != "initialize" && x.headers.empty())
      tell("notifications/cancelled",
           {{"requestId", own.id}, {"reason", own.stopped ? "the task was stopped" : "the connection was lost"}});
    return out;
  }

  void tell(std::string_view method, json::object parameters) override {
    post(notification_text(method, std::move(parameters)));
  }

  void use_version(std::string version) override {
    const std::lock_guard lock{mutex_};
    version_ = std::move(version);
  }

  bool alive() const override { return !gone_; }
  bool take_change() override { return tools_changed_.exchange(false); }

private:
  std::string session() const {
    const std::lock_guard lock{mutex_};
    return session_;
  }

  // Servers repeat in their errors what they were sent.
  std::string without_secrets(std::string text) const {
    receiver_secrets secrets;
    secrets.url = settings_.url;
    secrets.token = settings_.token;
    return secrets.hidden_in(std::move(text));
  }

  static bool has_stream(const exchange& x) { return x.transfer.is_stream && x.transfer.status == 200; }

  // A server may end the stream before the answer, any number of times, and send the rest to a client that polls. Only
  // the limit of the request ends that. Returns why there is no answer, when there is more to say than that.
  std::string resume(exchange& x) {
    std::string problem;
    uint32_t failures = 0;
    while (!x.answer && !x.last_event.empty() && failures < most_failed_resumes) {
      if (pause(x, std::max(x.resume_after, failures > 0 ? resume_pause : shortest_resume)))
        break;
      problem = send("GET", {}, x.last_event, x);
      if (x.transfer.status != 0 && !has_stream(x) && !is_temporary_status(x.transfer.status))
        break;
      failures = has_stream(x) ? 0 : failures + 1;
    }
    return problem;
  }

  // True when nobody wants the answer any more.
  static bool pause(exchange& x, milliseconds length) {
    const auto until = steady::now() + length;
    std::mutex mutex;
    std::condition_variable never;
    std::unique_lock lock{mutex};
    while (watch_web(&x, 0, 0, 0, 0) == 0) {
      if (steady::now() >= until)
        return false;
      never.wait_until(lock, std::min(until, steady::now() + look_for_end), [] { return false; });
    }
    return true;
  }

  void post(const std::string& text) {
    exchange own;
    own.until = steady::now() + short_limit;
    send("POST", text, {}, own);
  }

  curl_list headers(const question* asked, const std::string& last_event) const {
    std::vector<std::string> lines{"Content-Type: application/json", "Accept: application/json, text/event-stream",
                                   "Expect:"};
    if (asked != nullptr)
      lines.insert(lines.end(), asked->headers.begin(), asked->headers.end());
    const std::lock_guard lock{mutex_};
    if (!settings_.token.empty())
      lines.push_back("Authorization: Bearer " + settings_.token);
    if (!session_.empty())
      lines.push_back("Mcp-Session-Id: " + session_);
    if (!version_.empty())
      lines.push_back("MCP-Protocol-Version: " + version_);
    if (!last_event.empty())
      lines.push_back("Last-Event-ID: " + last_event);
    return make_curl_list(lines);
  }

  // Empty, or why there is no answer.
  std::string send(const char* method, const std::string& body, const std::string& last_event, exchange& x) {
    x.transfer = {}; // an event that the last connection left unfinished is sent again
    const auto opened = make_curl_handle();
    if (!opened)
      return "cannot initialize libcurl";
    auto* handle = opened.get();
    const auto list = headers(x.asked, last_event);
    configure_curl(handle, {settings_.url, dial_limit, {}, settings_.ca_file});
    curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(handle, CURLOPT_HTTPHEADER, list.get());
    curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, take_web_body);
    curl_easy_setopt(handle, CURLOPT_WRITEDATA, &x);
    curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, take_web_header);
    curl_easy_setopt(handle, CURLOPT_HEADERDATA, &x);
    set_progress_callback(handle, watch_web, &x);
    if (!body.empty())
      set_request_body(handle, body);
    x.transfer.code = perform_transfer(handle);
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &x.transfer.status);
    if (x.answer || x.stopped || has_stream(x))
      return {};
    return evaluate(x, !last_event.empty());
  }

  // Of a transfer that is not an event stream. Sets the answer where the server gave one, however unusable.
  std::string evaluate(exchange& x, bool resumes) {
    const auto& got = x.transfer;
    if (!resumes && (got.code == CURLE_COULDNT_CONNECT || got.code == CURLE_COULDNT_RESOLVE_HOST))
      gone_ = true;
    if (got.code != CURLE_OK && got.body.size() <= longest_message)
      return "the request to " + host_ + " failed: " + curl_easy_strerror(got.code);
    const auto has_session = !session().empty();
    if (got.status == 404 && has_session) {
      gone_ = true;
      return host_ + " no longer recognizes this session";
    }
    // Many servers reject a session that they do not know with 400.
    const auto is_denied = got.status == 401 || got.status == 403;
    const auto is_lost = resumes || is_denied || is_temporary_status(got.status) || (got.status == 400 && has_session);
    const auto problem = x.take(got.body, is_lost);
    if (is_denied)
      return host_ + " requires a valid token: HTTP " + std::to_string(got.status);
    auto said = host_ + " returned HTTP " + std::to_string(got.status) + ": " +
                valid_utf8(without_secrets(got.body.substr(0, searched_bytes)), shown_bytes);
    if (x.answer || is_lost)
      return said;
    if (got.status < 300) {
      x.answer = unreadable_reply(problem.empty() ? "it is not the response to this request" : problem);
    } else {
      x.answer.emplace().what = reply::fate::refused;
      x.answer->problem = std::move(said);
    }
    return {};
  }

  const web_settings settings_;
  const std::string host_; // the rest of the address may be a secret
  std::atomic<int64_t> next_id_{1};
  std::atomic<bool> gone_{false};
  std::atomic<bool> tools_changed_{false};
  mutable std::mutex mutex_;
  std::string session_;
  std::string version_;
};

} // namespace

std::unique_ptr<link> open_web(const mcp_server_settings& x, std::string& problem) {
  web_settings settings{x.url, {}, x.ca_file};
  if (!x.token.empty() || !x.token_file.empty())
    settings.token = read_secret(x.token, x.token_file, problem);
  return problem.empty() ? std::make_unique<web_link>(std::move(settings)) : nullptr;
}

} // namespace overwatch::mcp
