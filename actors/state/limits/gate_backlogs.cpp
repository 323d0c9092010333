#include "actors/state/limits/gate_backlogs.hpp"

#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/shared_limit.hpp"

#include <algorithm>

namespace overwatch {

namespace {

// Lines with equal hashes only wait for each other.
std::vector<std::string> gate_lines_of(const std::string& gate, const task_spec& spec, priority importance) {
  const auto of_priority = stable_hash{}.add(static_cast<uint64_t>(importance));
  std::vector<stable_hash> lines;
  for (const auto& lock : locks_of(spec))
    lines.push_back(stable_hash{of_priority}.add(lock));
  if (lines.empty()) {
    auto& line = lines.emplace_back(of_priority);
    line.add(spec.task_type).add(spec.fairness_key).add(constraint_class_of(spec));
    for (const auto& limit : shared_limits_of(spec))
      line.add(limit.reason);
  }
  std::vector<std::string> names;
  for (const auto& line : lines)
    keys::append_u64(names.emplace_back(gate), line.value());
  return names;
}

} // namespace

void gate_backlogs::add(const std::string& gate, const task_spec& spec, priority importance) {
  for (const auto& name : gate_lines_of(gate, spec, importance))
    ++counts_.edit(name).tasks;
}

void gate_backlogs::remove(const std::string& gate, const task_spec& spec, priority importance) {
  for (const auto& name : gate_lines_of(gate, spec, importance))
    if (counts_.find(name) != nullptr && --counts_.edit(name).tasks == 0)
      counts_.erase(name);
}

bool gate_backlogs::has_line_of(const std::string& gate, const task_spec& spec) {
  return std::ranges::any_of(gate_lines_of(gate, spec, spec.importance),
                             [this](const std::string& name) { return counts_.find(name) != nullptr; });
}

} // namespace overwatch
