#include "actors/events/version_outcomes.hpp"

#include "actors/events/change_facts.hpp"
#include "actors/events/metrics.hpp"
#include "messages/worker_identity.hpp"

#include <algorithm>

namespace overwatch {

version_outcomes::counts* version_outcomes::counts_of(const std::string& worker) {
  constexpr size_t max_versions = 1'000;
  if (worker == last_worker_)
    return last_counts_;
  last_worker_ = worker;
  const auto version = identity_of(worker).version;
  if (versions_.size() > max_versions)
    versions_.erase(std::ranges::min_element(versions_, {}, [](const auto& x) { return x.second.last_use; }));
  last_counts_ = version.empty() ? nullptr : &versions_[version];
  return last_counts_;
}

void version_outcomes::observe(const task_change& x) {
  const auto is_completed = x.state.status == task_status::completed;
  if (x.before != task_status::running || !(is_completed || broke_a_rule(x)))
    return;
  if (auto* own = counts_of(x.state.worker)) {
    ++(is_completed ? own->completed : own->failed);
    own->last_use = ++uses_;
  }
}

metric_family version_outcomes::family() const {
  auto result = make_family(version_attempts_family, "Attempts that the workers of a version have completed or failed.",
                            metric_type::counter);
  for (const auto& [version, x] : versions_) {
    result.samples.push_back({{{"version", version}, {"outcome", "completed"}}, static_cast<double>(x.completed), {}});
    result.samples.push_back({{{"version", version}, {"outcome", "failed"}}, static_cast<double>(x.failed), {}});
  }
  return result;
}

} // namespace overwatch
