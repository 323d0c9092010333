#include "http/json/monitor_limits.hpp"

#include "http/json/gate_windows.hpp"
#include "messages/task.hpp"

#include <algorithm>
#include <cfloat>

namespace overwatch::http {

namespace {

constexpr milliseconds longest_lasting = std::chrono::hours{24};

// Members of a threshold. Its hours are read before, as they say which rule is meant.
constexpr std::array<field_rule<limits_draft>, 6> threshold_rules{{
  {"warning", [](const input& in, limits_draft& x) { read_limit(in, x.limits.warning); }},
  {"critical", [](const input& in, limits_draft& x) { read_limit(in, x.limits.critical); }},
  {"clear", [](const input& in, limits_draft& x) { read_limit(in, x.limits.clear); }},
  {"for", read_lasting},
  {"bad_when", read_bad_side},
  {"hours", [](const input&, limits_draft&) {}},
}};

bool are_equal(const std::vector<time_window>& x, const std::vector<time_window>& y) {
  return std::equal(x.begin(), x.end(), y.begin(), y.end(), [](const time_window& a, const time_window& b) {
    return a.days == b.days && a.from == b.from && a.to == b.to;
  });
}

std::vector<time_window> hours_of(const input& in) {
  std::vector<time_window> out;
  const auto* object = in.value.if_object();
  const auto* hours = object == nullptr ? nullptr : object->if_contains("hours");
  if (hours != nullptr && !hours->is_null())
    read_windows({*hours, in.at.child("hours"), in.errors}, out);
  return out;
}

// Changes the rule of `metric` with the same hours, or adds one. The first whose time it is counts: so rules with hours
// stand before the one without.
void change_rule(const input& in, const std::string& metric, std::vector<metric_rule>& rules, threshold_sides& sides) {
  auto hours = hours_of(in);
  auto found = std::find_if(rules.begin(), rules.end(), [&](const metric_rule& rule) {
    return rule.metric == metric && are_equal(rule.hours, hours);
  });
  const bool is_known = found != rules.end();
  limits_draft draft;
  if (is_known)
    draft = {found->limits, true};
  if (!read_object(in, threshold_rules, draft))
    return;
  settle_limits(draft, in.at, in.errors);
  if (!draft.sided)
    sides.unknown.insert(metric);
  else if (!draft.named && !is_known)
    sides.by_numbers.insert(metric);
  if (is_known) {
    found->limits = draft.limits;
    return;
  }
  auto before = hours.empty() ? rules.end() : std::find_if(rules.begin(), rules.end(), [&](const metric_rule& rule) {
    return rule.metric == metric;
  });
  rules.insert(before, {metric, draft.limits, std::move(hours)});
}

void remove_rules(const std::string& metric, std::vector<metric_rule>& rules) {
  rules.erase(
    std::remove_if(rules.begin(), rules.end(), [&](const metric_rule& rule) { return rule.metric == metric; }),
    rules.end());
}

// In the order of the list, which decides.
void replace_rules(const input& in, const std::string& metric, std::vector<metric_rule>& rules,
                   threshold_sides& sides) {
  const auto& list = in.value.get_array();
  if (list.size() > max_windows) {
    in.refuse("at most " + std::to_string(max_windows) + " thresholds per metric");
    return;
  }
  remove_rules(metric, rules);
  for (size_t i = 0; i < list.size(); ++i) {
    const auto at = in.at.child(i);
    std::vector<metric_rule> one;
    change_rule({list[i], at, in.errors}, metric, one, sides);
    rules.insert(rules.end(), one.begin(), one.end());
  }
}

void append_rule(std::string& out, const metric_rule& x) {
  object_writer json{out};
  add_limits(json, x.limits);
  append_windows(json.member("hours"), x.hours);
  json.close();
}

} // namespace

void read_limit(const input& in, std::optional<double>& out) {
  double number = 0;
  if (in.value.is_null())
    out.reset();
  else if (read_number(in, -DBL_MAX, DBL_MAX, number))
    out = number;
}

void read_lasting(const input& in, limits_draft& out) {
  read_duration(in, milliseconds{0}, longest_lasting, out.limits.lasting);
}

void read_bad_side(const input& in, limits_draft& out) {
  if (read_name(in, bad_side_names, out.limits.side))
    out.sided = out.named = true;
}

void settle_limits(limits_draft& x, const place& at, error_list& errors) {
  auto& limits = x.limits;
  const auto& first = limits.warning ? limits.warning : limits.critical;
  if (!first) {
    if (limits.clear)
      errors.add(at.child("clear"), "value_error",
                 "clear requires a warning or critical threshold; add one, or omit clear");
    return;
  }
  const auto lower = [&](double than) { return than < *first; };
  const bool graded = limits.warning && limits.critical && *limits.warning != *limits.critical;
  if (!x.sided && (graded || (limits.clear && *limits.clear != *first))) {
    // A value gets worse from clear over warning to critical.
    limits.side = (graded ? lower(*limits.critical) : !lower(*limits.clear)) ? comparison::below : comparison::above;
    x.sided = true;
  }
  const bool low = limits.side == comparison::below;
  const std::string why = low ? "low values are bad (bad_when)" : "high values are bad (bad_when)";
  if (graded && lower(*limits.critical) != low)
    errors.add(at.child("critical"), "value_error",
               why + ", so critical must be " + (low ? "below" : "above") + " warning");
  if (limits.clear && *limits.clear != *first && lower(*limits.clear) == low)
    errors.add(at.child("clear"), "value_error",
               why + ", so clear must be " + (low ? "above" : "below") + " the alert threshold");
}

void read_thresholds(const input& in, std::vector<metric_rule>& rules, threshold_sides& sides) {
  const auto* object = in.value.if_object();
  if (object == nullptr || object->size() > max_metrics_of_resource) {
    in.refuse("an object of at most " + std::to_string(max_metrics_of_resource) +
              " metrics, such as {\"latency_ms\": {\"warning\": 500}}");
    return;
  }
  for (const auto& member : *object) {
    const std::string metric{member.key().data(), member.key().size()};
    const auto at = in.at.child(metric);
    const input one{member.value(), at, in.errors};
    if (metric.empty() || metric.size() > task_limits::label_bytes)
      in.errors.add(at, "value_error",
                    "expected a metric name of 1 to " + std::to_string(task_limits::label_bytes) + " bytes");
    else if (one.value.is_null())
      remove_rules(metric, rules);
    else if (one.value.is_array())
      replace_rules(one, metric, rules, sides);
    else
      change_rule(one, metric, rules, sides);
  }
}

void append_thresholds(std::string& out, const std::vector<metric_rule>& rules) {
  std::map<std::string, std::vector<const metric_rule*>> by_metric;
  for (const auto& rule : rules)
    by_metric[rule.metric].push_back(&rule);
  out += '{';
  bool first = true;
  for (const auto& [metric, several] : by_metric) {
    if (!first)
      out += ',';
    first = false;
    append_quoted(out, metric);
    out += ':';
    if (several.size() == 1)
      append_rule(out, *several.front());
    else
      append_array(out, several, [&](const metric_rule* rule) { append_rule(out, *rule); });
  }
  out += '}';
}

void add_limits(object_writer& json, const metric_limits& x) {
  const auto add = [&](std::string_view name, const std::optional<double>& number) {
    if (number)
      json.number(name, *number);
    else
      json.null(name);
  };
  add("warning", x.warning);
  add("critical", x.critical);
  add("clear", x.clear);
  json.seconds("for", x.lasting).text("bad_when", bad_side_names[static_cast<size_t>(x.side)]);
}

} // namespace overwatch::http
