#include "actors/health/alerts/alert_book.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "config/text/glob.hpp"
#include "messages/codec.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr uint32_t most_listed = 1'000;
constexpr auto clean_each = std::chrono::minutes{1};
constexpr auto repairs_count_for = std::chrono::hours{1};

bool is_alarming(health_status x) { return x != health_status::healthy && x != health_status::no_data; }

/// Nothing can be said of how bad it is that nothing is known: as bad as a wrong answer.
health_status severity_of(health_status x) { return x == health_status::no_data ? health_status::unhealthy : x; }

/// Tells the alerts of a resource apart. `x` is an alert's record or a resource's state.
template <class Resource>
std::tuple<std::string, std::string, std::string> alert_key(const Resource& x, const std::string& metric) {
  const auto is_per_node =
    x.resource_type == schedule_resource_type && x.monitor.empty() && metric.empty() && !x.node.empty();
  return {x.resource_type, x.resource_id, is_per_node ? '@' + x.node : metric};
}

/// True if a manual resolve keeps this bad measurement from raising the alert again. A resolve of missing data
/// covers no failure that is measured.
bool is_dismissed(const kept_alert& x, health_status status, timestamp now) {
  const auto covered = x.memory.covered_status;
  return x.memory.dismissed && now < x.memory.dismissed_until &&
         (status == covered || (covered != health_status::no_data && severity_of(status) <= covered));
}

caf::error no_such_alert(const task_id& id) {
  return make_error(ec::not_found, "there is no alert " + to_string(id), "/id");
}

} // namespace

// -- keeping ---------------------------------------------------------------------

bool alert_book::load(std::string_view value) {
  kept_alert x;
  if (!decode_alert(value, x))
    return false;
  auto& receivers = x.memory.receivers;
  auto is_gone = [&](const auto& to) { // of a managed receiver, `message_plan` cancels the tasks first
    return to.destination.is_nil() && options_.receivers.count(to.receiver) == 0;
  };
  receivers.erase(std::remove_if(receivers.begin(), receivers.end(), is_gone), receivers.end());
  if (x.memory.dismissed)
    dismissed_.insert(x.record.id);
  if (x.memory.on_edge && x.is_open()) { // its node may be offline for days
    x.seen = x.record.no_data ? health_status::no_data : x.record.severity;
    x.seen_at = x.record.changed_at;
  }
  auto id = x.record.id;
  auto& alert = alerts_[id] = std::move(x);
  open_ += alert.is_open() ? 1 : 0;
  auto& newest = newest_[alert_key(alert.record, alert.record.metric)];
  if (newest < id)
    newest = id;
  index(alert);
  return true;
}

// Whether somebody has to look at it again.
void alert_book::index(const kept_alert& x) {
  const auto& memory = x.memory;
  auto is_repairing = !memory.repairs.empty() && !memory.repairs.back().ended_at;
  if (x.is_open() || is_repairing || !memory.owed.empty() || x.is_known_to_receivers())
    active_.insert(x.record.id);
  else
    active_.erase(x.record.id);
}

const kept_alert* alert_book::find(const task_id& id) const {
  auto i = alerts_.find(id);
  return i == alerts_.end() ? nullptr : &i->second;
}

const kept_alert* alert_book::find_by_edge_id(const task_id& id) const {
  auto i =
    std::find_if(alerts_.begin(), alerts_.end(), [&](const auto& x) { return x.second.memory.id_on_edge == id; });
  return i == alerts_.end() || id.is_nil() ? nullptr : &i->second;
}

void alert_book::owe_notification(const task_id& id) {
  edit(id).memory.owed.assign(options_.receivers.begin(), options_.receivers.end());
}

kept_alert& alert_book::edit(const task_id& id) {
  changed_.insert(id);
  active_.insert(id); // until it is written
  return alerts_.at(id);
}

std::vector<alert_book::changed_alert> alert_book::take_changed(size_t most, const std::set<task_id>& first) {
  std::vector<changed_alert> result;
  auto take = [&](const task_id& id) {
    auto i = alerts_.find(id);
    if (i == alerts_.end()) {
      result.push_back({id, std::nullopt});
      return;
    }
    index(i->second);
    result.push_back({id, encode_alert(i->second)});
    i->second.news = 0;
  };
  for (const auto& id : first)
    if (changed_.erase(id) > 0)
      take(id);
  while (!changed_.empty() && result.size() < most) {
    auto id = *changed_.begin();
    changed_.erase(changed_.begin());
    take(id);
  }
  return result;
}

