#include "actors/scheduling/undo_holds.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

void undo_holds::set_held(const std::string& node, node_restores& x, bool is_held) const {
  x.back_since.reset();
  if (std::exchange(x.is_held, is_held) != is_held)
    links_.count_holds(node, is_held ? 1 : -1);
}

void undo_holds::expect(const task_id& workflow, const task_id& task, const std::string& node) {
  auto& own = workflows_[workflow];
  own.node_of[task] = node;
  auto& restores = own.by_node[node];
  restores.tasks.insert(task);
  if (!links_.is_there(node))
    set_held(node, restores, true);
}

void undo_holds::undo_ended(const task_id& workflow, const task_id& task, time_point now) {
  const auto found = workflows_.find(workflow);
  if (found == workflows_.end())
    return;
  auto& own = found->second;
  own.last_progress = now;
  const auto node = own.node_of.extract(task);
  if (!node)
    return;
  auto& restores = own.by_node.at(node.mapped());
  restores.tasks.erase(task);
  if (!restores.tasks.empty())
    return;
  set_held(node.mapped(), restores, false);
  own.by_node.erase(node.mapped());
  if (own.by_node.empty())
    workflows_.erase(found);
}

void undo_holds::node_left(const std::string& node) {
  for (auto& [id, own] : workflows_)
    if (const auto found = own.by_node.find(node); found != own.by_node.end())
      set_held(node, found->second, true);
}

void undo_holds::look(time_point now, const std::function<bool(const task_id& workflow)>& is_undoing) {
  for (auto& [id, own] : workflows_) {
    if (is_undoing(id))
      own.last_progress = now;
    for (auto& [node, restores] : own.by_node) {
      if (!restores.is_held || !links_.is_there(node))
        continue;
      const auto back_since = restores.back_since.value_or(now);
      restores.back_since = back_since;
      if (now - std::max(back_since, own.last_progress) >= idle_limit ||
          now - back_since >= std::max(limit_, idle_limit))
        set_held(node, restores, false);
    }
  }
}

} // namespace overwatch
