#include "actors/scheduling/child_survey.hpp"

#include "actors/state/tasks/child_marks.hpp"

#include <ranges>

namespace overwatch {

namespace {

constexpr size_t named_child_groups = 3;

// The libraries name the children of a map `NAME[0]`, `NAME[1]`, and C++ and scripts `NAME`, `NAME#2`.
std::string map_of_child(const std::string& name) {
  if (child_marks::is_of_map(name))
    return name.substr(0, name.rfind('['));
  const auto end = name.find_last_not_of("0123456789");
  return end != std::string::npos && end + 1 < name.size() && name[end] == '#' ? name.substr(0, end) : name;
}

} // namespace

std::vector<task_id> child_survey::add(const step_page& page) {
  std::vector<task_id> unfinished;
  for (const auto& step : page.steps) {
    if (step.kind != step_kind::child)
      continue;
    const auto name = map_of_child(step.name);
    auto& own = groups_[name];
    ++own.total;
    if (step.status != step_status::waiting) {
      ++own.ended;
      continue;
    }
    unfinished.push_back(step.child);
    if (own.first_open.is_nil()) {
      own.first_open = step.child;
      open_.push_back(name);
    }
  }
  return unfinished;
}

void child_survey::add_held(const std::vector<task_id>& held) {
  if (held_ == 0 && !held.empty())
    first_held_ = held.front();
  held_ += held.size();
}

void child_survey::explain(why_reply& reply) const {
  for (const auto& name : open_ | std::views::take(named_child_groups)) {
    const auto& own = groups_.at(name);
    if (own.total == 1)
      reply.sentence += " Child \"" + name + "\" is task " + to_string(own.first_open) + '.';
    else
      reply.sentence += " Map \"" + name + "\": " + std::to_string(own.ended) + " of " + std::to_string(own.total) +
                        " children have ended.";
  }
  if (open_.size() > named_child_groups)
    reply.sentence += ' ' + std::to_string(open_.size() - named_child_groups) + " more have not ended.";
  if (held_ == 0)
    return;
  reply.data["held_child"] = to_string(first_held_);
  reply.data["held_children"] = std::to_string(held_);
  reply.sentence += " Its child " + to_string(first_held_) + " is held" +
                    (held_ > 1 ? ", the first of " + std::to_string(held_) : "") + ": retry that task, or cancel it.";
}

} // namespace overwatch
