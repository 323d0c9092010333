#include "http/api/attempt_owners.hpp"
#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/task_wait.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "http/api/worker_reports.hpp"
#include "messages/published_values.hpp"
#include "messages/steps.hpp"

#include <utility>

/// Durable steps and signals.
namespace overwatch::http {

namespace {

constexpr size_t max_step_items = 1'000; // attempts in one request

access_limits limits_of_caller(const caller& who) { return who.key ? who.key->limits : access_limits{}; }

// -- responses -------------------------------------------------------------------

void append_step_page(object_writer& json, const step_page& page, bool with_marks = true) {
  std::vector<const step_record*> shown;
  std::vector<const step_record*> keys; // apart, because earlier libraries do not know their kind
  for (const auto& step : page.steps)
    if (step.kind == step_kind::key)
      keys.push_back(&step);
    else if (with_marks || (step.kind != step_kind::mark && step.kind != step_kind::rollback))
      shown.push_back(&step);
  json.array("steps", shown,
             [](std::string& out, const step_record* x) { append_fields(out, fields::step_fields(), *x); });
  if (page.scope.is_nil()) // the reply to a write
    return;
  json.integer("total", page.total);
  if (!page.steps.empty() && page.steps.back().number < page.total)
    json.integer("next", page.steps.back().number);
  else
    json.null("next");
  json.text("scope", to_string(page.scope)).text_or_null("rollback_task", text_of(page.rollback_task));
  if (!keys.empty())
    json.array("keys", keys, [](std::string& out, const step_record* x) {
      object_writer{out}.text_or_null("name", x->name).text("scope", to_string(x->scope)).close();
    });
  if (!page.payload.empty())
    json.raw("payload", checked_json(page.payload));
}

// -- workers ---------------------------------------------------------------------

constexpr std::array<field_rule<step_write>, 3> own_step_members{{
  {"error", [](const input& in, step_write& x) { read_diagnostic(in, x.error); }},
  {"execution_time", [](const input& in, step_write& x) { read_execution_time(in, x.execution); }},
  {"task", [](const input& in, step_write& x) { x.task = read_task(in, now()).value_or(submission{}); }},
}};

// One attempt's writes, or without any, its read.
struct step_item {
  write_steps_request request;
  std::optional<uint32_t> after;
  bool pins = false;
};

void read_step_writes(const input& in, step_item& x) {
  const auto* array = in.value.if_array();
  if (array == nullptr || array->empty() || array->size() > step_limits::writes) {
    in.refuse("an array of 1 to " + std::to_string(step_limits::writes) + " steps");
    return;
  }
  for (size_t i = 0; i < array->size() && in.errors.empty(); ++i) {
    auto& step = x.request.steps.emplace_back();
    read_fields({(*array)[i], in.at.child(i), in.errors}, {{fields::step_write_fields(), step}}, {},
                {own_step_members, step});
  }
}

constexpr std::array<field_rule<step_item>, 5> step_item_rules{{
  {"id", [](const input& in, step_item& x) { read_claimed_id(in, x.request.id); }},
  {"token", [](const input& in, step_item& x) { read_attempt_token(in, x.request.fence); }},
  {"steps", read_step_writes},
  {"pin", [](const input& in, step_item& x) { read_boolean(in, x.pins); }},
  {"after", [](const input& in, step_item& x) { read_unsigned(in, 0, UINT32_MAX, x.after.emplace()); }},
}};

listed_attempt listing_of_steps(const step_item& x) { return {x.request.id, x.request.fence, {}}; }

void check_step_item(const step_item& x, const place& at, error_list& errors) {
  if (x.request.steps.empty() == !x.after)
    errors.add(at, "value_error", "expected either steps, to write them, or after, to read them");
}

void read_step_items(const input& in, attempt_list<step_item>& out) {
  read_attempt_list(in, {max_step_items, listing_of_steps, check_step_item}, step_item_rules, out);
}

// Collects the replies for one request, in the order of its items.
class step_replies {
public:
  step_replies(client_ptr client, size_t count) : client_{std::move(client)}, items_(count), missing_{count} {}

  void refuse(size_t position, const task_id& id, const problem& why) {
    if (why.status == 503 && ++unavailable_ == items_.size()) { // so that proxies and clients try another node
      client_->answer(error_response(why));
      return;
    }
    object_writer json{items_[position]};
    append_problem(json.text_or_null("id", text_of(id)).member("error"), why);
    json.close();
    count_down();
  }

