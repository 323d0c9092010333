#include "actors/health/checks/node_view.hpp"

#include "actors/health/checks/judgement.hpp"

#include <algorithm>

namespace overwatch {

bool status_differs(const resource_state& a, const resource_state& b) {
  auto same_reading = [](const metric_reading& x, const metric_reading& y) {
    return x.metric == y.metric && x.status == y.status && x.value.has_value() == y.value.has_value();
  };
  return a.status != b.status || a.problem.empty() != b.problem.empty() ||
         !std::equal(a.readings.begin(), a.readings.end(), b.readings.begin(), b.readings.end(), same_reading);
}

bool node_view::put(resource_state x) {
  place where{{x.resource_type, x.resource_id}, x.monitor};
  auto [i, is_new] = resources_.try_emplace(where);
  if (is_new) {
    gone_.erase(where.first);
    of_monitor_[x.monitor].insert(where.first);
  }
  auto news = is_new || status_differs(i->second, x) || i->second.problem != x.problem;
  i->second = std::move(x);
  if (news)
    changed_.insert(where.first);
  return news;
}

bool node_view::put_all(const std::string& monitor, std::vector<resource_state> resources) {
  auto has_key = [](const key& a, const resource_state& b) {
    return a.first == b.resource_type && a.second == b.resource_id;
  };
  auto news = false;
  if (auto i = of_monitor_.find(monitor);
      i != of_monitor_.end() &&
      !std::equal(i->second.begin(), i->second.end(), resources.begin(), resources.end(), has_key)) {
    auto missing = i->second;
    for (const auto& x : resources)
      missing.erase({x.resource_type, x.resource_id});
    for (const auto& before : missing)
      forget(resources_.find({before, monitor}));
    news = !missing.empty();
  }
  for (auto& x : resources)
    news = put(std::move(x)) || news;
  return news;
}

void node_view::forget(std::map<place, resource_state>::iterator i) {
  auto where = i->first;
  resources_.erase(i);
  auto own = of_monitor_.find(where.second);
  own->second.erase(where.first);
  if (own->second.empty())
    of_monitor_.erase(own);
  if (worst_of(where.first) != nullptr) {
    changed_.insert(where.first);
  } else {
    changed_.erase(where.first);
    gone_.insert(where.first);
  }
}

/// Null: nobody looks at it.
const resource_state* node_view::worst_of(const key& x) const {
  const resource_state* result = nullptr;
  for (auto i = resources_.lower_bound({x, {}}); i != resources_.end() && i->first.first == x; ++i)
    if (result == nullptr || worse(result->status, i->second.status) != result->status)
      result = &i->second;
  return result;
}

watch_report node_view::report(uint64_t orders, bool all) {
  watch_report result;
  result.node = node_;
  result.orders = orders;
  result.all = all;
  if (all)
    for (auto i = resources_.begin(); i != resources_.end(); ++i)
      if (i == resources_.begin() || std::prev(i)->first.first != i->first.first)
        result.resources.push_back(*worst_of(i->first.first));
  if (!all)
    for (const auto& where : changed_)
      result.resources.push_back(*worst_of(where));
  result.gone.assign(gone_.begin(), gone_.end());
  reported_changes_ = std::exchange(changed_, {});
  reported_gone_ = std::exchange(gone_, {});
  return result;
}

void node_view::settled(bool accepted) {
  auto changes = std::exchange(reported_changes_, {});
  auto gone = std::exchange(reported_gone_, {});
  if (accepted)
    return;
  for (const auto& x : changes)
    if (worst_of(x) != nullptr)
      changed_.insert(x);
  for (const auto& x : gone)
    if (worst_of(x) == nullptr)
      gone_.insert(x);
}

std::vector<resource_state> node_view::resources() const {
  std::vector<resource_state> result;
  for (const auto& [where, x] : resources_)
    result.push_back(x);
  return result;
}

} // namespace overwatch