std::vector<const kept_alert*> alert_book::of_resource(const std::string& type, const std::string& id) const {
  std::vector<const kept_alert*> result;
  for (auto i = newest_.lower_bound({type, id, {}});
       i != newest_.end() && std::get<0>(i->first) == type && std::get<1>(i->first) == id; ++i)
    result.push_back(&alerts_.at(i->second));
  return result;
}

const kept_alert* alert_book::of_schedule(const std::string& name, const std::string& node) const {
  resource_state x;
  x.resource_type = schedule_resource_type;
  x.resource_id = name;
  x.node = node;
  const auto found = newest_.find(alert_key(x, {}));
  return found == newest_.end() ? nullptr : &alerts_.at(found->second);
}

std::vector<task_id> alert_book::open_of(const std::string& type, const std::string& id) const {
  std::vector<task_id> result;
  for (const auto* x : of_resource(type, id))
    if (x->is_open())
      result.push_back(x->record.id);
  return result;
}

std::vector<task_id> alert_book::alerts_of_task(const task_id& task) const {
  std::vector<task_id> result;
  for (const auto& id : active_) {
    const auto& alert = alerts_.at(id);
    const auto& all = alert.memory.repairs;
    if (alert.memory_of_task(task) != nullptr ||
        std::any_of(all.begin(), all.end(), [&](const auto& x) { return x.task == task; }))
      result.push_back(id);
  }
  return result;
}

// -- what is seen ----------------------------------------------------------------

// A resource that answers wrongly, or not at all, is one alert: the values that are missing for it are none of their
// own.
void alert_book::see(const resource_state& x, const resource_terms& terms, timestamp now) {
  auto is_lost = [](const metric_reading& reading) { return reading.status == health_status::no_data; };
  auto lost = x.status == health_status::no_data && std::all_of(x.readings.begin(), x.readings.end(), is_lost);
  auto wrong = !lost && (x.status == health_status::unhealthy || !x.problem.empty());
  refused_.erase({x.resource_type, x.resource_id});
  auto is_healthy = [](const metric_reading& reading) { return reading.status == health_status::healthy; };
  if (!lost && !wrong && std::all_of(x.readings.begin(), x.readings.end(), is_healthy) &&
      of_resource(x.resource_type, x.resource_id).empty())
    return; // the usual case: nothing to raise and nothing to follow
  std::set<std::string> with_alert;
  for (const auto& id : open_of(x.resource_type, x.resource_id))
    with_alert.insert(alerts_.at(id).record.metric);
  std::set<std::string> looked_at{std::string{}, std::string{report_age_metric}};
  for (const auto& reading : x.readings) {
    looked_at.insert(reading.metric);
    if (!is_lost(reading) || !(lost || wrong) || with_alert.count(reading.metric) > 0)
      judge({x, terms, reading, sentence_of(x, reading)}, now);
  }
  auto others = false; // alerts of its metrics, which say for themselves that nothing is known
  for (const auto& id : open_of(x.resource_type, x.resource_id)) {
    const auto& record = alerts_.at(id).record;
    others = others || !(record.metric.empty() || record.metric == report_age_metric);
    if (looked_at.count(record.metric) > 0)
      continue;
    auto reading = record.reading;
    reading.status = health_status::no_data;
    auto sentence = lost || wrong ? sentence_of(x) : "the latest check has no value for " + record.metric;
    judge({x, terms, std::move(reading), std::move(sentence)}, now);
  }
  metric_reading whole;
  whole.time = x.checked_at;
  whole.note = terms.output;
  const auto is_warning = x.status == health_status::degraded && x.readings.empty(); // see `report_problem`
  const auto severity = is_warning ? health_status::degraded : health_status::unhealthy;
  whole.status = lost ? health_status::no_data : wrong ? severity : health_status::healthy;
  if (!lost || !others || with_alert.count({}) > 0)
    judge({x, terms, std::move(whole), sentence_of(x)}, now);
}

void alert_book::see(const resource_state& of, const metric_reading& x, const resource_terms& terms, timestamp now) {
  judge({of, terms, x, sentence_of(of, x)}, now);
}

void alert_book::judge(const sight& x, timestamp now) {
  auto found = newest_.find(alert_key(x.resource, x.reading.metric));
  auto* alert = found == newest_.end() ? nullptr : &alerts_.at(found->second);
  auto status = x.reading.status;
  if (alert) {
    auto before = alert->seen.value_or(!alert->is_open()       ? health_status::healthy
                                       : alert->record.no_data ? health_status::no_data
                                                               : alert->record.severity);
    alert->memory.interval = x.terms.interval;
    count_looks(alert->memory.flaps, status != before, x.terms.interval, now);
    alert->seen = status;
    alert->seen_at = x.resource.checked_at;
    if (alert->is_open()) {
      follow(*alert, x, now);
      return;
    }
    if (alert->memory.dismissed && status == health_status::healthy)
      edit(alert->record.id).memory.dismissed = false;
  }
  auto missed = status == health_status::no_data &&
                (x.reading.metric.empty() || !x.terms.is_expected || x.terms.is_expected(x.reading.metric));
  if ((is_alarming(status) || missed) && !(alert && is_dismissed(*alert, status, now)))
    raise(x, alert, now);
}

