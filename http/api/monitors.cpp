#include "config/text/address.hpp"
#include "config/monitors/monitor_home.hpp"
#include "config/monitors/monitor_option_table.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/text/duration_text.hpp"
#include "http/api/definitions.hpp"
#include "http/api/described_bodies.hpp"
#include "http/api/heartbeat_ping.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/monitor_json.hpp"
#include "http/json/monitor_limits.hpp"
#include "http/api/monitor_privileges.hpp"
#include "http/api/monitor_uptime.hpp"
#include "http/api/routing.hpp"
#include "http/api/unknown_metrics.hpp"
#include "http/json/task_template.hpp"
#include "messages/heartbeat.hpp"
#include "messages/immediate_check.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>

/// Monitors: list, get, put, delete, a look for trial, and the values that programs bring.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

constexpr milliseconds longest_trial = std::chrono::minutes{5}; // it holds a place among the long requests

struct monitor_body {
  std::string name;
  monitor_definition definition;
  std::string by;
  threshold_sides sides;
  monitor_home stored_home;
};

// Named options are changed, null removes one. Values are texts; numbers and truth values become such.
void read_options(const input& in, std::map<std::string, std::string>& out) {
  const auto& row = *fields::monitor_fields().find("options");
  const auto* object = in.value.if_object();
  if (object == nullptr || object->size() > row.max_entries) {
    in.refuse("an object of at most " + std::to_string(row.max_entries) + " options");
    return;
  }
  for (const auto& member : *object) {
    const std::string name{member.key().data(), member.key().size()};
    const auto at = in.at.child(name);
    const input one{member.value(), at, in.errors};
    std::string text;
    if (one.value.is_null())
      out.erase(name);
    else if (one.value.is_bool() || number_of(one.value))
      out[name] = json_of(one.value);
    else if (read_text(one, 0, row.max_bytes(), text))
      out[name] = std::move(text);
  }
}

std::map<std::string, std::string> labels_in_options(const std::map<std::string, std::string>& options) {
  std::map<std::string, std::string> labels;
  const auto found = options.find(node_labels_option);
  std::istringstream text{found == options.end() ? std::string{} : found->second};
  for (std::string label; std::getline(text, label, ',');)
    if (const auto equals = label.find('='); equals != std::string::npos)
      labels[label.substr(0, equals)] = label.substr(equals + 1);
  return labels;
}

// Replaces all; null or an empty object removes them. They are stored as one option, `role=web,zone=a`.
void read_node_labels(const input& in, monitor_definition& out) {
  std::map<std::string, std::string> labels;
  if (!in.value.is_null() && !read_text_map(in, limits::list_entries, limits::label_bytes, labels))
    return;
  std::string text;
  for (const auto& [name, value] : labels) {
    if (name.find_first_of(",=") != std::string::npos || value.find(',') != std::string::npos)
      in.errors.add(in.at.child(name), "value_error", "a monitor's label cannot contain ',', nor its name '='");
    text += (text.empty() ? "" : ",") + name + '=' + value;
  }
  if (text.empty())
    out.options.erase(node_labels_option);
  else
    out.options[node_labels_option] = std::move(text);
}

void set_repair_task(const input& in, repair_plan& x) {
  x.task = {};
  read_spelled_template(in, x.task, x.task_json);
}

// A command that the nodes' configuration names, as a task.
void read_repair_command(const input& in, repair_plan& x) {
  std::string command;
  if (!read_text(in, 1, limits::name_bytes, command))
    return;
  const json::value task = json::object{{"name", command}, {"payload", json::object{{"command", command}}}};
  set_repair_task({task, in.at, in.errors}, x);
}

constexpr std::array<field_rule<repair_plan>, 2> own_repair_members{{
  {"command", read_repair_command},
  {"task", set_repair_task},
}};

void read_repair(const input& in, repair_plan& x) {
  if (in.value.is_null()) {
    x = {};
    return;
  }
  if (!read_fields(in, {{fields::repair_fields(), x}}, now(), {own_repair_members, x}))
    return;
  const auto& object = in.value.get_object();
  if (object.contains("command") && object.contains("task"))
    in.errors.add(in.at.child("task"), "value_error", "expected exactly one of command and task");
  else if (!x.task.spec)
    refuse_missing(in.at, in.errors, "command");
}

