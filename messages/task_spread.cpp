#include "messages/task_spread.hpp"

#include "messages/snapshot_scope.hpp"

#include <algorithm>

namespace overwatch {

bool shares_with_others(const task_spec& x) {
  auto uses_resources = x.resources.cpu > 0 || x.resources.io > 0 || x.resources.memory_mb > 0;
  return !x.unique_key.empty() || !x.concurrency.key.empty() || !x.resources.exclusive.empty() || uses_resources ||
         has_snapshot_scope(x) || !x.rate.key.empty() || !x.cache.key.empty() || !x.workflow.is_nil();
}

partition_id named_partition(const task_id& id, uint32_t partitions) {
  return id.partition() < partitions ? id.partition() : control_partition;
}

partition_id choose_partition(const task_spec& x, partition_id spread, uint32_t partitions) {
  auto names_none = [&](const task_id& parent) { return parent.partition() >= partitions; };
  if (partitions <= 1 || shares_with_others(x) || std::any_of(x.depends_on.begin(), x.depends_on.end(), names_none))
    return control_partition;
  if (!x.id.is_nil())
    return named_partition(x.id, partitions);
  return x.depends_on.empty() ? spread : x.depends_on.front().partition();
}

} // namespace overwatch
