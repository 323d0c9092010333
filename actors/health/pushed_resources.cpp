#include "actors/health/pushed_resources.hpp"

#include "actors/health/field_checks.hpp"
#include "config/text/glob.hpp"
#include "config/text/number.hpp"
#include "config/settings/values.hpp"
#include "messages/codec.hpp"
#include "messages/heartbeat.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch {

namespace {

const std::string custom_type{name_of(monitor_kind::custom)};
const std::string heartbeat_type{name_of(monitor_kind::heartbeat)};

constexpr milliseconds takeover_grace{5'000};          // for heartbeats that could not be delivered without a leader
constexpr auto recheck_expiry = std::chrono::hours{1}; // of a resource that an open alert keeps
constexpr size_t max_pushed_entry_bytes = 1 << 20;

bool has_wildcards(const std::string& x) { return x.find_first_of("*?[") != std::string::npos; }

bool must_report(const monitor_record& x) { return x.definition.kind == monitor_kind::heartbeat; }

/// How far the stored time of the last heartbeat may lag.
milliseconds heartbeat_slack(const monitor_record& x) {
  return std::min<milliseconds>(x.definition.interval / 10, save_pushed_every);
}

/// Durations must survive a restart, so they are measured on the wall clock and corrected by `move_times`.
look_time on_wall_clock(timestamp now) { return {now, std::chrono::steady_clock::time_point{now.time_since_epoch()}}; }

std::string pushed_document_name(const pushed_resources::key& x) {
  return std::string{pushed_document_prefix} + std::to_string(x.first.size()) + '/' + x.first + '/' + x.second;
}

/// Why the run failed; empty: it succeeded.
std::string problem_of_ping(const pushed_metric& x) {
  if (x.metric == ping_fail)
    return "the run reported a failure";
  if (x.metric == ping_exit && x.value && *x.value != 0)
    return "the run exited with code " + short_number(*x.value);
  return {};
}

} // namespace

bool has_ping_url(const std::string& name, const monitor_definition& x) {
  return x.kind == monitor_kind::heartbeat && !has_wildcards(x.target.empty() ? name : x.target);
}

// -- documents -----------------------------------------------------------------

bool pushed_resources::load(std::string_view value, timestamp now) {
  resource x;
  if (!decode(value, x))
    return false;
  x.stored_heard = x.heard;
  x.heard = std::min(x.heard, now); // the previous leader's clock may have been ahead
  x.loaded_at = now;
  key name{x.judged.identity().resource_type, x.judged.identity().resource_id};
  resources_.try_emplace(std::move(name), std::move(x));
  revision_.reset();
  return true;
}

void pushed_resources::assume(const resource_state& of_alert, timestamp now) {
  auto& x = open({of_alert.resource_type, of_alert.resource_id}, nullptr, now);
  for (const auto& reading : of_alert.readings)
    if (x.metrics.try_emplace(reading.metric, metric{reading.limits, reading.time}).second) {
      x.judged.assume(reading);
      if (of_alert.resource_type != heartbeat_type) // that one may have been missed
        x.judged.answer({}, on_wall_clock(reading.time));
      due_.emplace(of_alert.resource_type, of_alert.resource_id);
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
      value = encode(i->second);
      bytes += value->size();
      i->second.stored_heard = i->second.heard;
    }
    result.push_back({document_kind::monitor, pushed_document_name(name), std::move(value), std::nullopt});
  };
  for (const auto& name : first)
    write(name);
  for (; most > 0 && bytes < max_pushed_entry_bytes && !(essential_.empty() && due_.empty()); --most)
    write(key{essential_.empty() ? *due_.begin() : *essential_.begin()});
  return result;
}

std::optional<resource_state> pushed_resources::find(const key& x) const {
  auto i = resources_.find(x);
  if (i == resources_.end() || !i->second.judged.known())
    return std::nullopt;
  return i->second.judged.state();
}

// -- monitors ------------------------------------------------------------------

void pushed_resources::index_monitors() {
  revision_ = monitors_.revision();
  owners_.clear();
  by_id_.clear();
  by_pattern_.clear();
  for (const auto& [name, entry] : monitors_.all()) {
    const auto& definition = *entry.what.definition;
    if (!is_pushed(definition))
      continue;
    const auto& own = owners_[name] = {monitors_.record_of(name), {definition.limits, {}, definition.time_zone}};
    if (auto id = default_id(own.record); has_wildcards(id))
      by_pattern_.push_back(name);
    else
      by_id_[{std::string{name_of(definition.kind)}, id}] = name;
  }
}

