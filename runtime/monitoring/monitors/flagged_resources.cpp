#include "runtime/monitoring/monitors/flagged_resources.hpp"

#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"

namespace overwatch::monitors {

namespace {

constexpr std::chrono::minutes recovered_resource_stays{10};
constexpr size_t max_recovered_resources = 300; // a monitor has a limited number of resources

} // namespace

std::vector<probe_finding> flagged_resources::find(const caf::expected<notes>& bad, timestamp now) {
  if (bad)
    for (const auto& [resource, note] : *bad)
      last_bad_[resource] = now;
  std::vector<probe_finding> result;
  for (auto i = last_bad_.begin(); i != last_bad_.end();) {
    auto& finding = result.emplace_back();
    finding.resource_id = i->first;
    if (!bad) {
      finding.unreachable = true;
      finding.problem = "cannot read " + subject_ + ": " + describe(bad.error()).message;
      ++i;
      continue;
    }
    const auto note = bad->find(i->first);
    const auto is_bad = note != bad->end();
    finding.values.push_back(
      measured(monitor_kind::task_queue, metric_, is_bad ? 1 : 0, is_bad ? note->second : std::string{}));
    const auto is_crowded = last_bad_.size() > bad->size() + max_recovered_resources;
    const auto goes = !is_bad && (is_crowded || std::chrono::abs(now - i->second) > recovered_resource_stays);
    i = goes ? last_bad_.erase(i) : std::next(i);
  }
  return result;
}

} // namespace overwatch::monitors
