#include "http/status/public_status.hpp"

#include "config/text/glob.hpp"
#include "config/monitors/monitor_options.hpp"
#include "messages/alert.hpp"
#include "messages/availability.hpp"
#include "messages/monitor.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <utility>

namespace overwatch::http {

namespace {

constexpr std::string_view public_reason_prefix = "public:";
constexpr std::chrono::seconds check_report_allowance{60}; // for a result to reach the leader
using public_days = std::chrono::duration<int64_t, std::ratio<86'400>>;

std::string_view display_name_of(const monitor_record& x) {
  const auto found = x.definition.options.find("public-name");
  return found == x.definition.options.end() ? std::string_view{} : found->second;
}

std::string_view display_group_of(const monitor_record& x) {
  const auto found = x.definition.options.find(public_group_option);
  return found == x.definition.options.end() ? std::string_view{} : found->second;
}

public_state public_state_of_resource(const resource_state& x) {
  if (is_outage(x))
    return public_state::outage;
  if (x.status == health_status::healthy)
    return public_state::operational;
  if (x.status == health_status::no_data)
    return public_state::unknown;
  auto state = x.readings.empty() ? public_state::degraded : public_state::operational;
  for (const auto& one : x.readings)
    if (one.status != health_status::healthy && !is_advance_warning(one.metric))
      state = std::max(state, one.status == health_status::no_data ? public_state::unknown : public_state::degraded);
  return state;
}

public_state public_state_of_alert(const alert_record& x) {
  if (x.no_data)
    return public_state::unknown;
  return may_be_outage(x) ? public_state::outage : public_state::degraded;
}

// The leader keeps the last result of a node that has stopped reporting. It evaluates heartbeats itself, and they may
// follow a cron expression instead of the interval.
bool is_result_outdated(const monitor_definition& monitor, const resource_state& x, timestamp now) {
  return monitor.kind != monitor_kind::heartbeat &&
         now - x.checked_at > monitor.interval + monitor.timeout + check_report_allowance;
}

public_state public_state_of_checks(const monitor_record& monitor, timestamp now) {
  auto state = monitor.resources.empty() ? public_state::unknown : public_state::operational;
  for (const auto& x : monitor.resources)
    state = std::max(state, is_result_outdated(monitor.definition, x, now) ? public_state::unknown
                                                                           : public_state_of_resource(x));
  return state;
}

// An open alert counts even if the latest check passed, as it does while a service is flapping.
public_service public_service_of(const monitor_record& monitor, const std::vector<const alert_record*>& alerts,
                                 timestamp now) {
  public_service out;
  out.name = display_name_of(monitor);
  out.group = display_group_of(monitor);
  if (monitor.definition.paused)
    return out;
  out.state = public_state_of_checks(monitor, now);
  for (const auto* x : alerts) {
    if (is_advance_warning(x->metric))
      continue;
    out.state = std::max(out.state, public_state_of_alert(*x));
    out.since = std::min(out.since.value_or(x->started_at), x->started_at);
  }
  return out;
}

bool silences_whole_monitors(const silence& x) {
  return x.resource_type.empty() && x.resource_id.empty() && x.metric.empty() && x.node.empty();
}

bool silence_affects(const silence& x, const monitor_record& monitor) {
  const auto fits = [&x](const resource_state& resource) {
    return fits_filter(x.resource_type, resource.resource_type) && fits_filter(x.resource_id, resource.resource_id) &&
           fits_filter(x.node, resource.node);
  };
  return fits_filter(x.monitor, monitor.name) &&
         (silences_whole_monitors(x) || std::ranges::any_of(monitor.resources, fits));
}

bool is_same_maintenance(const public_maintenance& x, const public_maintenance& y) {
  const auto is_same_window = [](const time_window& a, const time_window& b) {
    return a.days == b.days && a.from == b.from && a.to == b.to;
  };
  return x.starts_at == y.starts_at && x.ends_at == y.ends_at && x.message == y.message && x.active == y.active &&
         x.time_zone == y.time_zone && std::ranges::equal(x.hours, y.hours, is_same_window);
}

// The web UI saves one silence for each monitor of a maintenance. They become one entry.
void add_public_maintenance(public_status& out, const silence_record& record,
                            const std::vector<monitor_record>& published) {
  const auto& x = record.what;
  if (!x.reason.starts_with(public_reason_prefix) || (x.ends_at && *x.ends_at <= out.updated_at))
    return;
  auto message = x.reason.substr(public_reason_prefix.size());
  message.erase(0, message.find_first_not_of(' '));
  public_maintenance entry{std::move(message), {}, record.active, x.starts_at, x.ends_at, x.hours, x.time_zone};
  for (size_t i = 0; i < published.size(); ++i) {
    if (!silence_affects(x, published[i]))
      continue;
    if (entry.services.empty() || entry.services.back() != out.services[i].name)
      entry.services.push_back(out.services[i].name);
    if (record.active && silences_whole_monitors(x))
      out.services[i].state = public_state::maintenance;
  }
  if (entry.services.empty())
    return;
  const auto same =
    std::ranges::find_if(out.maintenance, [&](const auto& other) { return is_same_maintenance(other, entry); });
  if (same == out.maintenance.end()) {
    out.maintenance.push_back(std::move(entry));
    return;
  }
  for (auto& name : entry.services)
    if (std::find(same->services.begin(), same->services.end(), name) == same->services.end())
      same->services.push_back(std::move(name));
}

template <class Value>
void keep_lowest(std::optional<Value>& x, const std::optional<Value>& other) {
  if (other && (!x || *other < *x))
    x = other;
}

void merge_public_service(public_service& x, const public_service& other) {
  x.state = std::max(x.state, other.state);
  keep_lowest(x.since, other.since);
  keep_lowest(x.uptime, other.uptime);
  for (size_t i = 0; i < std::min(x.days.size(), other.days.size()); ++i)
    keep_lowest(x.days[i].uptime, other.days[i].uptime);
}

class uptime_mean {
public:
  void add(const series_point& x) {
    sum_ += x.mean * static_cast<double>(x.count);
    count_ += static_cast<double>(x.count);
  }