constexpr std::array<field_rule<monitor_body>, 6> own_monitor_members{{
  {"name", [](const input& in, monitor_body& x) { read_text(in, 1, limits::name_bytes, x.name); }},
  {"options", [](const input& in, monitor_body& x) { read_options(in, x.definition.options); }},
  {"node_labels", [](const input& in, monitor_body& x) { read_node_labels(in, x.definition); }},
  {"thresholds", [](const input& in, monitor_body& x) { read_thresholds(in, x.definition.limits, x.sides); }},
  {"repair", [](const input& in, monitor_body& x) { read_repair(in, x.definition.repair); }},
  {"by",
   [](const input& in, monitor_body& x) {
     if (!in.value.is_null())
       read_text(in, 0, limits::label_bytes, x.by);
   }},
}};

// Which values of a metric are bad the kind knows: few days left, a long latency.
void take_sides_of_kind(const api_options& options, monitor_body& x, error_list& errors) {
  auto known = options.monitor_limits.find(x.definition.kind);
  if (known == options.monitor_limits.end())
    return;
  for (auto& rule : x.definition.limits) {
    auto same = std::find_if(known->second.begin(), known->second.end(),
                             [&](const metric_rule& usual) { return usual.metric == rule.metric; });
    if (same == known->second.end() || same->limits.side == rule.limits.side)
      continue;
    if (x.sides.unknown.count(rule.metric) > 0)
      rule.limits.side = same->limits.side;
    else if (x.sides.by_numbers.count(rule.metric) > 0)
      errors.add(
        place{}.child("thresholds").child(rule.metric), "value_error",
        same->limits.side == comparison::above
          ? "high values of this metric are bad: critical must be above warning, and clear below it (or set bad_when)"
          : "low values of this metric are bad: critical must be below warning, and clear above it (or set bad_when)");
  }
}

// The definition of a monitor that is stored; nothing when there is none.
caf::expected<std::optional<monitor_definition>> stored_definition(service& s, const std::string& name) {
  if (name.empty())
    return std::optional<monitor_definition>{};
  auto stored = s.ask<monitors_reply>(monitors_request{name});
  if (!stored && describe(stored.error()).code != ec::not_found)
    return stored.error();
  if (!stored || stored->monitors.empty())
    return std::optional<monitor_definition>{};
  return std::optional{std::move(stored->monitors.front().definition)};
}

// A `dns:` check asks DNS, but a stored one without the option `lookup` keeps the system's lookup.
bool implies_dns_lookup(const monitor_definition& x, const std::optional<monitor_definition>& stored) {
  auto lacks_lookup = [](const monitor_definition& y) {
    return y.kind == monitor_kind::service && y.target.rfind("dns:", 0) == 0 && y.options.count("lookup") == 0;
  };
  return lacks_lookup(x) && !(stored && lacks_lookup(*stored));
}

