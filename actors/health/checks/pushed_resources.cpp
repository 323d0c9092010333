#include "actors/health/checks/pushed_resources.hpp"

#include "actors/automation/schedule_outcomes.hpp"
#include "actors/state/values/described_checks.hpp"
#include "config/text/glob.hpp"
#include "messages/codec.hpp"
#include "messages/fields/tables.hpp"
#include "messages/heartbeat.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <tuple>

namespace overwatch {

namespace {

const std::string custom_type{name_of(monitor_kind::custom)};
const std::string heartbeat_type{name_of(monitor_kind::heartbeat)};

constexpr auto recheck_expiry = std::chrono::hours{1}; // of a resource that an open alert keeps
constexpr size_t max_pushed_entry_bytes = 1 << 20;

bool has_wildcards(const std::string& x) { return x.find_first_of("*?[") != std::string::npos; }

std::string pushed_document_name(const pushed_resources::key& x) {
  return std::string{pushed_document_prefix} + std::to_string(x.first.size()) + '/' + x.first + '/' + x.second;
}

caf::error unknown_heartbeat(const std::string& id) {
  return make_error(ec::not_found, "there is no heartbeat \"" + id.substr(0, max_pushed_name_bytes) + '"',
                    "/resource_id");
}

/// Which of two monitors with one target applies. Only an earlier release can have stored both.
bool is_stricter_monitor(const monitor_definition& x, const monitor_definition& y) {
  return std::tie(x.paused, x.interval) < std::tie(y.paused, y.interval);
}

bool is_active_heartbeat(const pushed_terms& x) { return x.is_heartbeat() && !x.record.definition.paused; }

pushed_resources::key resource_of_terms(const pushed_terms& x) {
  return {std::string{name_of(x.record.definition.kind)}, default_id(x.record)};
}

} // namespace

bool has_ping_url(const monitor_definition& x) { return x.kind == monitor_kind::heartbeat && !has_wildcards(x.target); }

// -- documents -----------------------------------------------------------------

bool pushed_resources::load(std::string_view value, timestamp now) {
  auto x = std::make_shared<pushed_resource>();
  if (!decode(value, *x))
    return false;
  const auto stored_heard = x->heard();
  if (x->identity().resource_type.empty()) { // its name sorts in front of all others
    loaded_uptime_ = stored_heard;
    return true;
  }
  x->set_loaded(now, clock_shift_, loaded_uptime_);
  key name{x->identity().resource_type, x->identity().resource_id};
  resources_.try_emplace(std::move(name), resource{std::move(x), stored_heard, std::nullopt});
  revision_.reset();
  return true;
}

void pushed_resources::assume(const resource_state& of_alert, timestamp now) {
  const key name{of_alert.resource_type, of_alert.resource_id};
  auto& x = open(name, nullptr, now);
  if (auto state = std::make_shared<pushed_resource>(*x.state); state->assume(of_alert)) {
    x.state = std::move(state);
    due_.insert(name);
  }
  revision_.reset();
}

std::vector<put_command> pushed_resources::take_changed(size_t most, const std::set<key>& first) {
  std::vector<put_command> result;
  size_t bytes = 0;
  writing_.clear();
  auto write = [&](const key& name) {
    auto is_essential = essential_.erase(name) > 0;
    if (due_.erase(name) + unsaved_.erase(name) == 0 && !is_essential)
      return;
    if (is_essential)
      writing_.insert(name);
    std::optional<std::string> value;
    if (auto i = resources_.find(name); i != resources_.end()) {
      value = encode(*i->second.state);
      bytes += value->size();
      i->second.stored_heard = i->second.state->heard();
    }
    result.push_back({document_kind::monitor, pushed_document_name(name), std::move(value), std::nullopt});
  };
  for (const auto& name : first)
    write(name);
  for (; most > 0 && bytes < max_pushed_entry_bytes && !(essential_.empty() && due_.empty()); --most)
    write(key{essential_.empty() ? *due_.begin() : *essential_.begin()});
  // It has the form of a resource without a type, which earlier releases load and never show.
  if (auto time = std::exchange(unsaved_uptime_, std::nullopt))
    result.push_back({document_kind::monitor, pushed_document_name({}),
                      encode(pushed_resource{{}, {}, {nullptr, clock_shift_, *time, {}}}), std::nullopt});
  return result;
}

std::optional<resource_state> pushed_resources::find(const key& x) const {
  auto i = resources_.find(x);
  if (i == resources_.end() || !i->second.state->judged().known())
    return std::nullopt;
  return i->second.state->judged().state();
}

// -- monitors ------------------------------------------------------------------

// `known` is what it had before, if anything. Returns its kind and the id of its resource.
pushed_resources::key pushed_resources::index_monitor(const std::string& name, owner known) {
  const auto& stored = monitors_.all().at(name).what.definition;
  const auto& definition = *stored;
  if (known.definition != stored) {
    pushed_terms terms{monitors_.record_of(name),
                       {definition.limits, {}, definition.time_zone},
                       definition.node.empty() ? node_ : definition.node};
    terms.is_pattern = has_wildcards(definition.target);
    known = {stored, std::make_shared<const pushed_terms>(std::move(terms))};
  }
  const auto& own = owners_[name] = std::move(known);
  heartbeats_ += is_active_heartbeat(*own.terms) ? 1 : 0;
  auto id = resource_of_terms(*own.terms);
  if (own.terms->is_pattern)
    by_pattern_.push_back(own.terms);
  else if (auto& chosen = by_id_[id]; !chosen || !is_stricter_monitor(chosen->record.definition, definition))
    chosen = own.terms;
  return id;
}

void pushed_resources::index_monitors() {
  auto before = std::exchange(owners_, {});
  by_id_.clear();
  by_pattern_.clear();
  heartbeats_ = 0;
  for (const auto& [name, entry] : monitors_.all())
    if (is_pushed(*entry.what.definition))
      index_monitor(name, std::move(before[name]));
}

// Returns the resources that the changes can affect. None: any, and `index_monitors` has to follow.
std::optional<std::set<pushed_resources::key>> pushed_resources::index_changed_monitors() {
  const auto changed = revision_ ? monitors_.changed_since(*revision_) : std::nullopt;
  if (!changed)
    return std::nullopt;
  const auto shares_ids = [this] { return owners_.size() != by_id_.size() + by_pattern_.size(); };
  std::set<key> ids;
  for (const auto& name : *changed) {
    const auto* definition = monitors_.find(name);
    const auto is_owner = definition != nullptr && is_pushed(*definition);
    owner known;
    if (const auto i = owners_.find(name); i != owners_.end()) {
      if (i->second.terms->is_pattern || shares_ids())
        return std::nullopt;
      known = std::move(i->second);
      owners_.erase(i);
      heartbeats_ -= is_active_heartbeat(*known.terms) ? 1 : 0;
      by_id_.erase(*ids.insert(resource_of_terms(*known.terms)).first);
    }
    if (is_owner)
      ids.insert(index_monitor(name, std::move(known)));
    if (is_owner && (has_wildcards(definition->target) || shares_ids()))
      return std::nullopt;
  }
  auto result = ids;
  for (const auto& id : ids)
    result.emplace(custom_type, id.second); // see `find_terms`
  return result;
}

void pushed_resources::follow_monitor(const key& name, timestamp now, round& out) {
  const auto& terms = find_terms(name.first, name.second);
  const auto known = resources_.find(name);
  if (known == resources_.end()) {
    if (name.first == heartbeat_type && by_id_.count(name) > 0) {
      out.orders.push_back({name, open(name, terms, now).state, {terms, clock_shift_, now, {}}});
      essential_.insert(name);
    }
  } else if (terms != no_monitor_ ? name_of(terms->record.definition.kind) != name.first
                                  : !known->second.state->identity().monitor.empty()) {
    out.removed.push_back(name);
    remove(name);
  } else if (!known->second.state->follows(terms, clock_shift_)) {
    out.orders.push_back({name, known->second.state, {terms, clock_shift_, now, {}}});
  }
}

void pushed_resources::follow_monitors(timestamp now, round& out) {
  auto affected = index_changed_monitors();
  revision_ = monitors_.revision();
  if (!affected) {
    index_monitors();
    affected.emplace();
    for (const auto& [name, x] : resources_)
      affected->insert(affected->end(), name);
    for (const auto& [name, terms] : by_id_)
      affected->insert(name);
  }
  for (const auto& name : *affected)
    follow_monitor(name, now, out);
  out.changes_terms = !out.orders.empty();
}

const pushed_resources::terms_ptr& pushed_resources::find_terms(const std::string& type, const std::string& id) const {
  auto i = by_id_.find({type, id});
  if (i == by_id_.end() && type == custom_type) // who only says that it is there need not say to whom
    i = by_id_.find({heartbeat_type, id});
  if (i != by_id_.end())
    return i->second;
  for (const auto& x : by_pattern_) {
    auto fits = type == custom_type || type == name_of(x->record.definition.kind);
    if (fits && overwatch::fits(default_id(x->record), id, 0, pattern_unit::byte))
      return x;
  }
  return no_monitor_;
}

// -- pushes --------------------------------------------------------------------

pushed_resources::key pushed_resources::key_of(const pushed_metric& x) const {
  const auto& terms = find_terms(x.resource_type, x.resource_id);
  return {terms != no_monitor_ ? std::string{name_of(terms->record.definition.kind)} : x.resource_type, x.resource_id};
}

caf::error pushed_resources::check(const std::vector<pushed_metric>& metrics) const {
  if (metrics.empty() || metrics.size() > max_pushed_metrics)
    return make_error(ec::invalid, "must have 1 to " + std::to_string(max_pushed_metrics) + " metrics", "/metrics");
  std::set<key> fresh;
  std::map<key, std::set<std::string>> names;
  for (size_t i = 0; i < metrics.size(); ++i) {
    const auto& x = metrics[i];
    auto fail = [&](const std::string& field, const std::string& why) {
      return make_error(ec::invalid, why, "/metrics/" + std::to_string(i) + "/" + field);
    };
    auto fits = [](const std::string& name) { return !name.empty() && name.size() <= max_pushed_name_bytes; };
    auto length = "must have 1 to " + std::to_string(max_pushed_name_bytes) + " bytes";
    if (!fits(x.resource_type))
      return fail("resource_type", length);
    if (!fits(x.resource_id))
      return fail("resource_id", length);
    if (x.value && !fits(x.metric))
      return fail("metric", length);
    if (x.value && !std::isfinite(*x.value))
      return fail("value", "must be a finite number");
    if (auto fault = x.limits ? check_fields(fields::threshold_fields(), *x.limits) : failure{})
      return fail("limits" + fault.field, fault.message);
    // The unit of a ping that ends a run carries the end of the run's output.
    if (auto most = x.metric == ping_fail || x.metric == ping_exit ? max_run_output_bytes : max_pushed_name_bytes;
        x.unit.size() > most)
      return fail("unit", "must have at most " + std::to_string(most) + " bytes");
    auto where = key_of(x);
    auto found = resources_.find(where);
    if (found == resources_.end())
      fresh.insert(where);
    if (!x.value)
      continue;
    auto present = found == resources_.end() ? 0 : found->second.state->metric_count();
    if (present > 0 && found->second.state->has_metric(x.metric))
      continue;
    auto& new_ones = names[where];
    new_ones.insert(x.metric);
    if (present + new_ones.size() > max_metrics_of_resource)
      return fail("metric", "a resource can have at most " + std::to_string(max_metrics_of_resource) + " metrics");
  }
  if (resources_.size() + fresh.size() > max_pushed_resources)
    return make_error(ec::overloaded, "the limit of " + std::to_string(resources_.size()) +
                                        " pushed resources is reached; a resource expires after a day without reports");
  return {};
}

pushed_resources::resource& pushed_resources::open(const key& name, const terms_ptr& terms, timestamp now) {
  auto& x = resources_[name];
  if (!x.state)
    x.state = std::make_shared<const pushed_resource>(name.first, name.second,
                                                      pushed_resource::order{terms, clock_shift_, now, {}});
  return x;
}

void pushed_resources::remove(const key& name) {
  set_next(name, resources_.at(name), std::nullopt);
  resources_.erase(name);
  due_.insert(name);
}

caf::expected<pushed_resources::round> pushed_resources::push(std::vector<pushed_metric> metrics, timestamp now) {
  if (auto fault = check(metrics))
    return fault;
  round result;
  std::map<const resource*, size_t> positions; // in `result.orders`
  for (auto& x : metrics) {
    auto name = key_of(x);
    auto known = resources_.find(name);
    const auto& one =
      known != resources_.end() ? known->second : open(name, find_terms(x.resource_type, x.resource_id), now);
    auto [position, is_new] = positions.try_emplace(&one, result.orders.size());
    if (is_new)
      result.orders.push_back({std::move(name), one.state, {one.state->terms(), clock_shift_, now, {}}});
    result.orders[position->second].what.metrics.push_back(std::move(x));
  }
  ordered_ = result.orders.size();
  is_push_ = true;
  return result;
}

caf::expected<pushed_resources::round> pushed_resources::ping(ping_request x, timestamp now) {
  if (x.kind > ping_kind::log)
    return make_error(ec::invalid, "must be success, failure, start or log", "/kind");
  if (x.run.size() > max_run_id_bytes)
    return make_error(ec::invalid, "must have at most " + std::to_string(max_run_id_bytes) + " bytes", "/run");
  if (x.output.size() > max_run_output_bytes)
    return make_error(ec::invalid, "must have at most " + std::to_string(max_run_output_bytes) + " bytes", "/output");
  if (!std::isfinite(x.latency_ms.value_or(0)))
    return make_error(ec::invalid, "must be a finite number", "/latency_ms");
  if (find_terms(heartbeat_type, x.resource_id) == no_monitor_)
    return unknown_heartbeat(x.resource_id);
  auto result = push({{heartbeat_type, x.resource_id, {}, std::nullopt, {}, std::nullopt, std::nullopt}}, now);
  if (result) {
    result->orders.front().what.metrics.clear();
    result->orders.front().what.ping = std::move(x);
  }
  return result;
}

caf::expected<pings_reply> pushed_resources::pings(const std::string& id) const {
  const auto found = resources_.find({heartbeat_type, id});
  if (found == resources_.end() || !found->second.state->terms() || !found->second.state->terms()->is_heartbeat())
    return unknown_heartbeat(id);
  return found->second.state->pings();
}

std::optional<timestamp> pushed_resources::next_miss(const key& x, timestamp now) const {
  const auto found = resources_.find(x);
  return found == resources_.end() ? std::nullopt : found->second.state->next_miss(now);
}

pushed_resources::round_result pushed_resources::finish(std::vector<report> reports, timestamp now) {
  std::sort(reports.begin(), reports.end(), [](const report& a, const report& b) {
    const auto& x = a.state->identity();
    const auto& y = b.state->identity();
    return std::tie(x.resource_type, x.resource_id) < std::tie(y.resource_type, y.resource_id);
  });
  round_result result;
  for (auto& [state, outcome] : reports) {
    const key name{state->identity().resource_type, state->identity().resource_id};
    auto& x = resources_.at(name);
    x.state = state;
    const auto unsaved_for = state->heard() - x.stored_heard;
    if (outcome.moved || is_push_)
      (outcome.moved || unsaved_for > save_pushed_every ? due_ : unsaved_).insert(name);
    if (outcome.essential ||
        (is_push_ && state->terms()->is_heartbeat() && unsaved_for > state->terms()->heartbeat_slack()))
      essential_.insert(name);
    auto next = state->next();
    if (next && outcome.missed) // its alert is not raised yet, so it must not expire at once
      next = std::max<timestamp>(*next, now + recheck_expiry);
    if (!is_push_ || !x.next || state->terms()->is_heartbeat()) // else `pass_time` postpones the expiry when it is due
      set_next(name, x, next);
    if (is_push_ || (outcome.changed && state->judged().known()))
      result.resources.push_back(state->judged().state());
    if (outcome.run_failed || outcome.missed)
      result.failed_runs.push_back(name);
    std::move(outcome.samples.begin(), outcome.samples.end(), std::back_inserter(result.samples));
    result.must_commit = result.must_commit || essential_.count(name) + writing_.count(name) > 0;
  }
  result.is_complete = reports.size() == ordered_;
  if (!result.is_complete) {
    revision_.reset();
    for (auto& [name, x] : resources_)
      if (!x.next)
        set_next(name, x, x.state->next());
  }
  return result;
}

// -- time ----------------------------------------------------------------------

void pushed_resources::set_next(const key& name, resource& x, std::optional<timestamp> next) {
  if (x.next)
    times_.erase({*x.next, name});
  x.next = next;
  if (x.next)
    times_.emplace(*x.next, name);
}

pushed_resources::round pushed_resources::pass_time(timestamp now,
                                                    const std::function<bool(const key&)>& has_open_alert) {
  round result;
  if (revision_ != monitors_.revision())
    follow_monitors(now, result);
  while (!result.changes_terms && !times_.empty() && times_.begin()->first <= now) {
    auto name = times_.begin()->second;
    auto& x = resources_.at(name);
    if (x.state->awaits_heartbeat()) {
      set_next(name, x, std::nullopt);
      result.orders.push_back({std::move(name), x.state, {x.state->terms(), clock_shift_, now, {}}});
    } else if (auto expiry = x.state->next(); expiry > now) {
      set_next(name, x, expiry);
    } else if (has_open_alert(name)) {
      set_next(name, x, now + recheck_expiry);
    } else {
      remove(name);
      result.removed.push_back(std::move(name));
    }
  }
  ordered_ = result.orders.size();
  is_push_ = false;
  if (heartbeats_ > 0 && now >= uptime_at_) {
    uptime_at_ = now + save_uptime_every;
    unsaved_uptime_ = now;
  }
  if (now >= save_at_) {
    save_at_ = now + save_pushed_every;
    due_.merge(std::exchange(unsaved_, {}));
  }
  return result;
}

std::optional<timestamp> pushed_resources::next() const {
  return times_.empty() ? std::nullopt : std::optional{times_.begin()->first};
}

void pushed_resources::move_times(std::chrono::microseconds by) {
  save_at_ += by;
  uptime_at_ = {};
  clock_shift_ += by;
  revision_.reset(); // the next round corrects the resources
  for (auto& [name, x] : resources_)
    x.stored_heard += by;
}

} // namespace overwatch
