#include "http/json/monitor_limits.hpp"

#include "http/json/described_json.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

// The hours of a threshold are read before its other members, as they say which rule is meant.
constexpr std::array<field_rule<limits_draft>, 1> own_threshold_members{
  {{"hours", [](const input&, limits_draft&) {}}}};

const fields::row& hours_row() { return *fields::metric_rule_fields().find("hours"); }

std::vector<time_window> hours_of(const input& in) {
  metric_rule rule;
  if (const auto* hours = member_of(&in.value, "hours"); hours != nullptr && !hours->is_null())
    read_field({*hours, in.at.child("hours"), in.errors}, hours_row(), &rule);
  return std::move(rule.hours);
}

// Changes the rule of `metric` with the same hours, or adds one. The first whose time it is counts: so rules with hours
// stand before the one without.
void change_rule(const input& in, const std::string& metric, std::vector<metric_rule>& rules, threshold_sides& sides) {
  auto hours = hours_of(in);
  auto found = std::find_if(rules.begin(), rules.end(), [&](const metric_rule& rule) {
    return rule.metric == metric && hours_row().has_equal(&rule.hours, &hours);
  });
  const bool is_known = found != rules.end();
  limits_draft draft;
  if (is_known)
    draft = {found->limits, true};
  if (!read_members(in, {{fields::threshold_fields(), draft.limits}}, now(), {own_threshold_members, draft}))
    return;
  settle_limits(in, draft);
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
  add_fields(json, fields::threshold_fields(), x.limits);
  append_fields(json.member("hours"), fields::window_fields(), x.hours);
  json.close();
}

} // namespace

void settle_limits(const input& in, limits_draft& x) {
  auto& limits = x.limits;
  x.named = member_of(&in.value, "bad_when") != nullptr;
  x.sided = x.sided || x.named;
  const auto& first = limits.warning ? limits.warning : limits.critical;
  const bool graded = limits.warning && limits.critical && *limits.warning != *limits.critical;
  if (!x.sided && (graded || (first && limits.clear && *limits.clear != *first))) {
    // A value gets worse from clear over warning to critical.
    limits.side = (graded ? *limits.critical < *first : *limits.clear > *first) ? comparison::below : comparison::above;
    x.sided = true;
  }
  check_members(in, {fields::threshold_fields(), limits});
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

} // namespace overwatch::http