void alert_book::raise(const sight& x, const kept_alert* before, timestamp now) {
  if (x.terms.most_open != SIZE_MAX &&
      count_open(x.resource.resource_type, x.resource.resource_id) >= x.terms.most_open)
    return;
  auto is_exempt =
    is_alert_limit(x.resource.resource_type, x.resource.resource_id) ||
    (x.resource.resource_type == receiver_resource_type && options_.receivers.count(x.resource.resource_id) > 0);
  auto limit = options_.most_open + (x.reading.status == health_status::degraded ? 0 : options_.reserved);
  if (open_ >= limit && !is_exempt) {
    refused_.emplace(x.resource.resource_type, x.resource.resource_id);
    open_at_refusal_ = open_;
    return;
  }
  // A late resolution of the earlier alert would look like an all-clear, so that alert continues instead. The incidents
  // that an edge node replays stay apart.
  auto soon = before && before->record.resolved_at &&
              (now - *before->record.resolved_at < options_.again_within ||
               (before->is_known_to_receivers() && !before->memory.on_edge));
  if (before && before->memory.dismissed)
    edit(before->record.id).memory.dismissed = false;
  auto id = soon ? before->record.id : ids_(now);
  auto& alert = alerts_[id];
  if (!soon) {
    auto& record = alert.record;
    record.id = id;
    record.resource_type = x.resource.resource_type;
    record.resource_id = x.resource.resource_id;
    record.metric = x.reading.metric;
    if (before)
      for (const auto& repair : before->memory.repairs)
        if (now - repair.started_at < repairs_count_for)
          alert.memory.repairs.push_back(repair);
    newest_[alert_key(x.resource, record.metric)] = id;
    count_looks(alert.memory.flaps, true, x.terms.interval, now);
  }
  begin(edit(id), x, now);
}

void alert_book::begin(kept_alert& alert, const sight& x, timestamp now) {
  ++open_;
  auto& record = alert.record;
  record.monitor = x.resource.monitor;
  record.node = x.resource.node;
  record.state = alert_state::open;
  record.severity = severity_of(x.reading.status);
  record.no_data = x.reading.status == health_status::no_data;
  record.flapping = false;
  record.reading = x.reading;
  record.message = x.sentence;
  record.started_at = now;
  record.changed_at = now;
  record.resolved_at.reset();
  record.acknowledged_by.clear();
  alert.memory.group = x.terms.group;
  alert.memory.interval = x.terms.interval;
  alert.memory.gave_up = false;
  alert.memory.on_edge = x.terms.on_edge;
  alert.seen = x.reading.status;
  alert.seen_at = x.resource.checked_at;
  alert.tell(alert_step::raised, now, x.sentence);
  set_severity(alert, x, now); // it may flap by now
}

void alert_book::follow(kept_alert& alert, const sight& x, timestamp now) {
  auto& record = alert.record;
  const auto& id = record.id;
  auto status = x.reading.status;
  alert.node_changed = alert.node_changed || record.node != x.resource.node;
  record.node = x.resource.node;
  if (record.monitor.empty() && !x.resource.monitor.empty())
    edit(id).record.monitor = x.resource.monitor;
  if (status == health_status::no_data) {
    if (record.no_data) {
      if (data_loss_of(record) == nullptr) // it never had data
        record.message = x.sentence;
      return;
    }
    edit(id);
    record.no_data = true;
    record.changed_at = now;
    alert.tell(alert_step::lost_data, now, x.sentence);
    return;
  }
  if (is_alarming(status) && (record.message != x.sentence || record.reading.note != x.reading.note)) {
    // A new leader gets the text from the next check, so it is not worth a write. A heartbeat has no checks.
    if (record.metric.empty() && record.resource_type == name_of(monitor_kind::heartbeat))
      edit(id);
    record.message = x.sentence;
  }
  if (x.reading.value || record.metric.empty()) // else what was known last stays
    record.reading = x.reading;
  if (record.no_data) {
    edit(id);
    record.no_data = false;
    record.changed_at = now;
    if (status != health_status::healthy)
      alert.tell(alert_step::found_data, now, x.sentence);
  }
  set_severity(alert, x, now);
  if (status == health_status::healthy && !record.flapping && !alert.repair_under_way(now))
    end(edit(id), now, x.reading.value ? sentence_of(x.resource, x.reading) : "recovered");
}

