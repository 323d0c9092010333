
#include "messages/fields/tables.hpp"

#include "messages/front_bytes.hpp"

#include <algorithm>

namespace overwatch::fields {

using namespace std::chrono_literals;

namespace {

constexpr size_t gate_reason_bytes = 1'024;
constexpr size_t gate_metric_bytes = 4'096; // the id of a resource may be a path
constexpr int last_minute_of_day = 24 * 60 - 1;

template <comparison Side>
std::optional<double> threshold_on(const metric_condition& x) {
  return x.side == Side ? std::optional{x.threshold} : std::nullopt;
}

template <comparison Side>
void set_threshold(metric_condition& x, std::optional<double> value) {
  x.side = Side;
  x.threshold = value.value_or(0);
}

template <comparison Side>
row threshold_field(std::string_view text) {
  return view<threshold_on<Side>, set_threshold<Side>>(name_of(Side), text).alternative().known_in_cpp_as("threshold");
}

void check_gate_condition(const metric_condition& x, faults& out) {
  const auto& names = health_metric_names;
  if (!is_resource_metric(x.metric) && std::ranges::find(names, x.metric) == names.end()) {
    std::string known;
    for (const auto name : names)
      known.append(known.empty() ? "" : ", ").append(name);
    const std::string shown{front_bytes(x.metric, task_limits::type_bytes)};
    out.push_back({"metric", '"' + shown + "\" is not a gate metric; use one of: " + known});
  }
  if (x.side > comparison::below)
    out.push_back({"above", "the side of the threshold is neither above nor below"});
  else if (const auto why = why_always_reached(x); !why.empty())
    out.push_back({name_of(x.side), std::string{why}});
}

void check_gate_switch(const set_gate_request& x, faults& out) {
  if (x.open && x.definition && x.definition->kind != gate_kind::manual)
    out.push_back({"open", why_not_switchable(x.definition->kind)});
}

std::optional<timestamp> latest_change_time(const gate_record& x) {
  return x.history.empty() ? std::nullopt : std::optional{x.history.front().time};
}

template <std::string gate_change::*Member>
std::string_view of_latest_change(const gate_record& x) {
  return x.history.empty() ? std::string_view{} : std::string_view{x.history.front().*Member};
}

} // namespace

std::string why_not_switchable(gate_kind kind) {
  if (kind == gate_kind::approval)
    return "a gate of kind approval cannot be opened; approve each task instead";
  if (kind == gate_kind::health || kind == gate_kind::window)
    return "a gate of kind " + std::string{name_of(kind)} +
           " opens and closes automatically; change its kind to manual to switch it";
  return {};
}

const table<gate_definition>& gate_fields() {
  static const auto rows = {
    field<&gate_definition::kind>("kind", "What controls the gate.").one_of(gate_kind_names).required(),
    field<&gate_definition::description>("description", "Free text.").bytes(0, task_limits::description_bytes),
    field<&gate_definition::closes_while>("condition", "A health gate is closed while this condition is met.")
      .of(gate_condition_fields())
      .or_null()
      .only_for(gate_kind::health)
      .required()
      .known_in_cpp_as("closes_while"),
    field<&gate_definition::windows>("windows", "A window gate is open during these times.")
      .of(window_fields())
      .entries(1, max_windows)
      .only_for(gate_kind::window)
      .required(),
    field<&gate_definition::time_zone>("time_zone", "The IANA time zone of `windows`. Other kinds ignore it.")
      .bytes(1, task_limits::label_bytes),
  };
  static const table<gate_definition> all{"gate", rows};
  return all;
}

const table<metric_condition>& gate_condition_fields() {
  static const auto rows = {
    field<&metric_condition::metric>("metric", "A metric of the node, or `TYPE/ID/METRIC` of a monitored resource.")
      .one_of(health_metric_names)
      .bytes(1, gate_metric_bytes)
      .required(),
    threshold_field<comparison::above>("Met at or above this value."),
    threshold_field<comparison::below>("Met at or below this value."),
    field<&metric_condition::margin>(
      "margin", "How far the value must recover before the gate reopens. If that would "
                "be below 0 (or above 100%), halfway to that bound. With `below` on a "
                "resource's metric that is no percentage, 2 means at most a tenth of the threshold.")
      .at_least(0),
    field<&metric_condition::lasting>("for", "How long the condition must be met.")
      .between(0s, 24h)
      .known_in_cpp_as("lasting"),
  };
  static const table<metric_condition> all{"gate_condition", rows, check_gate_condition};
  return all;
}

const table<time_window>& window_fields() {
  static const auto rows = {
    field<&time_window::days>("days", "The days on which the window begins; default: every day.")
      .spelled_as(notation::weekdays)
      .between(1, 0x7F),
    field<&time_window::from>("from", "The start, in the time zone of the definition.")
      .spelled_as(notation::time_of_day)
      .between(0, last_minute_of_day)
      .required(),
    field<&time_window::to>("to", "The end, which is exclusive.")
      .spelled_as(notation::time_of_day)
      .between(0, last_minute_of_day)
      .required(),
  };
  static const table<time_window> all{"window", rows};
  return all;
}

const table<set_gate_request>& gate_switch_fields() {
  static const auto rows = {
    field<&set_gate_request::open>("open", "Opens or closes a manual gate. Omitted: unchanged."),
    author_field<&set_gate_request::by>().takes_null(),
    field<&set_gate_request::reason>("reason", "The reason.").bytes(0, gate_reason_bytes).takes_null(),
  };
  static const table<set_gate_request> all{"gate_switch", rows, check_gate_switch};
  return all;
}

const table<gate_record>& gate_state_fields() {
  static const auto rows = {
    field<&gate_record::name>("name", "The gate's name."),
    field<&gate_record::open>("open", "Always false for approval gates."),
    view<latest_change_time>("since", "Time of the latest change.").or_null(),
    view<of_latest_change<&gate_change::by>>("by", "Who made the latest change.").or_null(),
    view<of_latest_change<&gate_change::reason>>("reason", "The reason for the latest change.").or_null(),
  };
  static const table<gate_record> all{"gate_state", rows};
  return all;
}

const table<gate_change>& gate_change_fields() {
  static const auto rows = {
    field<&gate_change::time>("time", "Time of the change."),
    field<&gate_change::open>("open", "Whether the gate was open afterwards."),
    field<&gate_change::by>("by", "Who made the change.").or_null(),
    field<&gate_change::reason>("reason", "The reason given.").or_null(),
  };
  static const table<gate_change> all{"gate_change", rows};
  return all;
}

} // namespace overwatch::fields