  // Rounded down to 0.01 %, so that 100 % means no downtime.
  std::optional<double> percent() const {
    return count_ > 0 ? std::optional{std::floor(sum_ / count_ * 100) / 100} : std::nullopt;
  }

private:
  double sum_ = 0;
  double count_ = 0;
};

} // namespace

std::vector<monitor_record> published_monitors(std::vector<monitor_record> all) {
  std::erase_if(all, [](const auto& x) { return display_name_of(x).empty(); });
  std::ranges::stable_sort(all, [](const auto& x, const auto& y) {
    return std::pair{display_group_of(x), display_name_of(x)} < std::pair{display_group_of(y), display_name_of(y)};
  });
  return all;
}

public_status public_status_of(const std::vector<monitor_record>& published, const std::vector<alert_record>& open,
                               const std::vector<silence_record>& silences, timestamp now) {
  std::map<std::string_view, std::vector<const alert_record*>> alerts;
  for (const auto& x : open)
    alerts[x.monitor].push_back(&x);
  public_status out;
  out.updated_at = now;
  for (const auto& x : published)
    out.services.push_back(public_service_of(x, alerts[x.name], now));
  for (const auto& x : silences)
    add_public_maintenance(out, x, published);
  std::ranges::stable_sort(out.maintenance, [](const auto& x, const auto& y) { return x.starts_at < y.starts_at; });
  return out;
}

timestamp public_history_start(timestamp now) {
  return std::chrono::floor<public_days>(now) - public_days{public_history_days - 1};
}

void set_public_history(public_service& x, const std::vector<series_point>& points, timestamp start) {
  uptime_mean total;
  std::map<int64_t, uptime_mean> by_day;
  for (const auto& point : points) {
    total.add(point);
    by_day[std::chrono::floor<public_days>(point.time - start).count()].add(point);
  }
  x.uptime = total.percent();
  x.days.clear();
  for (int64_t day = 0; x.days.size() < public_history_days; ++day)
    x.days.push_back({start + public_days{day}, by_day[day].percent()});
}

void merge_public_services(public_status& x, const std::vector<monitor_record>& published) {
  auto all = std::exchange(x.services, {});
  auto is_last_paused = false;
  for (size_t i = 0; i < all.size(); ++i) {
    const auto is_paused = published.at(i).definition.paused;
    const auto is_same = i > 0 && x.services.back().name == all[i].name && x.services.back().group == all[i].group;
    if (is_same && is_paused)
      continue;
    if (!is_same)
      x.services.push_back(std::move(all[i]));
    else if (is_last_paused)
      x.services.back() = std::move(all[i]);
    else
      merge_public_service(x.services.back(), all[i]);
    is_last_paused = is_paused;
  }
}

std::optional<public_state> public_state_of(const public_status& x, std::string_view name) {
  std::optional<public_state> out;
  for (const auto& one : x.services)
    if (name.empty() || one.name == name)
      out = std::max(out.value_or(one.state), one.state);
  return out;
}

} // namespace overwatch::http
