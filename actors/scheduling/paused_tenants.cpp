#include "actors/scheduling/paused_tenants.hpp"

#include "actors/state/values/constraint_class.hpp"

namespace overwatch {

void paused_tenants::set(const std::string& fairness_key, bool paused) {
  if (paused)
    keys_.insert(fairness_key);
  else
    keys_.erase(fairness_key);
  has_ready_tasks_ = !keys_.empty();
}

std::vector<ready_key> paused_tenants::take_from(ready_queue& ready, size_t limit) {
  if (!has_ready_tasks_)
    return {};
  std::set<uint64_t> hashes;
  for (const auto& key : keys_)
    hashes.insert(tenant_hash_of(key));
  auto result = ready.take_of_tenants(hashes, limit);
  has_ready_tasks_ = result.size() == limit;
  return result;
}

} // namespace overwatch
