#include "http/mcp/wait.hpp"

#include "http/mcp/message.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds usual_agent_wait{45'000}; // many clients give up after a minute
constexpr milliseconds longest_agent_wait{600'000};
constexpr milliseconds silent_part{30'000}; // of a wait without news
constexpr milliseconds part_with_news{1'000};

// The value of `name` in the headers of an answer.
std::string_view header_of(const response& x, std::string_view name) {
  std::string_view all = x.headers;
  while (!all.empty()) {
    auto line = all.substr(0, all.find("\r\n"));
    all.remove_prefix(std::min(line.size() + 2, all.size()));
    if (line.substr(0, name.size()) == name && line.substr(name.size(), 2) == ": ")
      return line.substr(name.size() + 2);
  }
  return {};
}

// The sentences of an error, as a model needs them.
std::string sentences_of(const response& x) {
  json::value value;
  if (parse_json(x.body, {}, value))
    return x.body;
  const auto* object = value.if_object();
  const auto* error = object == nullptr ? nullptr : object->if_contains("error");
  if (error == nullptr || !error->is_object())
    return x.body;
  auto text_in = [](const json::value& from, std::string_view name) {
    const auto* found = from.as_object().if_contains(name);
    return std::string{found == nullptr ? std::string_view{} : if_text(*found).value_or(std::string_view{})};
  };
  auto out = text_in(*error, "message");
  const auto* errors = error->get_object().if_contains("errors");
  if (errors != nullptr && errors->is_array())
    for (const auto& one : errors->get_array()) {
      auto sentence = text_in(one, "field") + ": " + text_in(one, "message");
      if (out.find(sentence) == std::string::npos)
        out += "\n" + sentence;
      const auto* allowed = one.as_object().if_contains("allowed");
      if (allowed != nullptr && allowed->is_array() && !allowed->get_array().empty())
        out += "\nallowed: " + json_of(*allowed);
    }
  if (auto seconds = header_of(x, "Retry-After"); !seconds.empty())
    out.append("\nTry again in ").append(seconds).append(" s.");
  return out;
}

void append_text_content(std::string& out, std::string_view text) {
  object_writer json{out};
  json.text("type", "text").text("text", text).close();
}

std::string text_result(const std::vector<std::string>& texts, bool failed) {
  std::string out;
  object_writer json{out};
  json.array("content", texts, append_text_content);
  json.boolean("isError", failed).close();
  return out;
}

std::string event_with(const std::string& message) { return "event: message\ndata: " + message + "\n\n"; }

void finish_wait(waiting_client& client, const mcp_wait& what, const std::string& result) {
  auto message = rpc_result(what.request_id, result, what.result_head);
  if (what.progress_token.empty())
    client.answer(json_response(message));
  else
    client.end(event_with(message));
}

// One client that waits for a task. All on the client's thread.
class agent_wait : public std::enable_shared_from_this<agent_wait> {
public:
  agent_wait(service& s, mcp_wait what, client_ptr client)
    : service_{s}, what_{std::move(what)}, client_{std::move(client)}, until_{steady::now() + what_.limit} {}

  void start() {
    if (streams()) {
      response head;
      head.content_type = "text/event-stream";
      head.header("X-Accel-Buffering", "no"); // a proxy would hold the news back
      client_->open(std::move(head));
    }
    poll();
  }

private:
  bool streams() const { return !what_.progress_token.empty(); }

  void poll() {
    auto left = std::max(milliseconds{0}, std::chrono::ceil<milliseconds>(until_ - steady::now()));
    auto part = std::min(left, streams() ? part_with_news : silent_part);
    service_.ask_for<task_record>(
      client_, wait_request{what_.task, part}, part,
      [self = shared_from_this()](const caf::expected<task_record>& task) { self->take(task); });
  }

  void take(const caf::expected<task_record>& task) {
    if (!task) {
      finish(tool_result(error_response(task.error())));
      return;
    }
    if (is_terminal(task->state.status)) {
      finish(text_result({task_response(task).body}, false));
      return;
    }
    if (steady::now() >= until_) {
      finish(text_result(
        {task_response(task).body,
         "The task has not finished yet: call wait_for_task again, or why_task to learn what it is waiting for."},
        false));
      return;
    }
    if (auto news = streams() ? news_of(*task) : std::string{}; !news.empty())
      client_->write(std::move(news), [self = shared_from_this()] { self->poll(); });
    else
      poll();
  }

  // Its progress, when it has grown: the protocol wants nothing else. And a sign of life now and then.
  std::string news_of(const task_record& task) {
    const auto& state = task.state;
    if (state.percent > told_) {
      told_ = state.percent;
      heard_ = steady::now();
      std::string out;
      object_writer json{out};
      json.text("jsonrpc", "2.0").text("method", "notifications/progress");
      object_writer about{json.member("params")};
      about.raw("progressToken", what_.progress_token).number("progress", state.percent).number("total", 100);
      if (!state.message.empty())
        about.text("message", state.message);
      about.close();
      json.close();
      return event_with(out);
    }
    if (steady::now() - heard_ < service_.options.event_heartbeat)
      return {};
    heard_ = steady::now();
    return ": heartbeat\n\n";
  }

  void finish(const std::string& result) { finish_wait(*client_, what_, result); }

  service& service_;
  const mcp_wait what_;
  const client_ptr client_;
  const steady::time_point until_;
  double told_ = 0; // percent
  steady::time_point heard_ = steady::now();
};

} // namespace

std::string tool_result(const response& x) {
  if (x.status >= 400)
    return text_result({sentences_of(x)}, true);
  auto next = header_of(x, "Overwatch-Next-Cursor");
  if (x.body.empty() || x.body.front() != '[')
    return text_result({x.body}, false);
  std::string page;
  object_writer json{page};
  json.raw("tasks", x.body).text_or_null("next", next).close();
  return text_result({page}, false);
}

std::optional<response> read_wait(const json::object& arguments, mcp_wait& out) {
  error_list errors;
  place root;
  std::string id;
  out.limit = usual_agent_wait;
  for (const auto& member : arguments) {
    std::string_view name{member.key().data(), member.key().size()};
    auto at = root.child(name);
    input in{member.value(), at, errors};
    if (name == "id")
      read_text(in, 1, task_limits::label_bytes, id);
    else if (name == "seconds")
      read_duration(in, milliseconds{0}, longest_agent_wait, out.limit);
    else
      refuse_unknown(at, errors, name, {"id", "seconds"});
  }
  if (errors.empty() && id.empty())
    refuse_missing(root, errors, "id");
  if (!errors.empty())
    return error_response(errors);
  auto task = parse_task_id(id);
  if (!task)
    return error_response(404, "not_found", "no task has the id \"" + id + "\"; an id is a UUID");
  out.task = *task;
  return std::nullopt;
}

response hold_for_task(service& s, mcp_wait what) {
  auto permit = s.long_ones.enter();
  if (!permit)
    return json_response(rpc_result(what.request_id, tool_result(too_many_long_requests()), what.result_head));
  response out;
  out.interrupt = [what](waiting_client& client, const problem& why) {
    finish_wait(client, what, tool_result(error_response(why)));
  };
  out.later = [&s, what = std::move(what), held = std::make_shared<long_requests::permit>(std::move(*permit))](
                const client_ptr& client) { std::make_shared<agent_wait>(s, what, client)->start(); };
  return out;
}

} // namespace overwatch::http