void pushed_resources::follow_monitors(timestamp now, changes& out) {
  auto is_loading = !revision_;
  index_monitors();
  for (auto& [name, x] : resources_) {
    const auto* own = find_owner(name.first, name.second);
    const auto& before = x.judged.identity();
    if (own != nullptr ? name_of(own->record.definition.kind) != name.first : !before.monitor.empty()) {
      out.orphaned.push_back(name);
      continue;
    }
    const monitor_record none;
    const auto& record = own != nullptr ? own->record : none;
    const auto& node = record.definition.node.empty() ? node_ : record.definition.node;
    auto paused = record.definition.paused;
    auto has_changed = before.monitor != record.name || x.paused != paused;
    if (x.paused && !paused)
      x.heard = now; // no heartbeat was due during the pause
    if (has_changed)
      essential_.insert(name);
    auto is_news = is_loading || has_changed || before.node != node;
    x.paused = paused;
    x.judged.assign(record.name, node);
    if (is_news && x.judged.known())
      out.changed.push_back(x.judged.state());
    schedule(name, x);
  }
  for (const auto& name : out.orphaned)
    remove(name);
  for (const auto& [name, monitor] : by_id_)
    if (name.first == heartbeat_type && resources_.count(name) == 0) {
      open(name, &owners_.at(monitor), now);
      essential_.insert(name);
    }
}

const pushed_resources::owner* pushed_resources::find_owner(const std::string& type, const std::string& id) const {
  auto i = by_id_.find({type, id});
  if (i == by_id_.end() && type == custom_type) // who only says that it is there need not say to whom
    i = by_id_.find({heartbeat_type, id});
  if (i != by_id_.end())
    return &owners_.at(i->second);
  for (const auto& name : by_pattern_) {
    const auto& x = owners_.at(name);
    auto fits = type == custom_type || type == name_of(x.record.definition.kind);
    if (fits && overwatch::fits(default_id(x.record), id, 0, pattern_unit::byte))
      return &x;
  }
  return nullptr;
}

const pushed_resources::owner* pushed_resources::owner_of(const resource& x) const {
  auto i = owners_.find(x.judged.identity().monitor);
  return i == owners_.end() ? nullptr : &i->second;
}

// -- pushes --------------------------------------------------------------------

pushed_resources::key pushed_resources::key_of(const pushed_metric& x) const {
  const auto* own = find_owner(x.resource_type, x.resource_id);
  return {own != nullptr ? std::string{name_of(own->record.definition.kind)} : x.resource_type, x.resource_id};
}

