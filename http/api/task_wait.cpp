#include "http/api/task_wait.hpp"

#include "config/text/duration_text.hpp"
#include "http/api/task_watch.hpp"
#include "http/json/json_text.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"

#include <chrono>
#include <map>
#include <set>

/// Waiting for one task or for many.
namespace overwatch::http {

namespace {

constexpr size_t max_awaited_tasks = 10'000;

// A partition's leader responds sooner than the event stream, but cannot learn that a client has gone. So a wait for
// one task stays there only for this long.
constexpr std::chrono::seconds wait_at_leader{2};

struct settled_tasks {
  std::set<task_id> finished;
  std::set<task_id> missing;
  std::map<task_id, std::string> results; // of some of the finished ones
};

// Waits until one of some tasks has ended, is held or does not exist. The response owns it, and callbacks hold only
// weak pointers, so it ends with its connection and on the connection thread.
class task_wait final : public task_watch::listener, public std::enable_shared_from_this<task_wait> {
  // Wraps a callback that takes this object first.
  template <class Function>
  auto while_alive(Function f) {
    return [weak = weak_from_this(), f = std::move(f)](auto&&... arguments) {
      if (const auto self = weak.lock())
        f(*self, arguments...);
    };
  }

public:
  using receiver = std::function<void(const settled_tasks&)>;

  task_wait(service& s, client_ptr client, milliseconds limit, receiver then)
    : service_{s}, watch_{s.watched_tasks}, client_{std::move(client)}, until_{steady::now() + limit}, then_{std::move(
                                                                                                         then)} {}
  task_wait(const task_wait&) = delete;
  task_wait& operator=(const task_wait&) = delete;
  ~task_wait() override { watch_->remove(this); }

  void start(std::vector<task_id> ids, bool with_results = false) {
    result_room_ = with_results ? max_status_result_bytes : 0;
    const auto self = shared_from_this(); // a response releases this object
    if (steady::now() >= until_) {
      check(ids);
      return;
    }
    const auto timeout = service_.options.request_timeout;
    client_->remind(timeout, while_alive([timeout](task_wait& x) { x.fail(no_answer_within(timeout)); }));
    if (!watch_->add(self, std::move(ids)))
      client_->answer(error_response(503, "unavailable",
                                     "clients are waiting for more than " + std::to_string(task_watch::max_tasks) +
                                       " tasks on this node; try again, or use another node"));
  }

  void check(const std::vector<task_id>& ids) override {
    unchecked_.insert(ids.begin(), ids.end());
    if (!reading_)
      advance();
  }

  void fail(const caf::error& why) override {
    watch_->remove(this);
    client_->answer(error_response(why));
  }

private:
  using steady = std::chrono::steady_clock;

  void advance() {
    const auto left = std::chrono::ceil<milliseconds>(until_ - steady::now());
    const auto is_done = !settled_.finished.empty() || !settled_.missing.empty() || left.count() <= 0;
    if (is_done)
      watch_->remove(this); // otherwise a stream of changes could postpone the response
    if (!unchecked_.empty())
      read_statuses();
    else if (is_done)
      then_(settled_);
    else
      client_->remind(left, while_alive([](task_wait& x) { x.advance(); }));
  }

  // In slices, so that the partition serves other requests in between.
  void read_statuses() {
    task_statuses_request request{.ids = {}, .result_bytes = result_room_};
    while (!unchecked_.empty() && request.ids.size() < max_task_statuses)
      request.ids.push_back(unchecked_.extract(unchecked_.begin()).value());
    reading_ = true;
    auto take = [asked = request.ids](task_wait& x, const caf::expected<task_statuses_reply>& reply) {
      x.reading_ = false;
      if (reply)
        x.take_statuses(asked, *reply);
      else
        x.fail(reply.error());
    };
    service_.ask_for<task_statuses_reply>(client_, std::move(request), milliseconds{0}, while_alive(std::move(take)));
  }

  void take_statuses(const std::vector<task_id>& asked, const task_statuses_reply& reply) {
    settled_.missing.insert(asked.begin(), asked.end());
    settled_.finished.insert(reply.held.begin(), reply.held.end());
    for (const auto& task : reply.tasks) {
      settled_.missing.erase(task.id);
      if (is_terminal(task.status))
        settled_.finished.insert(task.id);
    }
    for (const auto& [id, result] : reply.results)
      if (result.size() <= result_room_ && settled_.results.try_emplace(id, result).second)
        result_room_ -= static_cast<uint32_t>(result.size());
    advance();
  }