  void add(size_t position, const task_id& id, const caf::expected<step_page>& page) {
    if (!page || bytes_ > step_limits::total_bytes) {
      refuse(position, id,
             to_problem(page ? failure{ec::overloaded, {}, "the response is full: send this attempt again"}
                             : describe(page.error())));
      return;
    }
    object_writer json{items_[position]};
    append_step_page(json.text("id", to_string(id)).null("error"), *page);
    json.close();
    bytes_ += items_[position].size();
    count_down();
  }

private:
  void count_down() {
    if (--missing_ > 0)
      return;
    client_->answer(list_response("attempts", items_, [](std::string& out, const std::string& item) { out += item; }));
  }

  client_ptr client_;
  std::vector<std::string> items_;
  size_t missing_;
  size_t unavailable_ = 0;
  size_t bytes_ = 0;
};

// Never blocks: the limits of the key travel with the requests.
response exchange_steps(service& s, const request& x) {
  static constexpr std::array<field_rule<attempt_list<step_item>>, 1> rules{{{"attempts", read_step_items}}};
  auto list = std::make_shared<attempt_list<step_item>>();
  auto check = [](const attempt_list<step_item>& read, error_list& errors) {
    if (read.items.empty())
      refuse_missing(place{}, errors, "attempts");
  };
  if (auto error = read_body(x, rules, *list, check))
    return std::move(*error);
  for (size_t i = 0; i < list->items.size(); ++i) {
    auto& item = list->items[i];
    auto& error = list->listed[i].error;
    item.request.limits = limits_of_caller(x.who);
    item.request.worker_role = x.who.role == access_role::worker;
    for (auto& step : item.request.steps) {
      step.pins = item.pins;
      if (step.task.spec && !error)
        error = limit_task(x.who, step.task);
    }
  }
  response out;
  out.later = [&s, list, who = x.who](const client_ptr& client) {
    auto replies = std::make_shared<step_replies>(client, list->items.size());
    for (size_t i = 0; i < list->items.size(); ++i) {
      const auto& named = list->items[i].request;
      auto send = [&s, list, client, replies, i](const std::optional<problem>& refusal) {
        auto& [message, after, pins] = list->items[i];
        auto add = [replies, i, id = message.id](const caf::expected<step_page>& page) { replies->add(i, id, page); };
        if (refusal)
          replies->refuse(i, message.id, *refusal);
        else if (after)
          s.ask_for<step_page>(client, steps_request{message.id, *after, message.limits, message.fence}, {}, add);
        else
          s.ask_for<step_page>(client, std::move(message), {}, add);
      };
      if (const auto& error = list->listed[i].error)
        send(error);
      else
        s.owners->check(s, client, who, named.id, named.fence, std::move(send));
    }
  };
  return out;
}

// -- clients ---------------------------------------------------------------------

response list_steps(service& s, const request& x, const task_id& id) {
  error_list errors;
  int64_t after = 0;
  x.parameters.read_integer("after", 0, UINT32_MAX, after, errors);
  bool with_marks = false;
  x.parameters.read_boolean("marks", with_marks, errors);
  if (!errors.empty())
    return error_response(errors);
  auto page = s.ask<step_page>(steps_request{id, static_cast<uint32_t>(after)});
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  append_step_page(json, *page, with_marks);
  json.close();
  return out;
}

response send_signal(service& s, const request& x, const task_id& id) {
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  signal_request signal{id, x.values.back()};
  signal.message_id = x.parameters.text("message_id");
  if (!x.body.empty()) {
    json::value data;
    if (auto error = parse_bounded_json(x.body, {}, data, user_data::whole))
      return error_response(to_problem(*error));
    append_json(signal.data, data);
  }
  auto receipt = s.ask<signal_receipt>(std::move(signal));
  if (!receipt)
    return error_response(receipt.error());
  response out;
  object_writer{out.body}
    .text("id", to_string(id))
    .text("name", x.values.back())
    .boolean("existing", receipt->existing)
    .text("status", name_of(receipt->status))
    .close();
  return out;
}

response values_response(const caf::expected<values_reply>& reply) {
  return fields_response(fields::published_values_fields(), reply);
}

response read_values(service& s, const request& x, const task_id& id) {
  error_list errors;
  int64_t after = 0;
  x.parameters.read_integer("after", 0, UINT32_MAX, after, errors);
  const auto wait = read_task_wait(x.parameters, errors);
  if (!errors.empty())
    return error_response(errors);
  values_request message{id, x.values.size() > 1 ? x.values.back() : "", static_cast<uint32_t>(after), wait};
  if (wait.count() == 0)
    return values_response(s.ask<values_reply>(std::move(message)));
  return wait_for<values_reply>(s, std::move(message), wait, values_response);
}

} // namespace

std::vector<route> step_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/tasks/{id}/steps", needs::viewer, with_id<list_steps>}
      .named("listSteps", "List a task's durable steps, signals and children")
      .details("In the order of their first write, in pages of up to 1,000 steps or 4 MiB. A rollback task shows the "
               "steps of the task that it rolls back. Once that task is deleted, the response is 422.")
      .takes(task_id_parameter())
      .takes(in_query("after", "integer", "`next` of the previous page.").at_least(0).by_default("0"))
      .takes(in_query("marks", "boolean",
                      "Includes the marks that worker libraries store for their replay, and the record of a rollback "
                      "callback. Without them, a page may be empty and still have `next`.")
               .by_default("false"))
      .returns(200, "StepPage", "One page.")
      .fails_with({404}),
    route{"GET", "/api/overwatch/tasks/{id}/values", needs::viewer, with_id<read_values>}
      .named("listPublishedValues", "List the values that a task has published")
      .details("For a task that failed or was cancelled, the response describes its newest retry.")
      .takes(task_id_parameter())
      .returns(200, "PublishedValues", "The current values.")
      .fails_with({404}),
    route{"GET", "/api/overwatch/tasks/{id}/values/{name}", needs::viewer, with_id<read_values>}
      .named("getPublishedValue", "Read or wait for a published value")
      .details(
        "Returns once the value has a version above `after`, the task has ended, or `wait` has passed. For a "
        "task that failed or was cancelled, the response describes its newest retry. If the task lacks the "
        "value, the request follows its successors. 404: there is no such task, or the value was dropped to make "
        "room for newer ones.")
      .takes(task_id_parameter())
      .takes(in_path("name", "string", "The value's name.").at_most(256).example(R"("payment_url")"))
      .takes(in_query("wait", "string", "How long to wait, 0 to 60 s.").by_default(R"("0")").example(R"("0s")"))
      .takes(in_query("after", "integer", "The newest `version` that the client knows.").at_least(0).by_default("0"))
      .returns(200, "PublishedValues", "`values` has the value, or is empty.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/tasks/{id}/signals/{name}", needs::task_operator, with_id<send_signal>}
      .named("sendSignal", "Send a signal to a task")
      .details("The signal is appended to the task's queue for its name, and wakes the task if it waits for it. A "
               "repeat is not stored again. A task that failed or was cancelled passes the signal to its newest retry. "
               "A task keeps at most 1,000 signals that no wait has taken. 409: the task ended without this signal.")
      .takes(task_id_parameter())
      .takes(in_path("name", "string", "The signal's name.").at_most(256).example(R"("shipped")"))
      .takes(
        in_query("message_id", "string",
                 "Only a signal with the same name and id is a repeat. Without an id, every request is a new signal.")
          .at_most(256))
      .allows_body(R"({"description": "The signal's data: any JSON up to 1 MiB."})")
      .example("parcel", R"({"tracking": "X1"})")
      .returns(200, "SignalReceipt", "The signal is durable.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/workers/steps", needs::worker, exchange_steps}
      .named("exchangeSteps", "Write and read the durable steps of running attempts")
      .tagged("workers")
      .details("Writes are idempotent, and those of one moment share an fsync. Each attempt succeeds or fails alone. "
               "Any node accepts the request, without a registration.")
      .needs_body("StepRequests")
      .example("charge", R"({"attempts": [{"id": "01935000-0000-7000-8000-00000000002a", "token": "1.1",
        "steps": [{"kind": "run", "name": "charge", "result": {"id": "ch_1"}, "undo": "refund"}]}]})")
      .returns(200, "StepReplies", "One entry for each attempt, in the order of the request.")
      .never_returns({504})
      .unaudited()
      .with_fast_path(exchange_steps),
  };
  return tagged("tasks", std::move(rows));
}

} // namespace overwatch::http
