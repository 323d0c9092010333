#include "actors/scheduling/undo_holds.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

void undo_holds::set_held(const key& of, node_undos& x, bool is_held) const {
  x.back_since.reset();
  if (std::exchange(x.is_held, is_held) || is_held)
    links_.hold(of.first, of.second, is_held);
}

void undo_holds::expect(const task_id& workflow, const task_id& task, const std::string& node, bool was_away) {
  const auto& of = key_of_.try_emplace(task, node, workflow).first->second;
  auto& x = undos_[of];
  x.tasks.insert(task);
  if (was_away || !links_.is_there(node))
    set_held(of, x, true);
}

void undo_holds::undo_runs(const task_id& task, time_point now) {
  if (const auto found = key_of_.find(task); found != key_of_.end())
    undos_.at(found->second).last_progress = now;
}

void undo_holds::undo_ended(const task_id& task, time_point now) {
  undo_runs(task, now);
  const auto found = key_of_.extract(task);
  if (!found)
    return;
  auto& x = undos_.at(found.mapped());
  x.tasks.erase(task);
  if (!x.tasks.empty())
    return;
  set_held(found.mapped(), x, false);
  undos_.erase(found.mapped());
}

void undo_holds::node_left(const std::string& node) {
  for (auto i = undos_.lower_bound({node, {}}); i != undos_.end() && i->first.first == node; ++i)
    set_held(i->first, i->second, true);
}

void undo_holds::look(time_point now) {
  for (auto& [of, x] : undos_) {
    if (!x.is_held)
      continue;
    if (!links_.is_there(of.first)) {
      x.back_since.reset();
      continue;
    }
    const auto back_since = x.back_since.value_or(now);
    x.back_since = back_since;
    if (now - std::max(back_since, x.last_progress) < idle_limit && now - back_since < std::max(limit_, idle_limit))
      continue;
    for (const auto& task : x.tasks)
      links_.reserve_files(of.first, task);
    set_held(of, x, false);
  }
}

} // namespace overwatch
