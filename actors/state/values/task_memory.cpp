#include "actors/state/values/task_memory.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

namespace {

size_t heap_bytes(const std::string& x) { return x.size(); }

size_t heap_bytes(const std::vector<task_id>& x) { return x.size() * sizeof(task_id); }

size_t heap_bytes(const std::vector<std::string>& list) {
  size_t bytes = 0;
  for (const auto& x : list)
    bytes += sizeof(std::string) + x.size();
  return bytes;
}

size_t heap_bytes(const std::map<std::string, std::string>& map) {
  constexpr size_t node_bytes = 4 * sizeof(void*) + 2 * sizeof(std::string);
  size_t bytes = 0;
  for (const auto& [key, value] : map)
    bytes += node_bytes + key.size() + value.size();
  return bytes;
}

template <class... Fields>
size_t heap_bytes_of_all(const Fields&... fields) {
  return (heap_bytes(fields) + ...);
}

} // namespace

size_t memory_bytes(const task_spec& x) {
  return sizeof(x) + x.further.size_bytes() +
         heap_bytes_of_all(x.name, x.description, x.task_type, x.subsystem, x.tags, x.assigned_to, x.context,
                           x.required_gates, x.depends_on, x.resources.exclusive, x.unique_key, x.concurrency.key,
                           x.snapshot.keys, x.snapshot.files, x.origin.id, x.fairness_key, x.rate.key, x.cache.key,
                           x.placement.node, x.placement.labels);
}

} // namespace overwatch
