#include "messages/worker.hpp"

#include "messages/schedule_lock.hpp"
#include "messages/snapshot_scope.hpp"

#include <algorithm>
#include <charconv>

namespace overwatch {

std::string node_of_worker(const std::string& worker) {
  auto end = worker.rfind(':'); // a node's name may hold one, the random part does not
  return end == std::string::npos ? std::string{} : worker.substr(0, end);
}

std::string id_suffix_of(const failover_terms& x) {
  return '-' + std::to_string(x.lease.count()) + (x.restricted ? "r" : "");
}

std::optional<failover_terms> failover_terms_of(std::string_view worker) {
  auto random = worker.rfind(':');
  auto suffix = random == std::string_view::npos ? random : worker.find('-', random);
  if (suffix == std::string_view::npos)
    return std::nullopt;
  const auto* end = worker.data() + worker.size();
  uint32_t lease = 0;
  const auto* rest = std::from_chars(worker.data() + suffix + 1, end, lease).ptr;
  std::string_view flag{rest, static_cast<size_t>(end - rest)};
  if (lease == 0 || milliseconds{lease} > worker_limits::max_lease || (!flag.empty() && flag != "r"))
    return std::nullopt;
  return failover_terms{milliseconds{lease}, !flag.empty()};
}

// It comes before the random part, because nodes of 0.2.0 accept no further flag in the suffix.
std::string prefetch_marker(uint32_t prefetch) { return prefetch > 0 ? 'p' + std::to_string(prefetch) + 'x' : ""; }

uint32_t prefetch_of(std::string_view worker) {
  auto colon = worker.rfind(':');
  if (colon == std::string_view::npos || worker.substr(colon + 1, 1) != "p")
    return 0;
  const auto* end = worker.data() + worker.size();
  uint32_t count = 0;
  const auto* rest = std::from_chars(worker.data() + colon + 2, end, count).ptr;
  return rest != end && *rest == 'x' && count <= worker_limits::prefetch ? count : 0;
}

std::string key_marker(const std::string& key_tag) { return 'k' + key_tag; }

std::optional<std::string> key_tag_of(std::string_view worker) {
  if (!failover_terms_of(worker)) // it runs inside a node, or a client drives the task
    return std::string{};
  auto own = worker.substr(worker.rfind(':'));
  own = own.substr(0, own.find('-'));
  const auto marker = own.find('k');
  return marker == std::string_view::npos ? std::nullopt : std::optional{std::string{own.substr(marker + 1)}};
}

bool may_prefetch(const task_spec& x, uint32_t attempt) {
  return attempt == 1 && !must_not_run_twice(x) && x.resources.exclusive.empty() && x.rate.key.empty() &&
         x.required_gates.empty();
}

bool must_not_run_twice(const task_spec& x) {
  return !std::ranges::all_of(x.resources.exclusive, is_lock_of_schedule) || !x.concurrency.key.empty() ||
         has_snapshot_scope(x);
}

bool permits_task(const access_limits& limits, const task_spec& x) {
  const auto& types = limits.task_types;
  return (types.empty() || std::find(types.begin(), types.end(), x.task_type) != types.end()) &&
         (limits.subsystem.empty() || limits.subsystem == x.subsystem);
}

std::vector<attempt_beat> beats_with_last_progress(const sync_request& x) {
  auto result = x.running;
  for (const auto& outcome : x.outcomes)
    if (outcome.percent && result.size() < worker_limits::attempts)
      result.push_back({outcome.how.id, outcome.how.fence, outcome.percent, outcome.progress_message, {}});
  return result;
}

void move_last_progress_to_outcomes(sync_request& x) {
  if (x.running.empty())
    return;
  std::map<task_id, worker_outcome*> ended;
  for (auto& outcome : x.outcomes)
    ended[outcome.how.id] = &outcome;
  std::erase_if(x.running, [&](const attempt_beat& beat) {
    const auto found = ended.find(beat.id);
    if (found == ended.end() || found->second->how.fence != beat.fence || !beat.percent)
      return false;
    found->second->percent = beat.percent;
    found->second->progress_message = beat.message;
    return beat.lines.empty();
  });
}

} // namespace overwatch