caf::error pushed_resources::check(const std::vector<pushed_metric>& metrics) const {
  if (metrics.empty() || metrics.size() > max_pushed_metrics)
    return make_error(ec::invalid, "must have 1 to " + std::to_string(max_pushed_metrics) + " metrics", "/metrics");
  std::set<key> fresh;
  std::map<key, std::set<std::string>> names;
  for (size_t i = 0; i < metrics.size(); ++i) {
    const auto& x = metrics[i];
    auto fail = [&](const char* field, const std::string& why) {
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
    if (auto fault = x.limits ? check_limits("/metrics/" + std::to_string(i) + "/limits", *x.limits) : failure{})
      return make_error(fault);
    if (x.unit.size() > max_pushed_name_bytes)
      return fail("unit", "must have at most " + std::to_string(max_pushed_name_bytes) + " bytes");
    auto where = key_of(x);
    auto found = resources_.find(where);
    if (found == resources_.end())
      fresh.insert(where);
    if (!x.value)
      continue;
    auto present = found == resources_.end() ? 0 : found->second.metrics.size();
    if (present > 0 && found->second.metrics.count(x.metric) > 0)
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

pushed_resources::resource& pushed_resources::open(const key& name, const owner* whose, timestamp now) {
  auto [i, is_new] = resources_.try_emplace(name);
  auto& x = i->second;
  if (is_new) {
    resource_state identity;
    identity.resource_type = name.first;
    identity.resource_id = name.second;
    identity.node = node_;
    if (whose != nullptr) {
      const auto& definition = whose->record.definition;
      identity.monitor = whose->record.name;
      identity.node = definition.node.empty() ? node_ : definition.node;
      x.paused = definition.paused;
    }
    x.judged = judged_resource{std::move(identity)};
    x.heard = now;
    schedule(name, x);
  }
  return x;
}

void pushed_resources::remove(const key& name) {
  set_next(name, resources_.at(name), std::nullopt);
  resources_.erase(name);
  due_.insert(name);
}

caf::expected<pushed_resources::push_result> pushed_resources::push(const std::vector<pushed_metric>& metrics,
                                                                    timestamp now) {
  if (auto fault = check(metrics))
    return fault;
  push_result result;
  std::set<key> named;
  for (const auto& x : metrics) {
    auto name = key_of(x);
    take(name, open(name, find_owner(x.resource_type, x.resource_id), now), x, now, result);
    named.insert(std::move(name));
  }
  for (const auto& name : named) {
    result.resources.push_back(resources_.at(name).judged.state());
    result.must_commit = result.must_commit || essential_.count(name) + writing_.count(name) > 0;
  }
  return result;
}

void pushed_resources::take(const key& name, resource& x, const pushed_metric& pushed, timestamp now,
                            push_result& out) {
  (now - x.stored_heard > save_pushed_every ? due_ : unsaved_).insert(name);
  const auto* own = owner_of(x);
  auto is_heartbeat = own != nullptr && must_report(own->record);
  if (is_heartbeat && pushed.metric == ping_start) {
    x.started = now;
    essential_.insert(name);
    return;
  }
  x.heard = now;
  x.missed = false;
  x.loaded_at.reset();
  schedule(name, x);
  if (is_heartbeat)
    take_heartbeat(name, x, pushed, now, out);
  else
    x.judged.answer({}, on_wall_clock(now));
  if (pushed.value && !(is_heartbeat && pushed.metric == ping_exit))
    take_value(name, x, pushed, now, out);
}

void pushed_resources::take_heartbeat(const key& name, resource& x, const pushed_metric& pushed, timestamp now,
                                      push_result& out) {
  const auto& record = owner_of(x)->record;
  auto has_changed = x.judged.answer(problem_of_ping(pushed), on_wall_clock(now), {failures_needed(record.definition)});
  auto started = std::exchange(x.started, std::nullopt);
  if (has_changed || started || now - x.stored_heard > heartbeat_slack(record))
    essential_.insert(name);
  if (!started)
    return;
  pushed_metric duration;
  duration.metric = "duration_s";
  duration.unit = "s";
  duration.value = std::max(0.0, std::chrono::duration<double>(now - *started).count());
  if (x.metrics.size() < max_metrics_of_resource || x.metrics.count(duration.metric) > 0)
    take_value(name, x, std::move(duration), now, out);
}

void pushed_resources::take_value(const key& name, resource& x, pushed_metric pushed, timestamp now, push_result& out) {
  auto time = std::min(pushed.time.value_or(now), now);
  out.samples.push_back({name.first, name.second, pushed.metric, pushed.value, pushed.unit, std::nullopt, time});
  auto& known = x.metrics[pushed.metric];
  if (pushed.limits && !(known.limits && same_limits(*known.limits, *pushed.limits))) {
    known.limits = pushed.limits;
    essential_.insert(name);
  }
  if (pushed.time && time < known.newest)
    return; // comes late: it is history already
  known.newest = time;
  const auto* own = owner_of(x);
  auto limits = pushed.limits;
  if (!limits && own != nullptr)
    limits = own->rules.find(pushed.metric, now);
  if (x.judged.read({std::move(pushed.metric), pushed.value, std::move(pushed.unit), {}},
                    limits ? *limits : known.limits.value_or(metric_limits{}), {time, on_wall_clock(now).steady},
                    own != nullptr ? failures_needed(own->record.definition) : 1))
    essential_.insert(name);
}

// -- time ----------------------------------------------------------------------

void pushed_resources::set_next(const key& name, resource& x, std::optional<timestamp> next) {
  if (x.next)
    times_.erase({*x.next, name});
  x.next = next;
  if (x.next)
    times_.emplace(*x.next, name);
}

void pushed_resources::schedule(const key& name, resource& x) {
  const auto* own = owner_of(x);
  if (own == nullptr || !must_report(own->record)) {
    set_next(name, x, x.heard + forget_pushed_after);
    return;
  }
  const auto& definition = own->record.definition;
  auto deadline = x.heard + definition.interval * failures_needed(definition);
  if (x.loaded_at)
    deadline = std::max(deadline + heartbeat_slack(own->record), *x.loaded_at + takeover_grace);
  if (!x.missed && !x.paused)
    set_next(name, x, deadline);
  else if (has_wildcards(default_id(own->record)))
    set_next(name, x, deadline + forget_pushed_after);
  else
    set_next(name, x, std::nullopt);
}

pushed_resources::changes pushed_resources::pass_time(timestamp now,
                                                      const std::function<bool(const key&)>& has_open_alert) {
  changes result;
  if (revision_ != monitors_.revision())
    follow_monitors(now, result);
  while (!times_.empty() && times_.begin()->first <= now) {
    auto name = times_.begin()->second;
    auto& x = resources_.at(name);
    const auto* own = owner_of(x);
    if (own != nullptr && must_report(own->record) && !x.missed && !x.paused) {
      x.missed = true;
      auto interval = std::chrono::duration_cast<std::chrono::seconds>(own->record.definition.interval);
      x.judged.answer("missed report: expected every " + duration_text(interval), on_wall_clock(now));
      result.changed.push_back(x.judged.state());
      essential_.insert(name);
      schedule(name, x);
      if (x.next) // its alert is not raised yet, so it must not expire in this pass
        set_next(name, x, std::max(*x.next, now + recheck_expiry));
    } else if (has_open_alert(name)) {
      set_next(name, x, now + recheck_expiry);
    } else {
      remove(name);
      result.expired.push_back(std::move(name));
    }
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
  for (auto& [name, x] : resources_) {
    x.heard += by;
    x.stored_heard += by;
    for (auto* time : {&x.started, &x.loaded_at})
      if (*time)
        **time += by;
    for (auto& [metric_name, known] : x.metrics)
      known.newest += by;
    x.judged.move_times(by);
    schedule(name, x);
    due_.insert(name);
  }
}

} // namespace overwatch
