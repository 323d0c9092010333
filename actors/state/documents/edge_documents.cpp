#include "actors/state/documents/edge_documents.hpp"
#include "messages/vehicle.hpp"

#include <algorithm>
#include <charconv>

namespace overwatch {

namespace {

constexpr std::string_view edge_worker_prefix = "edge/";

} // namespace

std::string edge_worker(std::chrono::seconds offline) {
  return std::string{edge_worker_prefix} + std::to_string(offline.count()) + 's';
}

std::optional<std::chrono::seconds> offline_allowance_of(std::string_view worker) {
  if (!worker.starts_with(edge_worker_prefix))
    return std::nullopt;
  const auto* end = worker.data() + worker.size();
  uint32_t seconds = 0;
  const auto* unit = std::from_chars(worker.data() + edge_worker_prefix.size(), end, seconds).ptr;
  if (unit + 1 != end || *unit != 's')
    return std::nullopt;
  return std::chrono::seconds{seconds};
}

bool holds_cluster_name(const task_spec& x) {
  const auto& names = x.resources.exclusive;
  auto is_shared = [](const std::string& name) { return !name.starts_with(adapter_name_prefix); };
  return std::ranges::any_of(names, is_shared) || !x.concurrency.key.empty() || !x.snapshot.keys.empty();
}

bool needs_cluster(const task_spec& x) {
  return holds_cluster_name(x) || !x.required_gates.empty() || !x.depends_on.empty() || !x.rate.key.empty() ||
         !x.unique_key.empty() || !x.cache.key.empty();
}

bool targets_node(const schedule_definition& x, const std::string& node,
                  const std::map<std::string, std::string>& labels) {
  if (!x.task.spec)
    return false;
  const auto& where = x.task.spec->placement;
  auto is_named = where.node.empty() ? x.task.spec->further.get(on_each_node).value_or(false) : where.node == node;
  return is_named && std::ranges::includes(labels, where.labels);
}

} // namespace overwatch