void alert_book::set_severity(kept_alert& alert, const sight& x, timestamp now) {
  auto& record = alert.record;
  const auto& id = record.id;
  if (alert.memory.flaps.flaps && !record.flapping) {
    edit(id);
    record.flapping = true;
    record.changed_at = now;
    alert.tell(alert_step::flapping, now, "the alert repeatedly fires and resolves");
  }
  auto next = severity_of(x.reading.status);
  if (next == health_status::healthy || next == record.severity)
    return;
  if (record.flapping && next < record.severity)
    return; // it stays as bad as it was at its worst
  edit(id);
  auto step = next > record.severity ? alert_step::escalated : alert_step::eased;
  record.severity = next;
  record.changed_at = now;
  if (record.state == alert_state::acknowledged && next > alert.memory.covered_status) {
    record.state = alert_state::open;
    record.acknowledged_by.clear();
    alert.memory.unacknowledged_at = now;
    alert.tell(step, now, x.sentence + "; this ends the acknowledgement");
    return;
  }
  if (!record.flapping)
    alert.tell(step, now, x.sentence);
}

void alert_book::end(kept_alert& alert, timestamp now, std::string text, std::string by) {
  auto& record = alert.record;
  --open_;
  record.state = alert_state::resolved;
  record.resolved_at = now;
  record.changed_at = now;
  record.no_data = false;
  record.flapping = false;
  if (!alert.memory.repairs.empty())
    alert.memory.repairs.back().judged = true;
  alert.tell(alert_step::resolved, now, std::move(text), std::move(by));
}

void alert_book::lose_data(const std::string& type, const std::string& id, const std::string& why, timestamp now) {
  for (const auto& one : open_of(type, id)) {
    auto& x = alerts_.at(one);
    if (x.record.metric == report_age_metric)
      continue;
    x.seen = health_status::no_data;
    if (x.record.no_data)
      continue;
    edit(one);
    x.record.no_data = true;
    x.record.changed_at = now;
    x.tell(alert_step::lost_data, now, why);
  }
}

std::set<std::pair<std::string, std::string>> alert_book::take_refused() {
  if (open_ >= open_at_refusal_)
    return {};
  return std::exchange(refused_, {});
}

std::set<std::pair<std::string, std::string>> alert_book::take_expired(timestamp now) {
  std::set<std::pair<std::string, std::string>> result;
  for (auto i = dismissed_.begin(); i != dismissed_.end();) {
    const auto* x = find(*i);
    const auto applies = x != nullptr && x->memory.dismissed;
    if (applies && now < x->memory.dismissed_until) {
      ++i;
      continue;
    }
    if (applies)
      result.emplace(x->record.resource_type, x->record.resource_id);
    i = dismissed_.erase(i);
  }
  return result;
}

