#include "actors/automation/rule_book.hpp"

#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/document_name.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

using std::chrono::duration_cast;

std::string seconds_text(timestamp::duration x) {
  auto ms = duration_cast<milliseconds>(x).count();
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + " s" : std::to_string(ms) + " ms";
}

// A clock that was set back must not stop a rule for years.
timestamp::duration since(const std::optional<timestamp>& begin, timestamp now) {
  return begin && *begin < now ? now - *begin : timestamp::duration::zero();
}

failure check_events(const std::vector<event_kind>& kinds) {
  for (size_t i = 0; i < kinds.size(); ++i) {
    auto field = "/on/" + std::to_string(i);
    if (!can_trigger_rules(kinds[i]))
      return {ec::invalid, field, "this event cannot trigger a rule, because it is not in the Raft log"};
    if (std::find(kinds.begin(), kinds.begin() + static_cast<std::ptrdiff_t>(i), kinds[i]) !=
        kinds.begin() + static_cast<std::ptrdiff_t>(i))
      return {ec::invalid, field, std::string{name_of(kinds[i])} + " is listed twice"};
  }
  return {};
}

failure check_definition(const rule_definition& x) {
  if (x.make.empty() && x.task_json.empty())
    return {ec::invalid, "/task",
            "is missing: a rule needs `task` (a task in the format of POST /tasks) or `make` (Lua that returns tasks)"};
  return check_events(x.on);
}

// What is left out stays as it is.
failure check_unchanged(const rule_definition& shipped, const rule_definition& x) {
  auto differs = [](const std::string& mine, const std::string& theirs) { return !theirs.empty() && theirs != mine; };
  const char* field = differs(shipped.description, x.description) ? "/description"
                      : differs(shipped.condition, x.condition)   ? "/condition"
                      : differs(shipped.make, x.make)             ? "/make"
                      : differs(shipped.task_json, x.task_json)   ? "/task"
                      : !x.on.empty() && x.on != shipped.on       ? "/on"
                                                                  : nullptr;
  if (field == nullptr)
    return {};
  return {ec::invalid, field,
          "cannot be changed in a built-in rule; only `enabled`, `for` and `cooldown` can. Disable the rule and create "
          "one with another name"};
}

} // namespace

bool can_trigger_rules(event_kind kind) {
  return kind != event_kind::task_progress && kind != event_kind::task_log && kind != event_kind::gap;
}

rule_decision decide_rule(const rule_record& rule, bool holds, timestamp now) {
  const auto& definition = rule.definition;
  if (!definition.enabled)
    return {false, "the rule is disabled"};
  if (!holds)
    return {false, "the condition is not met"};
  if (auto lasted = since(rule.holds_since, now); lasted < definition.holds_for)
    return {false, "the condition has been met for " + seconds_text(lasted) + "; the rule fires after " +
                     seconds_text(definition.holds_for)};
  if (rule.fired_at)
    if (auto passed = since(rule.fired_at, now); passed < definition.cooldown)
      return {false,
              "the rule fired " + seconds_text(passed) + " ago; its cooldown is " + seconds_text(definition.cooldown)};
  return {true, definition.condition.empty() ? "the rule has no condition" : "the condition is met"};
}

void rule_book::ship(rule_record x) {
  auto& place = rules_[x.name];
  x.built_in = true;
  place.rank = shipped_++;
  place.record = std::move(x);
}

void rule_book::load(rule_record x) {
  x.judged_at.reset();
  x.holds_since.reset(); // nobody has looked since
  auto i = rules_.find(x.name);
  auto is_shipped = i != rules_.end() && i->second.record.built_in;
  if (x.built_in && !is_shipped)
    return;
  if (x.built_in) {
    auto shipped = std::move(i->second.record.definition);
    shipped.enabled = x.definition.enabled;
    shipped.holds_for = x.definition.holds_for;
    shipped.cooldown = x.definition.cooldown;
    x.definition = std::move(shipped);
  }
  stored(std::move(x));
}

