#include "http/api/door_guard.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/json/task_json.hpp"

#include <algorithm>

/// Server-sent events: one long poll at the gateway after the other, so a slow client costs the node nothing.
namespace overwatch::http {

namespace {

using clock = std::chrono::steady_clock;

constexpr milliseconds max_poll{10'000};
constexpr uint32_t events_per_write = 256;

// One event: `id` is where to continue, `event` its kind, `data` JSON in one line.
void append_message(std::string& out, const event& x, const event_position& after) {
  auto cursor = to_string(after);
  out.append("id: ").append(cursor).append("\nevent: ").append(name_of(x.kind)).append("\ndata: ");
  append_event(out, x, cursor);
  out += "\n\n";
}

// Moves the reader's position without an event, so that it can resume where nothing happened.
void append_position(std::string& out, const event_position& next) {
  out.append("id: ").append(to_string(next)).append("\n\n");
}

// One client's stream: polls, sends what came, and polls again when the client has taken it. All on the client's
// thread.
class event_feed : public std::enable_shared_from_this<event_feed> {
public:
  event_feed(service& s, event_request first, client_ptr client)
    : service_{s}, request_{std::move(first)}, known_position_{request_.after.has_value()}, client_{std::move(client)} {
  }

  // The headers wait for the start position, so a client that acts once it has them misses no event.
  void start() {
    if (known_position_)
      send(open());
    else
      poll();
  }

private:
  // Returns the first text of the stream.
  std::string open() {
    response head;
    head.content_type = "text/event-stream";
    client_->open(std::move(head));
    return "retry: 1000\n\n";
  }

  void poll() {
    // Without a cursor the first poll only finds out where the stream is now.
    request_.wait = known_position_ ? time_to_heartbeat() : milliseconds{0};
    service_.ask_for<event_batch>(client_, request_, request_.wait,
                                  [self = shared_from_this()](caf::expected<event_batch> batch) {
                                    auto out = self->known_position_ ? std::string{} : self->open();
                                    if (batch)
                                      self->pass_on(*batch, std::move(out));
                                    else
                                      self->client_->end(out + error_event(to_problem(describe(batch.error()))));
                                  });
  }

  void pass_on(event_batch& batch, std::string out) {
    auto& position = batch.from;
    for (const auto& x : batch.events) {
      position.advance(x.cursor);
      append_message(out, x, position);
    }
    if (!known_position_ || (out.empty() && clock::now() >= heartbeat_due()))
      append_position(out.append(": heartbeat\n"), batch.next);
    known_position_ = true;
    request_.after = std::move(batch.next);
    if (out.empty())
      poll();
    else
      send(std::move(out));
  }

  void send(std::string text) {
    last_write_ = clock::now();
    client_->write(std::move(text), [self = shared_from_this()] { self->poll(); });
  }

  clock::time_point heartbeat_due() const { return last_write_ + service_.options.event_heartbeat; }

  milliseconds time_to_heartbeat() const {
    auto left = std::chrono::ceil<milliseconds>(heartbeat_due() - clock::now());
    return std::clamp(left, milliseconds{1}, max_poll);
  }

  service& service_;
  event_request request_;
  bool known_position_;
  client_ptr client_;
  clock::time_point last_write_ = clock::now();
};

void read_cursor(const request& x, event_request& out, error_list& errors) {
  const auto* from = x.parameters.find("from");
  auto text = !x.last_event_id.empty() ? x.last_event_id : from == nullptr ? std::string_view{} : *from;
  if (text.empty())
    return;
  out.after = parse_event_position(text);
  if (!out.after) {
    place root{place::document::query};
    errors.add(root.child("from"), "value_error",
               "expected an event id (partition.index.number, with '-' between partitions), got \"" +
                 std::string{text.substr(0, 80)} + "\"");
  }
}

response events(service& s, const request& x) {
  error_list errors;
  event_request first;
  first.limit = events_per_write;
  read_cursor(x, first, errors);
  x.parameters.read_names("kinds", event_kind_names, first.kinds, errors);
  if (first.kinds.empty()) // also those that have to be named
    for (size_t i = 0; i < event_kind_names.size(); ++i)
      first.kinds.push_back(static_cast<event_kind>(i));
  if (const auto* id = x.parameters.find("task")) {
    first.task = parse_task_id(*id);
    if (!first.task) {
      place root{place::document::query};
      errors.add(root.child("task"), "value_error", "expected a task id (a UUID)");
    }
  }
  if (!errors.empty())
    return error_response(errors);
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  response out;
  out.later = [&s, first = std::move(first), held = std::make_shared<long_requests::permit>(std::move(*permit))](
                const client_ptr& client) { std::make_shared<event_feed>(s, first, client)->start(); };
  return out;
}

} // namespace

std::vector<route> event_routes() {
  return {
    route{"GET", "/api/overwatch/events", needs::viewer, events}
      .named("watchEvents", "Stream events")
      .tagged("observation")
      .details("Without a cursor, the stream starts now. A client that reconnects to any node with its last cursor "
               "receives each event in the Raft log exactly once, or a `gap` event. For progress and task log events, "
               "this holds only on the same node. A partition that the cursor omits starts now.")
      .takes(in_query("from", R"({"type": "string", "pattern": "^\\d+\\.\\d+\\.\\d+(-\\d+\\.\\d+\\.\\d+)*$"})",
                      "Start after this cursor. The header takes precedence."))
      .takes(
        in_query("kinds", "EventKind[]", "Filter by event kind. Repeat the parameter or separate values with commas."))
      .takes(in_query("task", "TaskId", "Filter by task id."))
      .takes(in_header("Last-Event-ID",
                       R"({"type": "string", "pattern": "^\\d+\\.\\d+\\.\\d+(-\\d+\\.\\d+\\.\\d+)*$"})",
                       "The cursor of the last message received, as browsers send it."))
      .returns(200, "Server-sent events, until the client or the node closes the stream. A heartbeat is sent after 15 "
                    "s without events. If a fault ends the stream, a final `event: error` message carries a Problem.")
      .as("text/event-stream", "WatchEventsResponseStream")
      .example(
        R"("retry: 1000\n\nid: 0.12.0\nevent: task_completed\ndata: {\"cursor\":\"0.12.0\",\"time\":\"2026-11-22T06:06:38.245026Z\",\"kind\":\"task_completed\",\"task\":{...},\"status\":\"completed\",\"attempt\":1,\"progress\":{\"percent\":100.0,\"message\":\"\"},\"error\":null,\"message\":\"\",\"execution_time\":0.2}\n\n: heartbeat\nid: 0.12.0\n\n")")
      .never_returns({504}),
  };
}

} // namespace overwatch::http