// What a body means: with `kind` a whole definition, else that of the stored monitor with the fields that the body
// names. `name` is that of the path; without one the body may have it.
// Options are stored as text, and an edge node before 0.9.0 reads `90min` but not `90 min` or `+90min`.
void compact_duration_options(monitor_definition& x) {
  for (const auto& option : monitors::all_options)
    if (option.type == monitors::option_type::duration && option.kind == name_of(x.kind))
      if (auto found = x.options.find(std::string{option.name});
          found != x.options.end() && parse_duration(found->second))
        std::erase_if(found->second, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.'; });
}

std::optional<response> read_monitor(service& s, const request& x, std::string name, monitor_body& out) {
  json::value value;
  if (auto error = parse_bounded_json(x.body, {}, value))
    return error_response(to_problem(*error));
  const auto* object = value.if_object();
  const bool in_path = !name.empty();
  if (!in_path)
    name = member_text(object, "name");
  auto stored = stored_definition(s, name);
  if (!stored)
    return error_response(stored.error());
  error_list errors;
  const place root;
  if (object != nullptr && !object->contains("kind")) {
    if (*stored) {
      out.definition = **stored;
      out.definition.options = shown_options(**stored);
      out.definition.target = with_hidden_secrets((*stored)->target);
    } else
      errors.add(root.child("kind"), "missing",
                 name.empty() ? "a monitor requires a kind"
                              : "monitor \"" + name.substr(0, limits::name_bytes) +
                                  "\" does not exist; a new monitor requires a kind",
                 nullptr, {monitor_kind_names.begin(), monitor_kind_names.end()});
  }
  out.definition.options.erase(ping_token_option); // the health manager keeps it
  read_fields({value, root, errors}, {{fields::monitor_fields(), out.definition}}, now(), {own_monitor_members, out});
  if (in_path && !out.name.empty() && out.name != name)
    errors.add(root.child("name"), "value_error", "the name differs from the one in the path; omit this field");
  if (implies_dns_lookup(out.definition, *stored))
    out.definition.options["lookup"] = "dns";
  compact_duration_options(out.definition);
  take_sides_of_kind(s.options, out, errors);
  restore_hidden_secrets(*stored, out.definition, errors);
  if (!errors.empty())
    return error_response(errors);
  if (*stored && is_machine_target(name_of(out.definition.kind), out.definition.target))
    out.stored_home = home_in((*stored)->options);
  const auto is_admin = x.who.role && permits(*x.who.role, needs::admin);
  if (auto part = is_admin ? std::string{} : part_for_admins(out.definition, *stored); !part.empty())
    return error_response(403, "forbidden", "defining or changing a check with " + part + " requires the role admin");
  return std::nullopt;
}

void append_repair(std::string& out, const repair_plan& x) {
  const auto task = template_json(x.task, x.task_json);
  if (task.empty()) {
    out += "null";
    return;
  }
  object_writer json{out};
  add_fields(json.raw("task", task), fields::repair_fields(), x).close();
}

// `uptime` may be null, and `heartbeat` and `receivers` empty.
void append_monitor(std::string& out, const api_options& options, monitor_record x, const caller& who,
                    uptime_reader* uptime, const std::string& heartbeat = {}, const std::string& receivers = {}) {
  const auto ping_path = ping_path_for(x, who);
  x.definition.options.erase(ping_token_option);
  const auto node_labels = labels_in_options(x.definition.options);
  x.definition.options.erase(node_labels_option);
  auto definition = x.definition;
  definition.target = with_hidden_secrets(definition.target);
  object_writer json{out};
  add_fields(json, fields::monitor_state_fields(), x);
  add_fields(json, fields::monitor_fields(), definition).map("options", shown_options(definition));
  append_thresholds(json.member("thresholds"), definition.limits);
  append_repair(json.member("repair"), definition.repair);
  const unknown_metrics unknown{options, x.definition};
  json.text("status", name_of(unknown.mark(x.resources)));
  append_resources(json.member("resources"), x.resources);
  if (!unknown.warning().empty())
    json.text("threshold_warning", unknown.warning());
  json.text_or_null("ping_path", ping_path);
  if (const auto home = home_in(definition.options); !home.server.empty())
    json.text("home", home.server);
  if (!heartbeat.empty())
    json.raw("heartbeat", heartbeat);
  if (!receivers.empty())
    json.raw("receivers", receivers);
  if (uptime != nullptr)
    json.raw("uptime", uptime->read(x));
  if (node_labels.empty())
    json.null("node_labels");
  else
    json.map("node_labels", node_labels);
  json.close();
}

// The node names the fields of its messages. Clients know those of the document that they sent.
void rename_start(std::string& field, std::string_view of_message, std::string_view of_document) {
  if (field.compare(0, of_message.size(), of_message) == 0)
    field.replace(0, of_message.size(), of_document);
}

response refused_definition(const caf::error& error) {
  auto x = describe(error);
  rename_start(x.field, "/limits", "/thresholds");
  return error_response(to_problem(x));
}

response monitor_response(service& s, const caf::expected<monitor_record>& monitor, const caller& who,
                          uptime_reader* uptime = nullptr, const std::string& heartbeat = {}) {
  return definition_response(monitor, [&](std::string& out, const monitor_record& x) {
    append_monitor(out, s.options, x, who, uptime, heartbeat, receivers_json(s, x));
  });
}

response resources_response(const std::vector<resource_state>& resources, health_status status) {
  response out;
  object_writer json{out.body};
  json.text("status", name_of(status));
  append_resources(json.member("resources"), resources);
  json.close();
  return out;
}

response list_monitors(service& s, const request& x) {
  error_list errors;
  bool with_uptime = false;
  x.parameters.read_boolean("uptime", with_uptime, errors);
  if (!errors.empty())
    return error_response(errors);
  auto reply = s.ask<monitors_reply>(monitors_request{});
  if (!reply)
    return error_response(reply.error());
  uptime_reader uptime{s};
  auto result = list_response("monitors", reply->monitors, [&](std::string& out, const monitor_record& one) {
    append_monitor(out, s.options, one, x.who, with_uptime ? &uptime : nullptr);
  });
  if (uptime.is_incomplete())
    result.header("Overwatch-Cut-Short", "true");
  return result;
}

response get_monitor(service& s, const request& x) {
  auto reply = s.ask<monitors_reply>(monitors_request{x.values.front()});
  if (!reply)
    return error_response(reply.error());
  if (reply->monitors.empty())
    return error_response(404, "not_found", "no monitor has the name \"" + x.values.front() + "\"");
  uptime_reader uptime{s};
  const auto& monitor = reply->monitors.front();
  return monitor_response(s, monitor, x.who, &uptime, heartbeat_json(s, monitor));
}

response put_monitor(service& s, const request& x) {
  monitor_body body;
  if (auto error = read_monitor(s, x, x.values.front(), body))
    return std::move(*error);
  put_monitor_request put{x.values.front(), std::move(body.definition), author(x.who, std::move(body.by))};
  auto stored = put_definition(s, x, put);
  return stored ? monitor_response(s, stored, x.who) : refused_definition(stored.error());
}

response remove_monitor(service& s, const request& x) {
  return monitor_response(
    s, remove_definition(s, x, remove_monitor_request{x.values.front(), author(x.who, x.parameters.text("by"))}),
    x.who);
}

response list_monitor_options(service&, const request&) { return json_response(monitor_options_json()); }

response try_monitor(service& s, const request& x) {
  monitor_body body;
  if (auto error = read_monitor(s, x, {}, body))
    return std::move(*error);
  set_home(body.definition.options, body.stored_home);
  const auto limit = body.definition.timeout;
  if (limit > longest_trial)
    return error_response(
      make_error(ec::invalid, "a test waits for at most 5 minutes: use a shorter timeout", "/timeout"));
  auto respond = [unknown = unknown_metrics{s.options, body.definition}](caf::expected<resources_state_reply> reply) {
    if (!reply)
      return refused_definition(reply.error());
    const auto status = unknown.mark(reply->resources);
    return resources_response(reply->resources, status);
  };
  return wait_for<resources_state_reply>(s, try_monitor_request{std::move(body.definition)}, limit, std::move(respond));
}

// The servers that report the monitor's resources.
std::set<std::string> checking_servers(const monitor_record& monitor, const cluster_status& cluster) {
  std::set<std::string> result;
  for (const auto& server : cluster.nodes)
    if (server.up && std::ranges::contains(monitor.resources, server.node, &resource_state::node))
      result.insert(server.node);
  return result;
}

response check_monitor_now(service& s, const request& x) {
  const auto& name = x.values.front();
  const auto found = s.ask<monitors_reply>(monitors_request{name});
  if (!found)
    return error_response(found.error());
  if (found->monitors.empty())
    return error_response(404, "not_found", "no monitor has the name \"" + name + "\"");
  const auto cluster = s.ask<cluster_status>(cluster_request{});
  if (!cluster)
    return error_response(cluster.error());
  const auto& monitor = found->monitors.front();
  const auto servers = checking_servers(monitor, *cluster);
  if (servers.empty() || monitor.definition.paused)
    return error_response(409, "conflict",
                          "no server checks the monitor \"" + name +
                            "\" now: it is paused, is new, runs on an edge node, or its server is down");
  const auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  const auto limit = std::min(monitor.definition.timeout, longest_trial);
  std::vector<std::shared_ptr<reply_slot<resources_state_reply>>> slots;
  for (const auto& server : servers)
    s.gateway.ask_for<resources_state_reply>(
      immediate_check(name, server, limit),
      [slot = slots.emplace_back(std::make_shared<reply_slot<resources_state_reply>>())](
        caf::expected<resources_state_reply> reply) { slot->set(std::move(reply)); });
  const auto end = std::chrono::steady_clock::now() + limit + s.options.request_timeout;
  std::vector<resource_state> resources;
  for (const auto& slot : slots) {
    const auto reply = slot->wait(std::chrono::ceil<milliseconds>(end - std::chrono::steady_clock::now()));
    if (!reply)
      return error_response(reply.error());
    resources.append_range(reply->resources);
  }
  const auto status = unknown_metrics{s.options, monitor.definition}.mark(resources);
  return resources_response(resources, status);
}

// -- values from outside ---------------------------------------------------------

constexpr size_t max_pushed = 1'000;

void read_pushed(const input& in, timestamp now, std::vector<pushed_metric>& out) {
  pushed_metric metric;
  limits_draft draft;
  if (!read_members(in, {{fields::pushed_value_fields(), metric}, {fields::threshold_fields(), draft.limits}}, now))
    return;
  check_members(in, {fields::pushed_value_fields(), metric});
  const auto& object = in.value.get_object();
  const auto has_limits = object.contains("warning") || object.contains("critical");
  if (!has_limits && (draft.limits.clear || object.contains("bad_when") || draft.limits.lasting.count() > 0))
    refuse_missing(in.at, in.errors, "warning");
  settle_limits(in, draft);
  if (has_limits)
    metric.limits = draft.limits;
  out.push_back(std::move(metric));
}

response refused_values(const caf::error& error, bool is_list) {
  auto x = describe(error);
  rename_start(x.field, is_list ? "/metrics" : "/metrics/0", "");
  if (auto last = x.field.rfind('/');
      last != std::string::npos && x.field.compare(last, std::string::npos, "/metric") == 0)
    x.field.replace(last, std::string::npos, "/name");
  return error_response(to_problem(x));
}

response push_values(service& s, const request& x) {
  json::value value;
  if (auto error = parse_bounded_json(x.body, {}, value))
    return error_response(to_problem(*error));
  push_metrics_request push;
  error_list errors;
  const place root;
  const input in{value, root, errors};
  const auto* list = value.if_array();
  if (list == nullptr)
    read_pushed(in, now(), push.metrics);
  else if (list->empty() || list->size() > max_pushed)
    in.refuse("1 to " + std::to_string(max_pushed) + " values");
  else
    for (size_t i = 0; i < list->size(); ++i)
      read_pushed({(*list)[i], root.child(i), errors}, now(), push.metrics);
  if (!errors.empty())
    return error_response(errors);
  auto reply = s.ask<resources_state_reply>(std::move(push));
  return reply ? resources_response(reply->resources, worst_of(reply->resources))
               : refused_values(reply.error(), list != nullptr);
}

// The audit log must not hold tokens.
route ping_route(std::string_view method, std::string_view pattern) {
  return route{method, pattern, needs::nothing, ping_heartbeat}
    .takes(in_query("rid", "string", "The run's id, up to 128 bytes."))
    .takes(in_query("status", "string", "As in Uptime Kuma: anything but `up` reports a failure."))
    .takes(in_query("msg", "string", "A message, kept with the ping."))
    .takes(in_query("ping", "string", "Recorded as the metric `latency_ms`, if it is a number."))
    .ignores_unknown_parameters()
    .returns(200, R"({"type": "object", "required": ["ok"], "properties": {"ok": {"type": "boolean"}}})",
             "Recorded. JSON with `status`, `msg` or `ping`; else `OK` with `rid`, `create` or `/log`.")
    .as("text/plain", "string")
    .returns(204, "Recorded.")
    .fails_with({404})
    .never_returns({413})
    .unaudited();
}

} // namespace

