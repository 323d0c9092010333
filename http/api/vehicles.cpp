#include "config/text/json_member.hpp"
#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/edges.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/monitor_json.hpp"
#include "http/json/task_json.hpp"
#include "http/transport/key_pages.hpp"
#include "messages/cluster.hpp"
#include "messages/vehicle.hpp"
#include "messages/vehicle_tasks.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

/// Vehicles: which there are, what was read of them last, and the tasks that read them or clear their codes.
namespace overwatch::http {

namespace {

constexpr uint32_t most_reports = 1'000;

struct known_vehicle : vehicle_place {
  json::object kept; ///< its key; empty: nobody has read it
};

// What is said of the last look, whether the vehicle answered or not; and of the last report in which it did.
constexpr std::array<std::string_view, 4> last_look{"connection_status", "timestamp", "battery_voltage", "problem"};
constexpr std::array<std::string_view, 3> short_report{"vin", "malfunction_lamp", "diagnostic_codes"};

json::object parse_kept(const std::string& text) {
  json::value value;
  if (parse_json(text, {}, value) || !value.is_object())
    return {};
  return std::move(value.get_object());
}

/// What is kept of one vehicle, or of as many as one answer has, by their names.
caf::expected<std::map<std::string, json::object>> find_kept(service& s, const std::string& name) {
  std::map<std::string, json::object> result;
  if (!name.empty()) {
    auto key = s.ask<key_record>(get_key_request{report_key_of_vehicle(name)});
    if (key)
      result.emplace(name, parse_kept(key->value));
    else if (key.error() != ec::not_found)
      return std::move(key.error());
    return result;
  }
  list_keys_request list;
  list.prefix = vehicle_report_prefix;
  list.limit = most_reports;
  auto page = read_key_pages(s.gateway, std::move(list), s.options.request_timeout);
  if (!page)
    return std::move(page.error());
  for (const auto& key : page->keys)
    result.emplace(key.key.substr(vehicle_report_prefix.size()), parse_kept(key.value));
  return result;
}

/// An edge node cannot write keys, so its reports are looked up among the newest diagnostic tasks.
caf::error add_edge_reports(service& s, std::map<std::string, known_vehicle>& vehicles) {
  std::multimap<std::string, std::string> unread; // vehicles by node
  for (const auto& [name, vehicle] : vehicles)
    if (vehicle.on_edge)
      unread.emplace(vehicle.node, name);
  if (unread.empty())
    return {};
  list_request list;
  list.filter.statuses = {task_status::completed};
  list.filter.task_types = {std::string{vehicle_task_type}};
  list.limit = most_reports;
  auto page = s.ask<task_page>(std::move(list));
  if (!page)
    return std::move(page.error());
  for (const auto& listed : page->tasks) {
    auto [first, last] = unread.equal_range(listed.state.node);
    if (first == last)
      continue;
    auto task = s.ask<task_record>(get_request{listed.spec.id});
    if (!task && task.error() != ec::not_found)
      return std::move(task.error());
    auto report = task ? parse_kept(task->result) : json::object{};
    auto found = std::find_if(first, last, [&](const auto& x) {
      return vehicles[x.second].named_by_node || x.second == text_in(report, "vehicle");
    });
    if (found == last || !report.contains("diagnostic_codes"))
      continue;
    auto adapter = text_in(report, "adapter_address");
    vehicles[found->second].kept = {
      {"task", to_string(listed.spec.id)}, {"adapter", adapter}, {"report", std::move(report)}};
    unread.erase(found);
  }
  return {};
}

/// Those that nodes have, also nodes that are away: after a change of leader only what was read of their vehicles tells
/// of them. `name` empty: all.
caf::expected<std::map<std::string, known_vehicle>> find_vehicles(service& s, const std::string& name) {
  auto nodes = s.ask<resources_reply>(resources_request{});
  if (!nodes)
    return std::move(nodes.error());
  const auto edges = edges_if_known(s).value_or(std::vector<edge_record>{});
  auto monitors = name.empty() && !edges.empty() ? s.ask<monitors_reply>(monitors_request{}) : monitors_reply{};
  if (!monitors)
    return std::move(monitors.error());
  std::map<std::string, known_vehicle> result;
  for (auto& [vehicle, place] : find_vehicle_places(*nodes, edges, monitors->monitors))
    if (name.empty() || vehicle == name)
      result.emplace(vehicle, known_vehicle{std::move(place), {}});
  for (const auto& edge : edges)
    if (edge.node == name)
      result.try_emplace(name, known_vehicle{{name, edge.online, true, true}, {}});
  std::set<std::string> gone; // their vehicles are not those of the configuration any more
  for (const auto& node : nodes->nodes)
    if (node.present)
      gone.insert(node.node);
  auto kept = find_kept(s, name);
  if (!kept)
    return std::move(kept.error());
  auto asked = false;
  for (auto& [vehicle, what] : *kept) {
    auto node = text_in(what, "node");
    if (result.count(vehicle) == 0) {
      if (node.empty() || gone.count(node) > 0)
        continue;
      if (!std::exchange(asked, true))
        if (auto cluster = s.ask<cluster_status>(cluster_request{}))
          gone.insert(cluster->removed.begin(), cluster->removed.end());
      if (gone.count(node) > 0)
        continue;
      result[vehicle].node = node;
    }
    result[vehicle].kept = std::move(what);
  }
  return result;
}

response no_such_vehicle(const std::string& name) {
  return error_response(404, "not_found",
                        "no node has a vehicle named \"" + name +
                          "\"; add it to the configuration of the node that has its adapter: vehicles { " +
                          (name.empty() ? "van" : name) +
                          " { adapter = \"tcp:192.168.0.10:35000\" } }. An edge node also needs the label " +
                          label_of_vehicle(name) + "=yes");
}

/// Of a vehicle of this node its configuration counts, of another one what its newest report says.
void add_place(object_writer& json, const service& s, const std::string& name, const known_vehicle& x) {
  auto own = s.options.vehicles.find(name);
  auto is_own = own != s.options.vehicles.end();
  json.text("name", name)
    .text("node", x.node)
    .boolean("present", x.present)
    .text_or_null("adapter", is_own ? own->second.adapter : text_in(x.kept, "adapter"))
    .text_or_null("description", is_own ? own->second.description : text_in(x.kept, "description"));
}

template <class Names>
void add_members(object_writer& json, const json::object* from, const Names& names) {
  for (auto name : names)
    if (const auto* value = from == nullptr ? nullptr : from->if_contains({name.data(), name.size()}))
      append_json(json.member(name), *value);
}

void add_last_look(object_writer& json, const json::object& kept) {
  const auto* silent = object_in(kept, "newest");
  add_members(json, silent != nullptr ? silent : object_in(kept, "report"), last_look);
}

// The vehicle itself, and its codes. The ids of an edge node begin with its name.
bool is_about(const resource_state& x, const std::string& vehicle, const known_vehicle& known) {
  const auto id = known.on_edge ? known.node + ':' + vehicle : vehicle;
  return x.resource_type == name_of(monitor_kind::vehicle) &&
         (known.named_by_node ? x.node == known.node : x.resource_id == id || x.resource_id.rfind(id + '/', 0) == 0);
}

// The id of a trouble code's resource ends with it, as in `van/P0301`. Empty for other resources.
std::string trouble_code_of(const resource_state& x) {
  constexpr size_t code_length = 5;
  const auto slash = x.resource_id.rfind('/');
  auto code = slash == std::string::npos ? std::string{} : x.resource_id.substr(slash + 1);
  const auto is_code = code.size() == code_length && code.find_first_of("PCBU") == 0 &&
                       code.find_first_not_of("0123456789ABCDEF", 1) == std::string::npos;
  return is_code ? code : std::string{};
}

void add_trouble_code(json::object& kept, const std::string& code, const std::string& description) {
  auto& report = kept["report"];
  auto& list = (report.is_object() ? report.get_object() : report.emplace_object())["diagnostic_codes"];
  auto& codes = list.is_array() ? list.get_array() : list.emplace_array();
  const auto is_it = [&](const json::value& x) { return x.is_object() && text_in(x.get_object(), "code") == code; };
  if (std::none_of(codes.begin(), codes.end(), is_it))
    codes.push_back(json::object{{"code", code}, {"description", description}});
}

/// A monitor on an edge node stores no report, so the codes that it finds are added to those of the newest one.
caf::error add_monitored_codes(service& s, std::map<std::string, known_vehicle>& vehicles) {
  std::multimap<std::string, std::string> by_node;
  for (const auto& [name, vehicle] : vehicles)
    if (vehicle.on_edge)
      by_node.emplace(vehicle.node, name);
  if (by_node.empty())
    return {};
  auto monitors = s.ask<monitors_reply>(monitors_request{});
  if (!monitors)
    return std::move(monitors.error());
  for (const auto& monitor : monitors->monitors)
    for (const auto& resource : monitor.resources)
      for (auto [i, last] = by_node.equal_range(resource.node); i != last; ++i)
        if (const auto code = trouble_code_of(resource);
            !code.empty() && is_about(resource, i->second, vehicles[i->second]))
          add_trouble_code(vehicles[i->second].kept, code, resource.problem);
  return {};
}

response list_vehicles(service& s, const request&) {
  auto found = find_vehicles(s, {});
  if (!found)
    return error_response(found.error());
  if (auto error = add_edge_reports(s, *found))
    return error_response(error);
  if (auto error = add_monitored_codes(s, *found))
    return error_response(error);
  return list_response("vehicles", *found, [&](std::string& out, const auto& entry) {
    object_writer one{out};
    add_place(one, s, entry.first, entry.second);
    add_last_look(one, entry.second.kept);
    add_members(one, object_in(entry.second.kept, "report"), short_report);
    one.close();
  });
}

response get_vehicle(service& s, const request& x) {
  const auto& name = x.values.front();
  auto found = find_vehicles(s, name);
  if (!found)
    return error_response(found.error());
  auto known = found->find(name);
  if (known == found->end())
    return no_such_vehicle(name);
  if (auto error = add_edge_reports(s, *found))
    return error_response(error);
  auto monitors = s.ask<monitors_reply>(monitors_request{});
  if (!monitors)
    return error_response(monitors.error());
  std::vector<resource_state> watched;
  for (const auto& monitor : monitors->monitors)
    std::copy_if(monitor.resources.begin(), monitor.resources.end(), std::back_inserter(watched),
                 [&](const auto& resource) { return is_about(resource, name, known->second); });
  response out;
  object_writer json{out.body};
  add_place(json, s, name, known->second);
  const auto& kept = known->second.kept;
  add_last_look(json, kept);
  json.text_or_null("task", text_in(kept, "task"));
  if (const auto* report = object_in(kept, "report"))
    append_json(json.member("report"), *report);
  else
    json.null("report");
  append_resources(json.member("watched"), watched);
  json.boolean("named_by_node", known->second.named_by_node);
  json.close();
  return out;
}

submission diagnosis_of(const std::string& vehicle, const known_vehicle& known, std::string_view purpose = {}) {
  auto task = vehicle_diagnosis(vehicle, known);
  auto spec = std::make_shared<task_spec>(*task.spec);
  spec->name += purpose;
  task.spec = std::move(spec);
  return task;
}

/// Submits it for whoever asks. The answer is that of POST /tasks; `stored`: its id.
response submit_vehicle_task(service& s, const caller& who, submission task, task_id* stored = nullptr) {
  if (auto refused = limit_task(who, task))
    return error_response(*refused);
  auto receipt = s.gateway.submit(task, s.options.request_timeout);
  if (!receipt)
    return error_response(receipt.error());
  if (stored != nullptr)
    *stored = receipt->id;
  return json_response(submitted_task_json(task, *receipt))
    .header("Location", std::string{api_root} + "/tasks/" + to_string(receipt->id));
}

/// The answer when there is no such vehicle, or nobody knows.
std::optional<response> refuse_vehicle(service& s, const std::string& name, known_vehicle& known) {
  auto found = find_vehicles(s, name);
  if (!found)
    return error_response(found.error());
  if (found->count(name) == 0)
    return no_such_vehicle(name);
  known = std::move(found->at(name));
  return std::nullopt;
}

response diagnose_vehicle(service& s, const request& x) {
  const auto& name = x.values.front();
  known_vehicle known;
  if (auto refused = refuse_vehicle(s, name, known))
    return std::move(*refused);
  return submit_vehicle_task(s, x.who, diagnosis_of(name, known));
}

/// Declares the gate at which a person approves it, unless it is there. A gate that nobody declared is open.
caf::error need_approval(service& s) {
  auto gates = s.ask<gates_reply>(gates_request{});
  if (!gates)
    return std::move(gates.error());
  for (const auto& gate : gates->gates)
    if (gate.name == clear_codes_gate && gate.definition.kind == gate_kind::approval)
      return {};
  auto gate = s.ask<gate_record>(clear_codes_approval());
  return gate ? caf::error{} : std::move(gate.error());
}

struct clearing_body {
  std::string by;
  std::string reason;
};

constexpr std::array<field_rule<clearing_body>, 2> clearing_rules{{
  {"by", [](const input& in, clearing_body& x) { read_text(in, 0, task_limits::label_bytes, x.by); }},
  {"reason", [](const input& in, clearing_body& x) { read_text(in, 0, task_limits::description_bytes, x.reason); }},
}};

response clear_vehicle(service& s, const request& x) {
  const auto& name = x.values.front();
  clearing_body body;
  if (!x.body.empty())
    if (auto error = read_body(x, clearing_rules, body))
      return std::move(*error);
  known_vehicle known;
  if (auto refused = refuse_vehicle(s, name, known))
    return std::move(*refused);
  if (known.on_edge) // its handler would refuse, but only after somebody has approved
    return error_response(409, "conflict",
                          "the edge node " + known.node +
                            " cannot clear codes, because it cannot verify the approval; run `overwatch vehicles "
                            "clear` on a server that reaches the adapter");
  auto diagnosis = diagnosis_of(name, known, " before its codes are cleared");
  if (auto refused = refuse_spec(x.who, *diagnosis.spec)) // before the gate is declared
    return error_response(*refused);
  if (auto error = need_approval(s))
    return error_response(error);
  task_id report;
  auto reading = submit_vehicle_task(s, x.who, std::move(diagnosis), &report);
  if (report.is_nil())
    return reading;
  auto clearing = vehicle_clearing(name, report, std::move(body.reason));
  auto spec = std::make_shared<task_spec>(*clearing.spec);
  if (auto by = author(x.who, std::move(body.by)); !by.empty())
    spec->context["asked_by"] = std::move(by);
  clearing.spec = std::move(spec);
  return submit_vehicle_task(s, x.who, std::move(clearing));
}

} // namespace

std::vector<route> vehicle_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/vehicles", needs::viewer, list_vehicles}
      .named("listVehicles", "List vehicles")
      .details("The vehicles configured on all nodes, with their latest readings.")
      .returns(200, "Vehicles", "All vehicles, sorted by name."),
    route{"GET", "/api/overwatch/vehicles/{name}", needs::viewer, get_vehicle}
      .named("getVehicle", "Get a vehicle with its latest report and values")
      .takes(name_parameter())
      .returns(200, "WholeVehicle", "The vehicle.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/vehicles/{name}/diagnose", needs::task_operator, diagnose_vehicle}
      .named("diagnoseVehicle", "Submit a task that reads the vehicle")
      .details("The task runs on the node that has the adapter. Its result becomes the vehicle's latest report.")
      .takes(name_parameter())
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/vehicles/{name}/clear", needs::task_operator, clear_vehicle}
      .named("clearVehicle", "Submit a task that clears the trouble codes")
      .details("Submits two tasks. The first reads the vehicle. The second, which is returned, depends on it and waits "
               "for approval at the `clear-codes` gate. It clears once, and only while the engine is off. Freeze "
               "frames and readiness monitors are also cleared. Returns 409 for a vehicle of an edge node.")
      .takes(name_parameter())
      .allows_body("ClearVehicleRequest")
      .example("repaired", R"({"by": "ann", "reason": "ignition coil replaced"})")
      .returns(200, "WholeTask", "The stored task that clears the codes.")
      .with_header(location_header())
      .fails_with({404, 409, 507}),
  };
  return tagged("vehicles", std::move(rows));
}

} // namespace overwatch::http