// A new leader has no refusals yet, so the alert ends only once there is room.
void alert_book::report_limit(timestamp now) {
  if (refused_.empty() && open_ > options_.most_open)
    return;
  resource_state x;
  x.resource_type = alert_limit_type;
  x.resource_id = alert_limit_id;
  x.checked_at = now;
  metric_reading count;
  count.metric = "not_raised";
  count.value = static_cast<double>(refused_.size());
  count.limits.critical = 1;
  count.status = refused_.empty() ? health_status::healthy : health_status::critical;
  count.time = now;
  if (!refused_.empty())
    count.note = "the limit of " + std::to_string(options_.most_open) + " open alerts is reached; the alerts of " +
                 title_of(refused_.begin()->first, refused_.begin()->second) +
                 " and others are raised when open ones are resolved";
  see(x, count, {title_of(x.resource_type, x.resource_id), milliseconds{1'000}, {}}, now);
}

void alert_book::forget(const std::string& type, const std::string& id, const std::string& why, timestamp now) {
  refused_.erase({type, id});
  for (const auto& alert : open_of(type, id))
    if (alerts_.at(alert).record.metric != report_age_metric)
      end(edit(alert), now, why);
}

void alert_book::settle(const task_id& id, timestamp now) {
  const auto* x = find(id);
  if (x && x->is_open() && x->seen == health_status::healthy && !x->record.flapping && !x->repair_under_way(now))
    end(edit(id), now, "recovered");
}

void alert_book::look_at(const task_id& id, timestamp now) {
  auto& x = alerts_.at(id);
  if (x.record.flapping) {
    count_looks(x.memory.flaps, false, x.memory.interval, now);
    if (!x.memory.flaps.flaps) {
      edit(id);
      x.record.flapping = false;
      x.record.changed_at = now;
      x.tell(alert_step::steady, now, "the alert is no longer flapping");
    }
  }
  settle(id, now);
}

void alert_book::look(timestamp now, const alert_filter& is_frozen) {
  report_limit(now);
  auto ids = active_;
  for (const auto& id : ids)
    if (!is_frozen || !is_frozen(alerts_.at(id)))
      look_at(id, now);
  if (now - cleaned_at_ >= clean_each || now < cleaned_at_)
    remove_old(now);
}

void alert_book::remove_old(timestamp now) {
  cleaned_at_ = now;
  auto over = alerts_.size() - open_;
  for (auto i = alerts_.begin(); i != alerts_.end();) {
    const auto& record = i->second.record;
    auto is_old = record.resolved_at && (now - *record.resolved_at > options_.keep || over > options_.most_kept);
    if (!is_old || active_.count(i->first) > 0 || dismissed_.count(i->first) > 0) {
      ++i;
      continue;
    }
    if (auto newest = newest_.find(alert_key(record, record.metric));
        newest != newest_.end() && newest->second == i->first)
      newest_.erase(newest);
    changed_.insert(i->first);
    i = alerts_.erase(i);
    --over;
  }
}

void alert_book::move_times(std::chrono::microseconds by) {
  for (const auto& id : std::set<task_id>{active_}) {
    auto& alert = edit(id);
    auto& record = alert.record;
    auto& memory = alert.memory;
    record.started_at += by;
    record.changed_at += by;
    if (record.resolved_at)
      *record.resolved_at += by;
    if (memory.unacknowledged_at != timestamp{})
      memory.unacknowledged_at += by;
    memory.flaps.counted_until += by;
    alert.seen_at += by;
    for (auto& to : memory.receivers)
      to.move_times(by);
    for (auto& repair : memory.repairs) {
      repair.started_at += by;
      if (repair.ended_at)
        *repair.ended_at += by;
    }
  }
  for (const auto& id : dismissed_)
    edit(id).memory.dismissed_until += by;
}

// -- what people want --------------------------------------------------------------

caf::expected<alert_record> alert_book::change(const change_alert_request& x, timestamp now, milliseconds lasting) {
  const auto* found = find(x.id);
  if (!found)
    return no_such_alert(x.id);
  if (!found->is_open())
    return make_error(ec::conflict, "alert " + to_string(x.id) + " is already resolved", "/id");
  auto& alert = edit(x.id);
  if (x.action == alert_action::acknowledge) {
    alert.record.state = alert_state::acknowledged;
    alert.record.acknowledged_by = x.by.empty() ? "api" : x.by;
    alert.record.changed_at = now;
    alert.memory.covered_status = alert.record.severity;
    alert.tell(alert_step::acknowledged, now, x.reason, alert.record.acknowledged_by);
  } else {
    alert.memory.dismissed = alert.seen != health_status::healthy && !is_receiver_alert(alert.record);
    alert.memory.covered_status = alert.record.no_data ? health_status::no_data : alert.record.severity;
    alert.memory.dismissed_until = now + lasting;
    if (alert.memory.dismissed)
      dismissed_.insert(x.id);
    end(alert, now, x.reason, x.by.empty() ? "api" : x.by);
  }
  return alert.record;
}

caf::expected<alert_page> alert_book::list(const alerts_request& x) const {
  if (x.limit < 1 || x.limit > most_listed)
    return make_error(ec::invalid, std::to_string(x.limit) + " is not between 1 and " + std::to_string(most_listed),
                      "/limit");
  alert_page page;
  page.open = open_;
  auto wanted = [&](const alert_record& alert) {
    auto state = x.states.empty() ? alert.state != alert_state::resolved
                                  : std::find(x.states.begin(), x.states.end(), alert.state) != x.states.end();
    return state && fits_filter(x.resource_type, alert.resource_type) &&
           fits_filter(x.resource_id, alert.resource_id) && fits_filter(x.monitor, alert.monitor);
  };
  auto last = x.before ? alerts_.lower_bound(*x.before) : alerts_.end();
  for (auto i = std::make_reverse_iterator(last); i != alerts_.rend(); ++i) {
    if (!wanted(i->second.record))
      continue;
    if (page.alerts.size() == x.limit) {
      page.next = page.alerts.back().id;
      break;
    }
    page.alerts.push_back(i->second.record);
  }
  return page;
}

} // namespace overwatch
