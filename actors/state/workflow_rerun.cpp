#include "actors/state/workflow_rerun.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_map>

namespace overwatch {

bool needs_rerun(const workflow_member& x) {
  return is_terminal(x.status) && (x.status != task_status::completed || x.rollback != rollback_status::none);
}

std::vector<bool> tasks_to_rerun(const std::vector<workflow_member>& tasks, const task_id& only,
                                 const std::function<bool(const workflow_member&)>& runs_anyway) {
  std::unordered_map<std::string_view, size_t> places;
  std::vector<bool> rerun(tasks.size());
  for (size_t i = 0; i < tasks.size(); ++i) {
    places.emplace(tasks[i].name, i);
    rerun[i] = only.is_nil() ? needs_rerun(tasks[i]) : tasks[i].id == only;
  }
  auto is_rerun = [&](const std::string& name) -> bool { return rerun[places.at(name)]; };
  auto blocks = [&](const std::string& name) { return !is_rerun(name) && needs_rerun(tasks[places.at(name)]); };
  auto is_blocked = [&](const workflow_member& x) {
    return std::any_of(x.depends_on.begin(), x.depends_on.end(), blocks) && !runs_anyway(x);
  };
  for (auto i = tasks.size(); i-- > 0;)
    if (rerun[i] && is_blocked(tasks[i]))
      for (const auto& parent : tasks[i].depends_on)
        if (blocks(parent))
          rerun[places.at(parent)] = true;
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto& parents = tasks[i].depends_on;
    if (!rerun[i] && is_terminal(tasks[i].status) && std::any_of(parents.begin(), parents.end(), is_rerun))
      rerun[i] = !is_blocked(tasks[i]);
  }
  return rerun;
}

} // namespace overwatch
