#include "actors/health/checks/pushed_resource.hpp"

#include "config/settings/values.hpp"
#include "config/text/number.hpp"
#include "messages/heartbeat.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr milliseconds takeover_grace{5'000};             // for heartbeats that could not be delivered without a leader
constexpr auto shortest_downtime = 2 * save_uptime_every; // a shorter gap may be the lag of the stored time
constexpr auto short_report_period = std::chrono::minutes{2}; // so short that any restart may lose a report

/// The stored fields cannot change, so the time from which a report is awaited after a downtime is kept as the `newest`
/// of a metric without readings. Earlier releases ignore it.
constexpr const char* downtime_marker = "ping:downtime";

/// Durations must survive a restart, so they are measured on the wall clock and corrected by `move_times`.
look_time on_wall_clock(timestamp now) { return {now, std::chrono::steady_clock::time_point{now.time_since_epoch()}}; }

/// Why the run failed, in the form that `take_run_output` reads; empty: it succeeded.
std::string problem_of_ping(const ping_request& x, std::optional<double> exit_code) {
  if (x.kind != ping_kind::failure)
    return {};
  return (exit_code ? "the run exited with code " + short_number(*exit_code) : "the run reported a failure") +
         (x.output.empty() ? std::string{} : '\n' + x.output);
}

/// Every value that is pushed to a heartbeat is a ping without a run id.
ping_request ping_of_push(const pushed_metric& x) {
  ping_request result;
  const auto code = x.metric == ping_exit ? x.value : std::nullopt;
  if (code && *code >= 0 && *code <= UINT8_MAX)
    result.exit_code = static_cast<uint8_t>(*code);
  if (x.metric == ping_start) {
    result.kind = ping_kind::start;
  } else if (x.metric == ping_fail || code.value_or(0) != 0) {
    result.kind = ping_kind::failure;
    result.output = x.unit;
  }
  return result;
}

} // namespace

pushed_resource::pushed_resource(std::string type, std::string id, const order& first)
  : heard_{first.now}, terms_{first.terms}, clock_shift_{first.clock_shift} {
  resource_state identity;
  identity.resource_type = std::move(type);
  identity.resource_id = std::move(id);
  if (terms_) {
    identity.monitor = terms_->record.name;
    identity.node = terms_->node;
    paused_ = terms_->record.definition.paused;
  }
  judged_ = judged_resource{std::move(identity)};
}

void pushed_resource::set_loaded(timestamp now, std::chrono::microseconds clock_shift,
                                 std::optional<timestamp> up_until) {
  up_until_ = up_until;
  heard_ = std::min(heard_, now); // the previous leader's clock may have been ahead
  loaded_at_ = now;
  if (started_ && !runs_.oldest_start())
    runs_.assume_start(*started_);
  clock_shift_ = clock_shift;
}

bool pushed_resource::assume(const resource_state& of_alert) {
  const auto before = metrics_.size();
  for (const auto& reading : of_alert.readings)
    if (metrics_.try_emplace(reading.metric, metric{reading.limits, reading.time}).second) {
      judged_.assume(reading);
      if (of_alert.resource_type != name_of(monitor_kind::heartbeat)) // that one may have been missed
        judged_.answer({}, on_wall_clock(reading.time));
    }
  return metrics_.size() > before;
}

pushed_resource::outcome pushed_resource::apply(order& x) {
  outcome result;
  result.moved = x.clock_shift != clock_shift_;
  if (result.moved)
    move_times(x.clock_shift - clock_shift_);
  const auto is_first_order = !terms_;
  if (x.terms != terms_)
    follow(x, result);
  if (is_first_order && loaded_at_ && awaits_heartbeat() && may_have_lost_report(*loaded_at_)) {
    metrics_[downtime_marker].newest = *loaded_at_;
    runs_.resume(*loaded_at_);
    result.essential = true;
  }
  if (x.metrics.empty() && !x.ping && awaits_heartbeat() && *next() <= x.now) {
    missed_ = result.missed = result.changed = result.essential = true;
    const auto overdue = overdue_run_text(x.now);
    judged_.answer(overdue.empty() ? missed_report_text(terms_->record.definition) : overdue, on_wall_clock(x.now));
  }
  if (x.ping)
    take_ping(*x.ping, x.ping->exit_code, x.now, result);
  for (auto& pushed : x.metrics)
    take(std::move(pushed), x.now, result);
  started_ = runs_.oldest_start();
  return result;
}

timestamp pushed_resource::awaited_since() const {
  const auto marker = metrics_.find(downtime_marker);
  return marker == metrics_.end() ? heard_ : std::max(heard_, marker->second.newest);
}

report_window pushed_resource::awaited_window() const {
  const auto& definition = terms_->record.definition;
  return next_report_window(
    definition, std::max(awaited_since(), has_reported_ ? credited_report_time(definition, heard_) : heard_));
}

timestamp pushed_resource::report_deadline() const {
  return awaited_window().deadline + (loaded_at_ ? terms_->heartbeat_slack() : milliseconds{0});
}

std::optional<timestamp> pushed_resource::run_deadline() const {
  return runs_.deadline(max_runtime_of(terms_->record.definition));
}

// Empty if no run is overdue.
std::string pushed_resource::overdue_run_text(timestamp now) const {
  const auto limit = max_runtime_of(terms_->record.definition);
  if (!limit || runs_.deadline(limit).value_or(timestamp::max()) > now)
    return {};
  return "the run started, and did not end within " +
         duration_text(std::chrono::duration_cast<std::chrono::seconds>(*limit));
}