caf::expected<rule_record> rule_book::put(const std::string& name, rule_definition definition) const {
  if (auto fault = check_document_name(name, max_rule_name_bytes))
    return make_error(fault);
  if (auto fault = check_fields(fields::rule_fields(), definition))
    return make_error(fault);
  rule_record result;
  result.name = name;
  if (const auto* known = find(name)) {
    result = *known;
    result.judged_at.reset();
    result.holds_since.reset();
    result.error.clear();
    result.failed_at.reset();
  } else if (rules_.size() >= max_rules) {
    return make_error(ec::overloaded,
                      "the limit of " + std::to_string(max_rules) + " rules is reached; remove one first");
  }
  if (result.built_in) {
    if (auto fault = check_unchanged(result.definition, definition))
      return make_error(fault);
    result.definition.enabled = definition.enabled;
    result.definition.holds_for = definition.holds_for;
    result.definition.cooldown = definition.cooldown;
    return result;
  }
  if (auto fault = check_definition(definition))
    return make_error(fault);
  result.definition = std::move(definition);
  return result;
}

caf::expected<rule_record> rule_book::remove(const std::string& name) const {
  const auto* known = find(name);
  if (known == nullptr)
    return make_error(ec::not_found, "there is no rule \"" + name + "\"");
  if (known->built_in)
    return make_error(ec::conflict,
                      "the rule \"" + name + "\" is built in: it cannot be removed; set `enabled` to false instead");
  return *known;
}

void rule_book::stored(rule_record x) {
  auto& place = rules_[x.name];
  place.record = std::move(x);
}

void rule_book::removed(const std::string& name) { rules_.erase(name); }

const rule_record* rule_book::find(const std::string& name) const {
  auto i = rules_.find(name);
  return i == rules_.end() ? nullptr : &i->second.record;
}

std::vector<rule_record> rule_book::list() const {
  std::vector<rule_record> result;
  result.reserve(rules_.size());
  for (const auto& [name, x] : rules_)
    result.push_back(x.record);
  return result;
}

std::vector<std::string> rule_book::to_judge() const {
  std::vector<std::pair<size_t, std::string>> ranked;
  for (const auto& [name, x] : rules_)
    if (x.record.definition.enabled)
      ranked.emplace_back(x.rank, name);
  std::sort(ranked.begin(), ranked.end());
  std::vector<std::string> result;
  for (auto& [rank, name] : ranked)
    result.push_back(std::move(name));
  return result;
}

bool rule_book::judged(const std::string& name, bool holds, std::string error, timestamp now) {
  auto i = rules_.find(name);
  if (i == rules_.end())
    return false;
  auto& record = i->second.record;
  record.judged_at = now;
  if (!holds)
    record.holds_since.reset();
  else if (!record.holds_since || *record.holds_since > now)
    record.holds_since = now;
  if (record.fired_at && *record.fired_at > now)
    record.fired_at = now; // the clock was set back
  if (error.size() > task_limits::message_bytes)
    error.resize(task_limits::message_bytes);
  if (error == record.error)
    return false;
  record.failed_at = error.empty() ? std::nullopt : std::optional{now};
  record.error = std::move(error);
  return true;
}

rule_record rule_book::after_firing(const std::string& name, const std::vector<task_id>& created, timestamp now) const {
  auto result = rules_.at(name).record;
  result.fired_at = now;
  ++result.fired;
  result.created += created.size();
  result.tasks.insert(result.tasks.begin(), created.rbegin(), created.rend());
  if (result.tasks.size() > max_rule_tasks)
    result.tasks.resize(max_rule_tasks);
  return result;
}

bool rule_book::may_fire_for_event(const std::string& name, milliseconds cost, timestamp now) const {
  return rules_.at(name).budget_full_at + cost <= now + event_firing_window;
}

void rule_book::count_event_firing(const std::string& name, milliseconds cost, timestamp now) {
  auto& full_at = rules_.at(name).budget_full_at;
  full_at = std::max(full_at, now) + cost;
}

void rule_book::follow_clock(const clock_step& step) {
  auto move = [&](std::optional<timestamp>& time) {
    if (time)
      *time += step.by();
  };
  for (auto& [name, x] : rules_) {
    move(x.record.holds_since);
    move(x.record.fired_at);
    x.budget_full_at += step.by();
  }
}

} // namespace overwatch
