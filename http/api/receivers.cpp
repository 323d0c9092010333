#include "http/api/described_bodies.hpp"
#include "http/api/preconditions.hpp"
#include "http/api/routing.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/receiver_json.hpp"
#include "messages/delivery.hpp"
#include "messages/guarded_name.hpp"
#include "messages/receiver.hpp"

#include <algorithm>

/// Receivers of notifications: list, get, put, patch, delete and test.
namespace overwatch::http {

namespace {

constexpr milliseconds receiver_status_timeout{1'500}; // the list is also wanted while there is no leader

shown_receiver_part receiver_part_for(const caller& x) {
  return x.role == access_role::admin && !is_limited(x) ? shown_receiver_part::all_options
                                                        : shown_receiver_part::routing;
}

std::string receiver_tag(const receiver_record& x) { return '"' + fingerprint_of(x.revision) + '"'; }

std::optional<std::vector<receiver_record>> receivers_of_leader(service& s) {
  auto reply = s.gateway.ask<receivers_reply>(receivers_request{}, receiver_status_timeout);
  return reply ? std::optional{std::move(reply->receivers)} : std::nullopt;
}

response list_receivers(service& s, const request& x) {
  const auto known = receivers_of_leader(s);
  std::map<std::string, std::pair<receiver_record, bool>> all; // with whether the leader knows it
  for (const auto& one : known.value_or(std::vector<receiver_record>{}))
    all[one.name] = {one, true};
  const auto configuration = s.options.configuration();
  for (const auto& [name, kind] : configuration->receivers)
    if (auto& one = all.try_emplace(name, receiver_record{name}, false).first->second.first; !one.managed)
      one.kind = kind;
  const auto part = receiver_part_for(x.who);
  response out;
  object_writer json{out.body};
  auto& list = json.member("receivers");
  append_array(list, all, [&](const auto& entry) {
    object_writer one{list};
    add_receiver(one, entry.second.first, part, entry.second.second);
    one.close();
  });
  auto is_active = [](const receiver_record& one) { return one.pause == receiver_pause::none; };
  if (known)
    json.boolean("notifies", std::any_of(known->begin(), known->end(), is_active));
  else
    json.null("notifies");
  json.boolean("routing_only", part == shown_receiver_part::routing).close();
  return out;
}

response receiver_response(const request& x, const receiver_record& receiver,
                           const put_receiver_reply* change = nullptr) {
  response out;
  object_writer json{out.body};
  add_receiver(json, receiver, receiver_part_for(x.who));
  if (change != nullptr)
    json.texts("changed", change->changed).texts("warnings", change->warnings);
  json.close();
  if (receiver.managed)
    out.header("ETag", receiver_tag(receiver));
  return out;
}

/// A record without a name if there is none.
caf::expected<receiver_record> current_receiver(service& s, const request& x) {
  auto reply = s.ask<receivers_reply>(receivers_request{x.values.front()});
  if (!reply)
    return std::move(reply.error());
  return reply->receivers.empty() ? receiver_record{} : std::move(reply->receivers.front());
}

response get_receiver(service& s, const request& x) {
  const auto found = current_receiver(s, x);
  if (!found)
    return error_response(found.error());
  if (found->name.empty())
    return error_response(404, "not_found", "there is no receiver \"" + x.values.front() + '"');
  return receiver_response(x, *found);
}

// The leader applies the change only to the revision for which the preconditions hold. It refuses a missing receiver
// with 404 first (RFC 9110, section 13.2.1).
caf::error expect_receiver(service& s, const request& x, bool may_create, std::optional<task_id>& expected) {
  if (!has_preconditions(x))
    return {};
  const auto found = current_receiver(s, x);
  if (!found)
    return found.error();
  expected = found->revision;
  if (!found->managed && !may_create)
    return {};
  const auto fault = evaluate_preconditions(x, found->managed ? std::optional{receiver_tag(*found)} : std::nullopt,
                                            '"' + x.values.front().substr(0, max_receiver_name_bytes) + '"');
  return fault ? make_error(fault) : caf::error{};
}

std::optional<response> read_receiver_request(const request& x, put_receiver_request& put) {
  json::value body;
  if (auto error = parse_bounded_json(x.body, {}, body))
    return error_response(to_problem(*error));
  error_list errors;
  x.parameters.read_boolean("dry_run", put.dry_run, errors);
  read_receiver(body, put, errors);
  return errors.empty() ? std::nullopt : std::optional{error_response(errors)};
}

response store_receiver(service& s, const request& x, bool is_partial) {
  put_receiver_request put{x.values.front()};
  put.is_partial = is_partial;
  put.by = author(x.who, {});
  if (auto refusal = read_receiver_request(x, put))
    return std::move(*refusal);
  if (auto error = expect_receiver(s, x, !is_partial, put.expected))
    return error_response(error);
  const auto reply = s.ask<put_receiver_reply>(put);
  if (!reply)
    return error_response(reply.error());
  auto out = receiver_response(x, reply->receiver, &*reply);
  object_writer{out.audit}.texts("changed", reply->changed).boolean("dry_run", put.dry_run).close();
  return out;
}

response put_receiver(service& s, const request& x) { return store_receiver(s, x, false); }
response patch_receiver(service& s, const request& x) { return store_receiver(s, x, true); }

response remove_receiver(service& s, const request& x) {
  remove_receiver_request removal{x.values.front()};
  if (auto error = expect_receiver(s, x, false, removal.expected))
    return error_response(error);
  const auto removed = s.ask<receiver_record>(removal);
  return removed ? receiver_response(x, *removed) : error_response(removed.error());
}

// Also ends the receiver's pause. If this fails, the next notification that the receiver accepts resolves the alert.
void resolve_receiver_alert(service& s, const request& x) {
  s.gateway.ask<deliveries_reply>(retry_deliveries_request{x.values.front()}, receiver_status_timeout);
  alerts_request open;
  open.resource_type = receiver_resource_type;
  const auto page = s.gateway.ask<alert_page>(open, receiver_status_timeout);
  if (!page)
    return;
  for (const auto& alert : page->alerts)
    if (alert.resource_id == x.values.front() && alert.monitor.empty() && alert.metric.empty())
      s.ask<alert_record>(change_alert_request{alert.id, alert_action::resolve, author(x.who, {}),
                                               "the receiver accepted a test notification"});
}

// That a receiver refused is the answer to the question, not a failure of the request.
response test_receiver_here(service& s, const request& x) {
  auto reply = s.ask<try_receiver_reply>(try_receiver_request{x.values.front()});
  if (!reply)
    return error_response(reply.error());
  if (reply->taken)
    resolve_receiver_alert(s, x);
  response out;
  object_writer json{out.body};
  json.text("receiver", x.values.front()).boolean("taken", reply->taken).text("answer", reply->answer).close();
  return out;
}

// Without a leader, each server tests the definition that it has.
task_id revision_to_test(service& s, const std::string& name) {
  const auto reply = s.gateway.ask<receivers_reply>(receivers_request{name}, receiver_status_timeout);
  return reply && !reply->receivers.empty() ? reply->receivers.front().revision : task_id{};
}

response test_receiver_everywhere(service& s, const request& x, const test_receiver_request& test) {
  const auto reply = s.ask<test_receiver_reply>(test);
  if (!reply)
    return error_response(reply.error());
  receiver_test verdict; // the first failure, or else a success
  for (const auto& one : reply->servers)
    if (one.tested && (!verdict.tested || (verdict.taken && !one.taken)))
      verdict = one;
  if (verdict.taken && test.kind.empty())
    resolve_receiver_alert(s, x);
  response out;
  object_writer json{out.body};
  json.text("receiver", test.name).boolean("taken", verdict.taken).text("answer", verdict.answer);
  json.array("servers", reply->servers, with_fields(fields::receiver_test_fields())).close();
  return out;
}

response test_receiver(service& s, const request& x) {
  bool everywhere = false;
  error_list errors;
  x.parameters.read_boolean("all_servers", everywhere, errors);
  if (!errors.empty())
    return error_response(errors);
  const auto& name = x.values.front();
  if (!everywhere && s.options.configuration()->receivers.count(name) > 0)
    return test_receiver_here(s, x);
  const auto revision = revision_to_test(s, name);
  return everywhere || !revision.is_nil() ? test_receiver_everywhere(s, x, {name, revision}) : test_receiver_here(s, x);
}

response test_draft_receiver(service& s, const request& x) {
  put_receiver_request draft{x.values.front()};
  if (auto refusal = read_receiver_request(x, draft))
    return std::move(*refusal);
  return test_receiver_everywhere(s, x, {draft.name, revision_to_test(s, draft.name), draft.kind, draft.options});
}

response list_receiver_options(service&, const request&) { return json_response(receiver_options_json()); }

response list_receiver_differences(service& s, const request&) {
  const auto reply = s.ask<receiver_files_reply>(receiver_files_request{});
  return reply ? json_response(receiver_differences_json(*reply)) : error_response(reply.error());
}

} // namespace

// Whoever changes a receiver can divert every alert, and a draft can be sent anywhere, so both need the role admin.
std::vector<route> receiver_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/receivers", needs::viewer, list_receivers}
      .named("listReceivers", "List notification receivers")
      .returns(200, "Receivers", "The managed receivers, and those in the configuration of the leader or this node.")
      .example(R"({"receivers": [{"name": "phone", "kind": "ntfy", "status": "ok", "failing_since": null,
        "error": null, "managed": true, "hides_managed": false, "paused": false, "paused_by": null,
        "changed_at": "2026-11-22T05:06:00.000000Z", "by": "ann", "options": {"from": "critical",
        "url": "***"}}], "notifies": true, "routing_only": false})"),
    route{"GET", "/api/overwatch/receivers/{name}", needs::viewer, get_receiver}
      .named("getReceiver", "Get a receiver")
      .takes(name_parameter())
      .returns(200, "Receiver", "The receiver.")
      .with_header(definition_tag_header())
      .fails_with({404}),
    route{"PUT", "/api/overwatch/receivers/{name}", needs::admin, put_receiver}
      .ignores_reply_fields()
      .named("putReceiver", "Create or replace a managed receiver")
      .details("A name has at most 64 bytes, and a cluster at most 50 managed receivers. A new receiver, or one with a "
               "new destination, is sent the open alerts.")
      .takes({dry_run_parameter(), if_match_parameter(), if_none_match_parameter()})
      .needs_body("NewReceiver")
      .example(R"({"kind": "ntfy", "options": {"url": "https://ntfy.sh/TOPIC", "from": "critical"}})")
      .returns(200, "Receiver", "The receiver.")
      .with_header(definition_tag_header())
      .returns(409, "Error",
               "A configuration file defines this name, or managed receivers are disabled. Nothing was changed.")
      .fails_with({412, 507}),
    route{"PATCH", "/api/overwatch/receivers/{name}", needs::admin, patch_receiver}
      .named("changeReceiver", "Change, pause or resume a managed receiver")
      .details("Options that the body does not name stay as they are.")
      .takes({dry_run_parameter(), if_match_parameter(), if_none_match_parameter()})
      .needs_body("ReceiverChange")
      .example(R"({"options": {"tags": ["db"], "from": null}})")
      .returns(200, "Receiver", "The receiver.")
      .with_header(definition_tag_header())
      .returns(409, "Error",
               "A configuration file defines this name, or managed receivers are disabled. Nothing was changed.")
      .fails_with({404, 412, 507}),
    route{"DELETE", "/api/overwatch/receivers/{name}", needs::admin, remove_receiver}
      .named("removeReceiver", "Delete a managed receiver")
      .details("Its pending notifications are cancelled.")
      .takes({if_match_parameter(), if_none_match_parameter()})
      .returns(200, "Receiver", "The deleted receiver.")
      .returns(409, "Error",
               "A configuration file defines this name, or managed receivers are disabled. Nothing was changed.")
      .fails_with({404, 412}),
    route{"POST", "/api/overwatch/receivers/{name}/test", needs::operator_, test_receiver}
      .named("testReceiver", "Send a test notification")
      .details(
        "Uses the same delivery path as alerts. The response also reports a rejection by the receiver. A test from "
        "every server is limited to 12 per minute, and a webhook or Alertmanager is then sent its resolution.")
      .takes(name_parameter())
      .takes(in_query("all_servers", "boolean",
                      "Test a receiver of a configuration file from every server, as is always done for a managed one.")
               .by_default("false"))
      .returns(200, "ReceiverTest", "The result of the delivery.")
      .example(R"({"receiver": "ops", "taken": true, "answer": "250 2.0.0 Ok: queued as 4A1B2"})")
      .fails_with({404}),
    route{"POST", "/api/overwatch/receivers/{name}/test-draft", needs::admin, test_draft_receiver}
      .named("testDraftReceiver", "Test a receiver without storing it")
      .details("`***` stands for a secret of the stored receiver with this name.")
      .takes(name_parameter())
      .needs_body("NewReceiver")
      .example(R"({"kind": "ntfy", "options": {"url": "https://ntfy.sh/TOPIC", "from": "critical"}})")
      .returns(200, "ReceiverTest", "The result of the delivery from every server."),
    route{"GET", "/api/overwatch/receiver-options", needs::viewer, list_receiver_options}
      .named("listReceiverOptions", "List the kinds and options of managed receivers")
      .returns(200, "ReceiverOptions", "The kinds and options."),
    route{"GET", "/api/overwatch/receiver-differences", needs::viewer, list_receiver_differences}
      .named("listReceiverDifferences", "Compare the receivers in the servers' configuration files")
      .returns(200, "ReceiverDifferences",
               "The settings that differ between the reachable servers, without their values.")
      .example(R"({"servers": ["a", "b"], "differences": [{"setting": "receivers.ops", "groups": [["a"]],
        "missing_on": ["b"]}]})"),
    route{"GET", "/api/overwatch/routing/receivers", needs::viewer, list_selecting_receivers}
      .named("listSelectingReceivers", "List the receivers of a monitor or schedule with this name and these tags")
      .tagged("monitors")
      .details("It need not be stored.")
      .takes(in_query("name", "string", "Its name."))
      .takes(in_query("tags", "string", "A monitor's option `tags`, or the tags of a schedule's task, one per line."))
      .takes(in_query("schedule", "boolean", "It is a schedule.").by_default("false"))
      .returns(200, "RoutingReceivers", "The receivers."),
    route{"GET", "/api/overwatch/routing/gaps", needs::viewer, list_routing_gaps}
      .named("listRoutingGaps", "List what notifies nobody, and selectors that match nothing")
      .tagged("monitors")
      .returns(200, "RoutingGaps", "The gaps."),
  };
  return tagged("node", std::move(rows));
}

} // namespace overwatch::http
