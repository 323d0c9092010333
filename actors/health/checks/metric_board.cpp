#include "actors/health/checks/metric_board.hpp"

#include "actors/automation/named_metrics.hpp"

namespace overwatch {

void metric_board::set(const resource_state& x) {
  measurements values;
  for (const auto& reading : x.readings)
    if (reading.value)
      values[reading.metric] = {*reading.value, reading.time};
  std::lock_guard lock{mutex_};
  values_[{x.resource_type, x.resource_id}] = std::move(values);
}

void metric_board::remove(const std::string& type, const std::string& id) {
  std::lock_guard lock{mutex_};
  values_.erase({type, id});
}

std::optional<double> metric_board::find(std::string_view name) const {
  const auto found = measurement_of(name);
  return found ? std::optional{found->value} : std::nullopt;
}

std::optional<timestamp> metric_board::measured_at(std::string_view name) const {
  const auto found = measurement_of(name);
  return found ? std::optional{found->time} : std::nullopt;
}

std::optional<metric_board::measurement> metric_board::measurement_of(std::string_view name) const {
  if (!is_resource_metric(name))
    return std::nullopt;
  auto type_end = name.find('/');
  auto id_end = name.rfind('/');
  std::pair resource{std::string{name.substr(0, type_end)},
                     std::string{name.substr(type_end + 1, id_end - type_end - 1)}};
  std::lock_guard lock{mutex_};
  auto values = values_.find(resource);
  if (values == values_.end())
    return std::nullopt;
  auto i = values->second.find(name.substr(id_end + 1));
  return i == values->second.end() ? std::nullopt : std::optional{i->second};
}

void metric_board::set_open_alerts(std::set<std::string> names) {
  std::lock_guard lock{mutex_};
  open_alerts_ = std::move(names);
}

std::set<std::string> metric_board::open_alerts() const {
  std::lock_guard lock{mutex_};
  return open_alerts_;
}

void metric_board::set_nodes(const std::set<std::string>& names) {
  std::lock_guard lock{mutex_};
  auto before = std::exchange(loads_, {});
  for (const auto& name : names)
    loads_[name] = std::move(before[name]);
  knows_nodes_ = true;
}

void metric_board::set_load(const std::string& node, node_load values) {
  std::lock_guard lock{mutex_};
  loads_[node] = std::move(values);
}

std::optional<node_loads> metric_board::loads() const {
  std::lock_guard lock{mutex_};
  return knows_nodes_ ? std::optional{loads_} : std::nullopt;
}

} // namespace overwatch