  service& service_;
  std::shared_ptr<task_watch> watch_;
  client_ptr client_;
  steady::time_point until_;
  receiver then_;
  std::set<task_id> unchecked_;
  settled_tasks settled_;
  uint32_t result_room_ = 0; // bytes
  bool reading_ = false;
};

struct wait_body {
  std::vector<task_id> ids;
  milliseconds wait{0};
  bool results = false;
};

constexpr std::array<field_rule<wait_body>, 3> wait_body_rules{{
  {"ids", [](const input& x, wait_body& out) { read_ids(x, max_awaited_tasks, out.ids); }},
  {"wait", [](const input& x, wait_body& out) { read_duration(x, milliseconds{0}, max_task_wait, out.wait); }},
  {"results", [](const input& x, wait_body& out) { read_boolean(x, out.results); }},
}};

void check_wait_body(const wait_body& x, error_list& errors) {
  if (x.ids.empty())
    refuse_missing(place{}, errors, "ids");
}

response settled_response(const settled_tasks& x, bool with_results) {
  auto texts_of = [](const std::set<task_id>& ids) {
    std::vector<std::string> texts;
    texts.reserve(ids.size());
    for (const auto& id : ids)
      texts.push_back(to_string(id));
    return texts;
  };
  response out;
  object_writer json{out.body};
  json.texts("finished", texts_of(x.finished)).texts("missing", texts_of(x.missing));
  if (with_results)
    json.array("results", x.results, [](std::string& text, const auto& entry) {
      object_writer{text}.text("id", to_string(entry.first)).raw("result", checked_json(entry.second)).close();
    });
  json.close();
  return out;
}

response wait_for_tasks(service& s, const request& x) {
  wait_body body;
  if (auto error = read_body(x, wait_body_rules, body, check_wait_body))
    return std::move(*error);
  return hold_place(s.long_ones, [&s, body = std::make_shared<wait_body>(std::move(body)),
                                  wait = std::make_shared<std::shared_ptr<task_wait>>()](const client_ptr& client) {
    *wait = std::make_shared<task_wait>(s, client, body->wait,
                                        [client, with_results = body->results](const settled_tasks& settled) {
                                          client->answer(settled_response(settled, with_results));
                                        });
    (*wait)->start(std::move(body->ids), body->results);
  });
}

} // namespace

milliseconds read_task_wait(const query& parameters, error_list& errors) {
  const auto* text = parameters.find("wait");
  if (text == nullptr)
    return {};
  if (const auto duration = parse_duration(*text); duration && *duration <= max_task_wait)
    return *duration;
  errors.add(place{place::document::query}.child("wait"), "value_error",
             "expected seconds from 0 to 60, got \"" + *text + '"');
  return {};
}

response wait_for_task(service& s, const task_id& id, milliseconds limit) {
  if (limit <= wait_at_leader)
    return wait_for<task_record>(s, wait_request{id, limit}, limit, task_response);
  auto owner = std::make_shared<std::shared_ptr<task_wait>>();
  return hold_place(s.long_ones, [&s, id, limit, owner](const client_ptr& client) {
    auto answer = [client](const caf::expected<task_record>& task) { client->answer(task_response(task)); };
    *owner = std::make_shared<task_wait>(s, client, limit, [&s, id, client, answer](const settled_tasks&) {
      s.ask_for<task_record>(client, get_request{id}, milliseconds{0}, answer);
    });
    auto go_on = [id, answer, weak = std::weak_ptr{*owner},
                  expiry = std::chrono::steady_clock::now() + wait_at_leader](const caf::expected<task_record>& task) {
      const auto wait = weak.lock();
      if (wait && task && !is_terminal(task->state.status) && std::chrono::steady_clock::now() >= expiry)
        wait->start({id});
      else
        answer(task);
    };
    s.ask_for<task_record>(client, wait_request{id, wait_at_leader}, wait_at_leader, go_on);
  });
}

std::vector<route> task_wait_routes() {
  return {
    route{"POST", "/api/overwatch/tasks/wait", needs::viewer, wait_for_tasks}
      .named("waitForTasks", "Wait for any of many tasks")
      .tagged("tasks")
      .details("Responds as soon as at least one of the tasks has finished, is held or does not exist, or with two "
               "empty lists when `wait` has passed. It changes nothing. With `results`, it includes up to 4 MiB of the "
               "results of completed tasks. Read the other listed tasks with `GET /tasks/{id}`, and repeat the request "
               "with the rest.")
      .needs_body("WaitForTasksRequest")
      .example("one", R"({"ids": ["01a201dd-1ea5-7000-8000-3530ffd7c7f1"], "wait": 30})")
      .returns(200, "WaitForTasksResponse", "The tasks that need no further waiting.")
      .example(R"({"finished": ["01a201dd-1ea5-7000-8000-3530ffd7c7f1"], "missing": []})")
      .unaudited(),
  };
}

} // namespace overwatch::http
