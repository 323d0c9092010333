#include "actors/health/checks/watcher.hpp"

#include "actors/health/checks/monitor_book.hpp"
#include "actors/seams/actor_list.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "messages/immediate_check.hpp"

#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

namespace overwatch {

namespace {

// While a monitor does not know all of its resources it looks earlier than its interval says. Some values are
// differences of two looks, so the second comes soon; what could be collected before, elsewhere, is waited for.
constexpr auto second_look = milliseconds{1'000};
constexpr auto further_looks = milliseconds{10'000};
constexpr auto confirming_look = milliseconds{3'000}; ///< after a failure that may start a repair
constexpr size_t max_waiting_samples = 100'000;
constexpr size_t history_batch = 1'000; ///< samples that are written without `history_delay`
constexpr auto history_timeout = std::chrono::minutes{60};

/// Two monitors with the same look at the same thing.
std::string thing_of(const monitor_definition& x) {
  auto result = std::string{name_of(x.kind)} + ' ' + x.target;
  for (const auto& [option, value] : x.options)
    result += '\n' + option + '=' + value;
  return result;
}

resource_state load_as_resource(const node_load& values) {
  resource_state result;
  result.monitor = node_load_monitor;
  for (const auto& [metric, value] : values) {
    auto& reading = result.readings.emplace_back();
    reading.metric = metric;
    reading.value = value;
  }
  return result;
}

/// Unlike the report to the manager, this includes a failure that further checks have yet to confirm.
resources_state_reply result_of_check(const monitor_news& x) {
  resources_state_reply result{x.resources};
  for (const auto& [id, counting] : x.counting) {
    auto state = counting->state(true);
    std::erase_if(result.resources, [&](const resource_state& y) { return y.resource_id == state.resource_id; });
    result.resources.push_back(std::move(state));
  }
  return result;
}

} // namespace

watcher_state::~watcher_state() {
  if (history_ && !samples_.empty())
    caf::anon_send(history_, series_batch{std::move(samples_), std::nullopt});
}

void watcher_state::set_up(pointer self, watcher_options options, gateway_actor manager, series_keeper_actor history) {
  self_ = self;
  options_ = std::move(options);
  options_.services.missed_checks = [count = missed_checks_] { return count->load(); };
  manager_ = std::move(manager);
  history_ = std::move(history);
  lateness_ = std::make_shared<lateness_meter>([&clock = self_->clock()] { return clock.now(); });
  if (!options_.make_looker)
    stalls_.emplace();
  plan_.emplace(options_.node, options_.looking);
  view_.emplace(options_.node);
  auto start = self_->clock().now();
  report_at_ = all_at_ = not_before_ = start;
  prune_at_ = start + options_.prune_interval;
  wake();
}

look_time watcher_state::time() const { return {options_.clock(), self_->clock().now()}; }

watcher_state::time_point watcher_state::punctual_time() const { return self_->clock().now() - lateness_->total(); }

// -- orders --------------------------------------------------------------------

caf::expected<monitor_terms> watcher_state::make_terms(const monitor_record& record) const {
  auto kind = record.definition.kind;
  if (!options_.probes || options_.probes->count(kind) == 0)
    return make_error(ec::invalid, "this node does not support monitors of kind " + std::string{name_of(kind)},
                      "/kind");
  const auto& how = options_.probes->at(kind);
  try {
    auto made = how.make(record.definition, options_.services);
    if (!made)
      return std::move(made.error());
    return monitor_terms{record, how.limits, std::shared_ptr<probe>{std::move(*made)}, false};
  } catch (const std::exception& thrown) { // one monitor must not end the others
    return make_error(ec::invalid, std::string{"cannot create the monitor: "} + thrown.what());
  }
}

void watcher_state::obey(watch_orders& x) {
  orders_ = x.version;
  if (!x.changed && x.monitors.empty())
    return;
  if (options_.unconfirmed)
    options_.unconfirmed->prune(self_->clock().now());
  std::set<std::string> ordered;
  for (auto& record : x.monitors)
    if (!x.changed && record.definition.paused) {
      drop(record.name);
    } else if (!is_pushed(record.definition)) {
      ordered.insert(record.name);
      follow(std::move(record));
    }
  if (x.changed)
    for (auto i = monitors_.begin(); i != monitors_.end();)
      if (const auto& monitor = (i++)->first; ordered.count(monitor) == 0)
        drop(monitor);
}

void watcher_state::follow(monitor_record record) {
  auto& own = monitors_[record.name];
  if (own.record.name == record.name && encode(own.record.definition) == encode(record.definition))
    return;
  own.record = std::move(record);
  start(own);
}

void watcher_state::drop(const std::string& monitor) {
  const auto i = monitors_.find(monitor);
  if (i == monitors_.end())
    return;
  stop(i->second);
  view_->put_all(monitor, {});
  monitors_.erase(i);
}

/// Or goes on with other terms.
void watcher_state::start(watched& x) {
  const auto& definition = x.record.definition;
  auto terms = make_terms(x.record);
  if (!terms) {
    refuse(x, terms.error());
    return;
  }
  x.complete = false;
  x.early_looks = 0;
  const auto reports_node = definition.kind == monitor_kind::node;
  x.filter =
    reports_node ? nullptr : std::make_shared<lateness_filter>(terms->what, stalls_ ? stalls_->meter() : lateness_);
  if (x.filter)
    terms->what = x.filter;
  if (!x.actor && options_.unconfirmed)
    terms->counting = options_.unconfirmed->find(x.record, self_->clock().now());
  if (x.actor)
    self_->send(x.actor, std::move(*terms));
  else
    x.actor = listed(self_,
                     self_->spawn<caf::linked>(monitor, monitor_options{options_.node, options_.clock, options_.edge},
                                               std::move(*terms), monitor_listener{interface{self_}}),
                     {"monitor", x.record.name});
  auto now = self_->clock().now();
  auto known =
    plan_->put(x.record.name, thing_of(definition), definition.interval, definition.timeout, now, reports_node);
  if (known)
    plan_->look_again(x.record.name, now); // its limits may be others
}

void watcher_state::refuse(watched& x, const caf::error& why) {
  stop(x);
  x.complete = true;
  const auto& definition = x.record.definition;
  if (options_.edge && definition.kind == monitor_kind::vehicle && definition.node.empty() &&
      (describe(why).field == "/kind" || describe(why).field == "/target")) { // the vehicle is on another node
    if (view_->put_all(x.record.name, {}))
      report_soon();
    return;
  }
  auto state = unseen_resource(x.record, options_.node);
  if (options_.edge || has_node_labels(definition))
    state.resource_id =
      node_mark(definition, options_.node, options_.edge) + default_id(x.record, options_.node, options_.edge);
  state.checked_at = options_.clock();
  state.problem = describe(why).message;
  if (view_->put_all(x.record.name, {std::move(state)}))
    report_soon();
}

void watcher_state::stop(watched& x) {
  plan_->remove(x.record.name);
  for (auto& request : std::exchange(x.awaiting, {}))
    request.deliver(make_error(ec::conflict, "the monitor was changed, moved or deleted during its check"));
  if (!x.actor)
    return;
  self_->unlink_from(x.actor.address());
  self_->send_exit(x.actor, caf::exit_reason::user_shutdown);
  x.actor = nullptr;
}

// Any exit that does not come from a part of it ends the watcher.
void watcher_state::child_down(const caf::exit_msg& x) {
  for (size_t i = 0; i < threads_.size(); ++i)
    if (threads_[i] && threads_[i].address() == x.source) {
      threads_[i] = nullptr;
      look_ended(i);
      return;
    }
  for (auto& [monitor, own] : monitors_)
    if (own.actor && own.actor.address() == x.source) {
      log_line(severity::error, "watcher", "monitor failed; restarting it",
               {{"monitor", monitor}, {"reason", self_->system().render(x.reason)}});
      own.actor = nullptr;
      start(own);
      wake();
      return;
    }
  for (auto i = trials_.begin(); i != trials_.end(); ++i)
    if (auto& [own, promise] = i->second; own.actor.address() == x.source) {
      promise.deliver(make_error(ec::internal, "the monitor failed: " + self_->system().render(x.reason)));
      plan_->remove(i->first);
      trials_.erase(i);
      return;
    }
  self_->quit(x.reason);
}

// -- looking -------------------------------------------------------------------

looker_actor watcher_state::thread(size_t number) {
  if (threads_.size() <= number)
    threads_.resize(number + 1);
  auto& x = threads_[number];
  if (!x) {
    look_keeper owner{interface{self_}};
    x = options_.make_looker ? options_.make_looker(number, owner)
                             : self_->spawn<caf::detached + caf::linked>(looker, number, owner);
    listed(self_, x, {"probe_thread", {}, true});
  }
  return x;
}

void watcher_state::look() {
  auto step = plan_->next_step(self_->clock().now());
  for (auto& x : step.misses)
    take_miss(std::move(x));
  for (const auto& x : step.looks) {
    const auto found = monitors_.find(x.monitor);
    auto& own = found != monitors_.end() ? found->second : trials_.at(x.monitor).first;
    self_->send(own.actor, look_permit{thread(x.thread)});
    own.started = punctual_time();
    checking_[x.thread] = x.monitor;
  }
  for (const auto number : step.retired)
    if (const auto idle = std::exchange(threads_.at(number), nullptr)) {
      self_->unlink_from(idle.address());
      self_->send_exit(idle, caf::exit_reason::user_shutdown);
    }
}

void watcher_state::take_miss(look_plan::miss x) {
  const auto found = monitors_.find(x.monitor);
  if (found == monitors_.end()) {
    self_->send(trials_.at(x.monitor).first.actor, look_missed{std::move(x.problem), x.hangs});
    return;
  }
  auto& own = found->second;
  if (x.is_overload)
    report_overload(own, std::move(x.problem));
  else if (!x.hangs || punctual_time() - own.started >= own.record.definition.timeout)
    self_->send(own.actor, look_missed{std::move(x.problem), x.hangs});
  else if (own.filter)
    note_late_check(own);
  else
    self_->send(own.actor, look_missed{"the node is overloaded: " + x.problem, true});
}

// One short stall of the node only repeats the check.
void watcher_state::note_late_check(watched& x) {
  plan_->look_again(x.record.name, self_->clock().now() + further_looks);
  if (std::exchange(x.was_late, true))
    report_overload(x, "the node is too overloaded to check it in time");
}

// An overload is a problem of this node. Only if no monitor of the node can report it do the others have no data.
void watcher_state::report_overload(const watched& x, std::string problem) {
  if (plan_->has_urgent())
    ++*missed_checks_;
  else
    self_->send(x.actor, look_missed{std::move(problem), false});
}

void watcher_state::look_ended(size_t thread) {
  plan_->ended(thread, self_->clock().now());
  const auto ended = checking_.extract(thread);
  if (const auto i = ended ? monitors_.find(ended.mapped()) : monitors_.end(); i != monitors_.end()) {
    if (auto& own = i->second; own.actor && own.filter && own.filter->has_withheld())
      note_late_check(own);
    else
      own.was_late = false;
  }
  look(); // somebody may wait for it
  wake();
}

void watcher_state::take(monitor_news& x) {
  if (trials_.count(x.monitor) > 0) {
    end_trial(x.monitor, {std::move(x.resources)});
    return;
  }
  auto i = monitors_.find(x.monitor);
  if (i == monitors_.end() || !i->second.actor)
    return; // removed meanwhile
  auto& own = i->second;
  for (auto& request : std::exchange(own.awaiting, {}))
    request.deliver(result_of_check(x));
  if (!x.complete && !own.complete)
    plan_->look_again(x.monitor, self_->clock().now() + (own.early_looks++ == 0 ? second_look : further_looks));
  if (x.recheck)
    plan_->look_again(x.monitor, self_->clock().now() + confirming_look);
  own.complete = own.complete || x.complete;
  if (options_.unconfirmed)
    options_.unconfirmed->put(own.record, std::move(x.counting), self_->clock().now());
  keep(x.resources);
  if (view_->put_all(x.monitor, std::move(x.resources)))
    report_soon();
  wake();
}

caf::result<resources_state_reply> watcher_state::check_now(const std::string& monitor) {
  const auto found = monitors_.find(monitor);
  if (found == monitors_.end() || !found->second.actor)
    return make_error(ec::conflict, "node " + options_.node + " runs no check for the monitor \"" + monitor + '"');
  auto& awaiting = found->second.awaiting;
  if (awaiting.size() >= options_.max_trials)
    return make_error(ec::overloaded, "too many requests wait for this monitor's check; try again");
  auto promise = awaiting.emplace_back(self_->make_response_promise<resources_state_reply>());
  plan_->look_again(monitor, self_->clock().now());
  look();
  wake();
  return promise;
}

caf::result<resources_state_reply> watcher_state::look_once(const try_monitor_request& x) {
  if (const auto named = x.definition.options.find(checked_monitor_option); named != x.definition.options.end())
    return check_now(named->second);
  if (is_pushed(x.definition))
    return make_error(ec::invalid, "this monitor receives pushed values, so it has no check to test", "/kind");
  if (trials_.size() >= options_.max_trials)
    return make_error(ec::overloaded, "too many monitor tests are running; try again");
  monitor_record record;
  record.name = "trial " + std::to_string(++next_trial_) + '\n'; // as no other monitor is called
  record.definition = x.definition;
  auto terms = make_terms(record);
  if (!terms)
    return std::move(terms.error());
  terms->once = true;
  auto promise = self_->make_response_promise<resources_state_reply>();
  auto& own = trials_[record.name];
  own.second = promise;
  own.first.record = record;
  own.first.actor = self_->spawn<caf::linked>(monitor, monitor_options{options_.node, options_.clock},
                                              std::move(*terms), monitor_listener{interface{self_}});
  auto now = self_->clock().now();
  auto patience = x.definition.timeout + options_.looking.grace;
  plan_->put(record.name, thing_of(x.definition), patience, x.definition.timeout, now);
  plan_->look_again(record.name, now);
  look();
  wake();
  return promise;
}

void watcher_state::end_trial(const std::string& name, resources_state_reply reply) {
  auto i = trials_.find(name);
  for (auto& x : reply.resources)
    x.monitor.clear();
  i->second.second.deliver(std::move(reply));
  stop(i->second.first);
  trials_.erase(i);
}

// -- pushes --------------------------------------------------------------------

resources_state_reply watcher_state::record(push_metrics_request& x) {
  for (auto& one : x.metrics)
    if (one.value)
      samples_.push_back({std::move(one.resource_type), std::move(one.resource_id), std::move(one.metric),
                          std::move(one.unit), one.time.value_or(options_.clock()), *one.value});
  write_history_soon();
  wake();
  return {};
}

void watcher_state::show(pushed_update& x) {
  auto [own, is_new] = pushed_.try_emplace(caf::actor_cast<caf::actor_addr>(self_->current_sender()));
  if (is_new)
    self_->monitor(self_->current_sender());
  for (const auto& key : x.removed)
    own->second.erase(key);
  for (auto& state : x.changed) {
    std::pair key{state.resource_type, state.resource_id};
    own->second.insert_or_assign(std::move(key), std::move(state));
  }
}

metrics_reply watcher_state::metrics() const {
  auto resources = view_->resources();
  for (const auto& [manager, pushed] : pushed_)
    for (const auto& [key, state] : pushed)
      resources.push_back(state);
  return {families_of(resources)};
}

// -- reports -------------------------------------------------------------------

void watcher_state::report_soon() {
  if (report_at_)
    report_at_ = std::min(*report_at_, std::max(self_->clock().now() + options_.gather, not_before_));
}

bool watcher_state::knows_all() const {
  return orders_ > 0 &&
         std::all_of(monitors_.begin(), monitors_.end(), [](const auto& x) { return x.second.complete; });
}

void watcher_state::report() {
  auto now = self_->clock().now();
  auto all = now >= all_at_ && knows_all();
  if (now >= all_at_)
    all_at_ = now + options_.report_interval;
  report_at_.reset();
  auto news = view_->report(orders_, all);
  if (options_.sample)
    news.resources.push_back(load_as_resource(options_.sample()));
  self_->request(manager_, options_.report_timeout, std::move(news))
    .then([this, all](watch_orders& answer) { reported(&answer, all); },
          [this, all](const caf::error&) { reported(nullptr, all); });
}

/// Without an answer nobody knows what was taken: the next one says everything.
void watcher_state::reported(watch_orders* answer, bool all) {
  auto now = self_->clock().now();
  view_->settled(answer != nullptr);
  if (answer == nullptr) {
    not_before_ = all_at_ = now + options_.retry;
  } else {
    obey(*answer);
    if (answer->report_all && !all)
      all_at_ = now + (knows_all() ? options_.gather : options_.retry);
  }
  report_at_ = std::max(not_before_, std::min(all_at_, now + options_.ask_interval));
  if (view_->has_news())
    report_soon();
  wake();
}

// -- history -------------------------------------------------------------------

template <class Reply, class Request>
caf::result<Reply> watcher_state::read(const Request& x) {
  if (!history_)
    return Reply{};
  write_history(); // the newest values, too
  return self_->delegate(history_, x);
}

void watcher_state::keep(const std::vector<resource_state>& resources) {
  if (!history_)
    return;
  for (const auto& x : resources)
    for (const auto& reading : x.readings)
      if (reading.value && reading.time == x.checked_at) // not once more what an earlier look measured
        samples_.push_back(
          {x.resource_type, x.resource_id, reading.metric, reading.unit, reading.time, *reading.value});
  write_history_soon();
}

// The caller sets the timer.
void watcher_state::write_history_soon() {
  if (writes_ > 0) {
    if (samples_.size() > max_waiting_samples) {
      samples_.clear();
      log_line(severity::warning, "watcher", "samples are missing from the metric history",
               {{"reason", "the disk is not responding"}});
    }
  } else if (samples_.size() >= history_batch) {
    write_history();
  } else if (!samples_.empty() && !write_at_) {
    write_at_ = self_->clock().now() + options_.history_delay;
  }
}

// A second write may be in flight, so that a read sees the samples that arrived during the first.
void watcher_state::write_history() {
  write_at_.reset();
  if (!history_)
    samples_.clear();
  if (!history_ || writes_ > 1)
    return;
  auto now = self_->clock().now();
  series_batch batch{std::exchange(samples_, {}), std::nullopt};
  if (now >= prune_at_) {
    prune_at_ = now + options_.prune_interval;
    batch.prune = options_.clock();
  }
  if (batch.samples.empty() && !batch.prune)
    return;
  ++writes_;
  auto written = [this] {
    --writes_;
    write_history_soon();
    wake();
  };
  self_->request(history_, history_timeout, std::move(batch))
    .then(
      [this, written](const series_written& x) {
        written();
        if (x.problem.empty() || self_->clock().now() < warn_at_)
          return;
        warn_at_ = self_->clock().now() + options_.report_interval;
        log_line(severity::warning, "watcher", "samples are missing from the metric history", {{"reason", x.problem}});
      },
      [written](const caf::error&) { written(); });
}

// -- the timer -----------------------------------------------------------------

void watcher_state::tick(uint64_t generation) {
  if (generation != generation_)
    return; // an earlier wake-up took its place
  auto at = time();
  lateness_->note_timer();
  if (at.steady - std::exchange(wakes_at_, {}).value_or(at.steady) > options_.looking.slow_after / 2)
    busy_at_ = at.steady;
  if (at.steady - busy_at_ >= options_.looking.slow_after)
    plan_->mark_slow_looks(at.steady);
  look();
  if (write_at_ && *write_at_ <= at.steady)
    write_history();
  if (report_at_ && *report_at_ <= at.steady) {
    if (at.steady >= all_at_)
      write_history();
    report();
  }
  wake();
}

void watcher_state::wake() {
  if (stalls_)
    stalls_->set_active(!checking_.empty());
  const auto now = self_->clock().now();
  auto next = checking_.empty() ? std::nullopt : std::optional<time_point>{now + lateness_meter::resolution};
  for (const auto& other : {report_at_, plan_->next(), write_at_})
    if (other && (!next || *other < *next))
      next = std::max(*other, now);
  if (!next || (wakes_at_ && *wakes_at_ <= *next))
    return;
  wakes_at_ = next;
  lateness_->expect_timer(*next);
  if (*next <= now)
    self_->send(self_, caf::tick_atom::value, ++generation_);
  else
    self_->delayed_send(self_, *next - now, caf::tick_atom::value, ++generation_);
}

watcher_state::interface::behavior_type watcher(watcher_state::pointer self, watcher_options options,
                                                gateway_actor manager, series_keeper_actor history) {
  self->set_exit_handler([=](const caf::exit_msg& x) { self->state.child_down(x); });
  self->set_down_handler([=](const caf::down_msg& x) { self->state.manager_down(x); });
  self->state.set_up(self, std::move(options), std::move(manager), std::move(history));
  return {
    [=](const series_request& x) { return self->state.read<series_reply>(x); },
    [=](const series_parts_request& x) { return self->state.read<series_parts_reply>(x); },
    [=](const try_monitor_request& x) { return self->state.look_once(x); },
    [=](push_metrics_request& x) { return self->state.record(x); },
    [=](const metrics_request&) { return self->state.metrics(); },
    [=](caf::tick_atom, uint64_t generation) { self->state.tick(generation); },
    [=](monitor_news& x) { self->state.take(x); },
    [=](pushed_update& x) { self->state.show(x); },
    [=](const look_ended& x) { self->state.look_ended(x.thread); },
  };
}

watcher_actor spawn_watcher(caf::actor_system& system, watcher_options options, gateway_actor manager,
                            series_keeper_actor history) {
  return system.spawn(watcher, std::move(options), std::move(manager), std::move(history));
}

} // namespace overwatch
