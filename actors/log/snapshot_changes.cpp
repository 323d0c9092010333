#include "actors/log/snapshot_changes.hpp"

#include <algorithm>
#include <tuple>

namespace overwatch {

applied_entry snapshot_changes(partition_id partition, const partition_state& before, const partition_state& after) {
  applied_entry result;
  result.partition = partition;
  result.index = after.applied();
  result.is_snapshot = true;
  for (const auto& [key, value] : before.settings())
    if (!after.settings().contains(key))
      result.settings.emplace_back(key, std::string{});
  for (const auto& [key, value] : after.settings())
    if (const auto old = before.settings().find(key); old == before.settings().end() || old->second != value)
      result.settings.emplace_back(key, value);
  for (const auto& [key, row] : before.documents().all())
    if (after.documents().find(key.first, key.second) == nullptr)
      result.documents.push_back({key.first, key.second, 0, nullptr});
  for (const auto& [key, row] : after.documents().all())
    if (const auto* old = before.documents().find(key.first, key.second); old == nullptr || old->version != row.version)
      result.documents.push_back({key.first, key.second, row.version, row.value});
  std::ranges::sort(result.documents, [](const document_change& a, const document_change& b) {
    return std::tie(a.kind, a.name) < std::tie(b.kind, b.name);
  });
  return result;
}

} // namespace overwatch
