#pragma once

#include "actors/health/alerts/kept_alert.hpp"
#include "messages/availability.hpp"
#include "messages/delivery.hpp"

#include <caf/expected.hpp>

#include <functional>
#include <map>
#include <set>
#include <tuple>

namespace overwatch {

/// Of a node: for how long it has not reported. The manager looks at it, no monitor does.
inline constexpr std::string_view report_age_metric = "report_age";

/// The resource whose alert reports that the limit keeps other alerts from being raised.
inline constexpr std::string_view alert_limit_type = "alerts";
inline constexpr std::string_view alert_limit_id = "limit";
inline bool is_alert_limit(const std::string& type, const std::string& id) {
  return type == alert_limit_type && id == alert_limit_id;
}

/// True for the alert about a failing receiver.
inline bool is_receiver_alert(const alert_record& x) {
  return x.resource_type == receiver_resource_type && x.monitor.empty() && x.metric.empty();
}

/// True if one node reports that another one is down.
inline bool reports_dead_node(const alert_record& x) {
  return x.resource_type == "node" && x.node != x.resource_id && may_be_outage(x);
}

/// A schedule has one alert for each node, beside its own.
inline constexpr std::string_view schedule_resource_type = "schedule";

/// Beyond `max_open_alerts`, this many more alerts that are worse than `degraded` are raised.
inline constexpr size_t reserved_open_alerts = 1'000;

/// What the book has to know of a resource beside its state.
struct resource_terms {
  std::string group;                                            ///< of messages about it
  milliseconds interval{10'000};                                ///< between two looks
  std::function<bool(const std::string& metric)> is_expected{}; ///< it had a value before: it is missed. None: all are
  bool on_edge = false;                                         ///< an edge node checks it
  size_t most_open = SIZE_MAX; ///< alerts of this resource; further ones are not raised
  std::string output{};        ///< of a heartbeat's failed run; becomes the `reading.note` of its alert
};

/// An empty one selects no alert.
using alert_filter = std::function<bool(const kept_alert&)>;

/// The lives of alerts: one for each metric of a resource that is bad, and one for the resource as a whole. They are
/// raised, escalate and ease in place, and end once a look says that all is well; that nothing is known ends none.
/// What comes back soon after it was over is the same alert again; one that flaps stays open until it is steady.
///
/// Owns all alerts, also those that are over, for a while. What changes is to be written: `take_changed`. Without
/// actors, clock and I/O.
class alert_book {
public:
  struct options {
    milliseconds again_within{300'000}; ///< what is bad again so soon is no new alert
    std::chrono::hours keep{24 * 30};   ///< alerts that are over
    size_t most_kept = 10'000;          ///< of them
    size_t most_open = max_open_alerts;
    size_t reserved = reserved_open_alerts;
    std::set<std::string> receivers; ///< what others were told counts no more
  };
  using id_maker = std::function<task_id(timestamp)>;

  alert_book(options x, id_maker ids) : options_{std::move(x)}, ids_{std::move(ids)} {}

  /// What is stored. False: it cannot be read.
  bool load(std::string_view value);

  // -- what is seen

  void see(const resource_state& x, const resource_terms& terms, timestamp now);

  /// One metric that is no part of the resource's own state.
  void see(const resource_state& of, const metric_reading& x, const resource_terms& terms, timestamp now);

  /// The resource is not checked, and may still be bad: its alerts stay open, without data.
  void lose_data(const std::string& type, const std::string& id, const std::string& why, timestamp now);

  /// The resource is known to be gone, or a user removed its monitor: its alerts are over.
  void forget(const std::string& type, const std::string& id, const std::string& why, timestamp now);

  /// What time does: steady alerts, and old ones that go.
  /// Alerts for which `is_frozen` holds stay as they are.
  void look(timestamp now, const alert_filter& is_frozen = {});

  /// The same for one alert.
  void look_at(const task_id& id, timestamp now);

  /// The clock was corrected: distances stay.
  void move_times(std::chrono::microseconds by);

  /// The resources (type and id) whose alerts the limit refused, once there is room again. They must be seen again.
  std::set<std::pair<std::string, std::string>> take_refused();

  /// The resources whose manual resolve has expired since the last call. They must be seen again.
  std::set<std::pair<std::string, std::string>> take_expired(timestamp now);

  // -- what people want

  /// `lasting`: how long a manual resolve suppresses measurements that are no worse.
  caf::expected<alert_record> change(const change_alert_request& x, timestamp now,
                                     milliseconds lasting = default_resolve_time);
  caf::expected<alert_page> list(const alerts_request& x) const;

  // -- for those who decide what follows

  const kept_alert* find(const task_id& id) const;

  /// The alert that an edge node knows by this id; null: none.
  const kept_alert* find_by_edge_id(const task_id& id) const;

  void set_receivers(std::set<std::string> names) { options_.receivers = std::move(names); }

  /// Every receiver that selects the alert is notified of it, even if it is over by then.
  void owe_notification(const task_id& id);

  /// To be changed; it will be written.
  kept_alert& edit(const task_id& id);

  /// Open, or over and somebody has to hear it.
  const std::set<task_id>& active() const { return active_; }

  /// The newest alerts of the resource, one for each metric.
  std::vector<const kept_alert*> of_resource(const std::string& type, const std::string& id) const;

  /// The newest alert about a schedule's runs on this node, or without one about the schedule itself; null: none.
  const kept_alert* of_schedule(const std::string& name, const std::string& node) const;

  bool has_open(const std::string& type, const std::string& id) const { return !open_of(type, id).empty(); }
  size_t count_open(const std::string& type, const std::string& id) const { return open_of(type, id).size(); }

  /// A repair was judged: what it held open is over if all is well.
  void settle(const task_id& id, timestamp now);

  /// The end of a task that belongs to alerts.
  std::vector<task_id> alerts_of_task(const task_id& task) const;

  // -- writing

  struct changed_alert {
    task_id id;
    std::optional<std::string> value; ///< none: removed
  };

  /// Up to `most`, those that `first` names before all others.
  std::vector<changed_alert> take_changed(size_t most, const std::set<task_id>& first = {});
  const std::set<task_id>& changed() const { return changed_; } ///< also the removed ones
  bool has_changed() const { return !changed_.empty(); }

private:
  using key = std::tuple<std::string, std::string, std::string>; // type, id, and metric or node
  struct sight {
    const resource_state& resource;
    const resource_terms& terms;
    metric_reading reading; // of the resource as a whole: without a metric
    std::string sentence;
  };

  std::vector<task_id> open_of(const std::string& type, const std::string& id) const;
  void judge(const sight& x, timestamp now);
  void raise(const sight& x, const kept_alert* before, timestamp now);
  void begin(kept_alert& alert, const sight& x, timestamp now);
  void follow(kept_alert& alert, const sight& x, timestamp now);
  void set_severity(kept_alert& alert, const sight& x, timestamp now);
  void end(kept_alert& alert, timestamp now, std::string text, std::string by = {});
  void index(const kept_alert& x);
  void remove_old(timestamp now);
  void report_limit(timestamp now);

  options options_;
  id_maker ids_;
  std::map<task_id, kept_alert> alerts_;
  std::map<key, task_id> newest_;
  std::set<task_id> active_;
  std::set<task_id> changed_;   // also those that were removed
  std::set<task_id> dismissed_; // whose manual resolve may not have expired yet
  size_t open_ = 0;
  std::set<std::pair<std::string, std::string>> refused_; // by the limit
  size_t open_at_refusal_ = 0;
  timestamp cleaned_at_;
};

} // namespace overwatch