// Only its open alert keeps an expired resource of a pattern, so a manual resolve must be able to remove it.
std::optional<timestamp> pushed_resource::next_miss(timestamp now) const {
  if (!terms_ || !terms_->is_heartbeat() || paused_ || (missed_ && next().value_or(timestamp::max()) <= now))
    return std::nullopt;
  return next_deadline_after(terms_->record.definition, report_deadline(), now);
}

pings_reply pushed_resource::pings() const {
  pings_reply result;
  if (!paused_) {
    result.due_at = awaited_window().due;
    result.deadline = report_deadline();
  }
  result.running = runs_.unfinished(max_runtime_of(terms_->record.definition));
  result.pings = runs_.pings();
  return result;
}

// Only one downtime counts between two reports, so restarts cannot postpone an alert for ever.
bool pushed_resource::may_have_lost_report(timestamp loaded_at) const {
  if (awaited_since() > heard_)
    return false;
  const auto window = awaited_window();
  const auto was_down = up_until_ && loaded_at - *up_until_ > shortest_downtime;
  if (loaded_at <= window.deadline + terms_->heartbeat_slack())
    return was_down && (loaded_at > window.opens || run_deadline());
  return was_down || !up_until_ || window.deadline - heard_ <= short_report_period;
}

void pushed_resource::move_times(std::chrono::microseconds by) {
  clock_shift_ += by;
  heard_ += by;
  for (auto* time : {&loaded_at_, &up_until_})
    if (*time)
      **time += by;
  for (auto& [name, known] : metrics_)
    known.newest += by;
  judged_.move_times(by);
  runs_.move_times(by);
}

void pushed_resource::follow(const order& x, outcome& out) {
  const auto& record = x.terms->record;
  out.essential = identity().monitor != record.name || paused_ != record.definition.paused;
  out.changed = !terms_ || out.essential || identity().node != x.terms->node;
  if (paused_ && !record.definition.paused) { // no heartbeat was due during the pause
    heard_ = x.now;
    has_reported_ = false;
    runs_.forget_unfinished();
  }
  paused_ = record.definition.paused;
  judged_.assign(record.name, x.terms->node);
  terms_ = x.terms;
}

void pushed_resource::take(pushed_metric pushed, timestamp now, outcome& out) {
  if (terms_->is_heartbeat()) {
    take_ping(ping_of_push(pushed), pushed.metric == ping_exit ? pushed.value : std::nullopt, now, out);
    if (pushed.metric == ping_start || pushed.metric == ping_exit)
      return;
  } else {
    heard_ = now;
    missed_ = false;
    loaded_at_.reset();
    judged_.answer({}, on_wall_clock(now));
  }
  if (pushed.value)
    take_value(std::move(pushed), now, out);
}

void pushed_resource::take_ping(const ping_request& ping, std::optional<double> exit_code, timestamp now,
                                outcome& out) {
  const auto& definition = terms_->record.definition;
  const auto had_runs = runs_.oldest_start().has_value();
  const auto duration_s = runs_.take(ping, max_runtime_of(definition), now);
  if (ping.kind == ping_kind::log)
    return;
  out.essential = out.essential || had_runs || ping.kind == ping_kind::start;
  if (ping.kind == ping_kind::start)
    return;
  heard_ = now;
  has_reported_ = true;
  missed_ = false;
  loaded_at_.reset();
  auto problem = problem_of_ping(ping, exit_code);
  out.run_failed = !problem.empty();
  if (problem.empty()) // the success of one run does not end another
    problem = overdue_run_text(now);
  // The first report after a downtime is stored at once, because it makes the next downtime count.
  const auto follows_downtime = metrics_.erase(downtime_marker) > 0;
  if (judged_.answer(problem, on_wall_clock(now), {failures_needed(definition), {}, successes_needed(definition)}) ||
      follows_downtime)
    out.essential = true;
  take_measured("duration_s", "s", duration_s, now, out);
  take_measured("latency_ms", "ms", ping.latency_ms, now, out);
}

void pushed_resource::take_measured(const char* name, const char* unit, std::optional<double> value, timestamp now,
                                    outcome& out) {
  if (value && (metrics_.size() < max_metrics_of_resource || has_metric(name)))
    take_value({{}, {}, name, value, unit, std::nullopt, std::nullopt}, now, out);
}

void pushed_resource::take_value(pushed_metric pushed, timestamp now, outcome& out) {
  auto time = std::min(pushed.time.value_or(now), now);
  out.samples.push_back(
    {identity().resource_type, identity().resource_id, pushed.metric, pushed.value, pushed.unit, std::nullopt, time});
  auto& known = metrics_[pushed.metric];
  if (pushed.limits && !(known.limits && same_limits(*known.limits, *pushed.limits))) {
    known.limits = pushed.limits;
    out.essential = true;
  }
  if (pushed.time && time < known.newest)
    return; // a late value goes only to the history
  known.newest = time;
  auto limits = pushed.limits ? pushed.limits : terms_->rules.find(pushed.metric, now);
  if (judged_.read({std::move(pushed.metric), pushed.value, std::move(pushed.unit), {}},
                   limits ? *limits : known.limits.value_or(metric_limits{}), {time, on_wall_clock(now).steady},
                   failures_needed(terms_->record.definition), successes_needed(terms_->record.definition)))
    out.essential = true;
}

std::optional<timestamp> pushed_resource::next() const {
  if (!terms_ || !terms_->is_heartbeat())
    return heard_ + forget_pushed_after;
  auto deadline = std::min(report_deadline(), run_deadline().value_or(timestamp::max()));
  if (loaded_at_)
    deadline = std::max<timestamp>(deadline, *loaded_at_ + takeover_grace);
  if (awaits_heartbeat())
    return deadline;
  if (terms_->is_pattern)
    return deadline + forget_pushed_after;
  return std::nullopt;
}

} // namespace overwatch