std::vector<route> monitor_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/monitors", needs::viewer, list_monitors}
      .named("listMonitors", "List monitors with their readings")
      .takes(in_query("uptime", "boolean", "Include each monitor's `uptime`.").by_default("false"))
      .returns(200, "Monitors", "All monitors.")
      .with_header(in_header("Overwatch-Cut-Short", R"({"type": "string", "const": "true"})",
                             "`true` if `uptime` is null for some monitors, because their history could not be read "
                             "within 5 s. Request those monitors one by one.")),
    route{"GET", "/api/overwatch/monitors/{name}", needs::viewer, get_monitor}
      .named("getMonitor", "Get a monitor with its readings")
      .takes(name_parameter())
      .returns(200, "Monitor", "The monitor.")
      .with_header(definition_tag_header())
      .fails_with({404}),
    route{"PUT", "/api/overwatch/monitors/{name}", needs::operator_, definition_handler<put_monitor>}
      .ignores_reply_fields()
      .named("putMonitor", "Create, replace or update a monitor")
      .details("With `kind`, the body is a complete definition. Otherwise only the given fields change, and an option "
               "or metric that is null is removed.")
      .takes({dry_run_parameter(), assumed_types_parameter(), if_match_parameter(), if_none_match_parameter()})
      .needs_body("MonitorChange")
      .example("service", R"({"kind": "service", "target": "http://127.0.0.1:8080/", "interval": "30s",
        "thresholds": {"latency_ms": {"warning": 500, "critical": 2000}}, "repair": {"command": "restart-web"}})")
      .example("change", R"({"thresholds": {"latency_ms": {"warning": 300}}})")
      .returns(200, "Monitor", "The monitor.")
      .with_header(definition_tag_header())
      .fails_with({412, 507}),
    route{"DELETE", "/api/overwatch/monitors/{name}", needs::operator_, remove_monitor}
      .named("removeMonitor", "Delete a monitor")
      .details("Its open alerts are resolved.")
      .takes(if_match_parameter())
      .takes(if_none_match_parameter())
      .takes(by_parameter())
      .returns(200, "Monitor", "The deleted monitor.")
      .fails_with({404, 412, 507}),
    route{"POST", "/api/overwatch/monitors/test", needs::operator_, try_monitor}
      .named("testMonitor", "Test a monitor")
      .details("The monitor's server, or else the queried node, runs one check and stores nothing. `name` alone "
               "selects a stored monitor; other fields override it for this check. A monitor of an edge node's own "
               "machine cannot be tested.")
      .needs_body("MonitorChange")
      .example("new", R"({"kind": "service", "target": "http://127.0.0.1:8080/"})")
      .example("stored", R"({"name": "web"})")
      .returns(200, "Sight", "The result of the check."),
    route{"POST", "/api/overwatch/monitors/{name}/check", needs::operator_, check_monitor_now}
      .named("checkMonitor", "Run a monitor's next check now")
      .details("The servers that check the monitor do so at once, and record the result like any other. So the options "
               "`failures` and `successes` apply. 409 if no server checks it, as for a paused monitor.")
      .takes(name_parameter())
      .returns(200, "Sight", "The state of its resources after the check.")
      .fails_with({404, 409}),
    route{"POST", "/api/overwatch/monitors/values", needs::operator_, push_values}
      .named("pushValues", "Push custom metrics or heartbeats")
      .details("No monitor is required. An entry without a value is a heartbeat.")
      .needs_body("PushValuesRequest")
      .example("value", R"({"resource_id": "orders", "name": "waiting", "value": 12, "warning": 100,
        "critical": 1000})")
      .example("life", R"([{"resource_type": "heartbeat", "resource_id": "backup"}])")
      .returns(200, "Sight", "The current state of the resources.")
      .fails_with({507})
      .unaudited(),
    route{"GET", "/api/overwatch/monitor-options", needs::viewer, list_monitor_options}
      .named("listMonitorOptions", "List the options of monitors")
      .returns(200, "MonitorOptions", "The options."),
    ping_route("GET", "/api/overwatch/ping/{token}")
      .named("pingToken", "Send a heartbeat")
      .details("This is a monitor's `ping_path`. The token takes the place of an access key. Append `/start`, `/fail`, "
               "`/log` or an exit code to report a signal.")
      .takes(in_path("token", "string", "From the monitor's `ping_path`.")),
    ping_route("POST", "/api/overwatch/ping/{token}")
      .named("postPingToken", "Send a heartbeat")
      .details("Like GET. A body of any length is accepted, and used only with a `status` that reports a failure."),
    ping_route("GET", "/api/overwatch/ping/{name}/{token}")
      .named("pingHeartbeat", "Send a heartbeat to a named monitor")
      .details("The token takes the place of an access key. The two segments may also be a token and a signal.")
      .takes(name_parameter())
      .takes(in_path("token", "string", "From the monitor's `ping_path`.")),
    ping_route("POST", "/api/overwatch/ping/{name}/{token}")
      .named("postHeartbeat", "Send a heartbeat to a named monitor")
      .details("Like GET. A body of any length is accepted, and used only with a `status` that reports a failure."),
    ping_route("GET", "/api/overwatch/ping/{name}/{token}/{signal}")
      .named("signalHeartbeat", "Report the start or outcome of a job")
      .details("The token takes the place of an access key.")
      .takes(name_parameter())
      .takes(in_path("token", "string", "From the monitor's `ping_path`."))
      .takes(in_path("signal", "string", "`start`, `fail`, `log`, or an exit code from 0 to 255.")),
    ping_route("POST", "/api/overwatch/ping/{name}/{token}/{signal}")
      .named("postHeartbeatSignal", "Report the start or outcome of a job")
      .details("Like GET. The body may have any length; after a failure, its end becomes the alert's `output`."),
  };
  return tagged("monitors", std::move(rows));
}

} // namespace overwatch::http
