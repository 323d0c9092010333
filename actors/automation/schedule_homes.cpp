#include "actors/automation/schedule_homes.hpp"

#include "actors/automation/schedule_targets.hpp"
#include "actors/state/documents/rename_setting.hpp"
#include "config/text/json_member.hpp"
#include "messages/machine_tasks.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace overwatch {

namespace {

bool needs_schedule_home(const schedule_definition& x) {
  const auto& spec = x.task.spec;
  if (!spec || !spec->placement.node.empty() || !spec->placement.labels.empty() || runs_on_each_node(x))
    return false;
  boost::json::value payload;
  const auto is_readable = x.task.payload && !parse_json(*x.task.payload, {}, payload);
  return works_with_local_files(spec->task_type, is_readable ? member_text(&payload, "source") : "");
}

void set_schedule_home(schedule_definition& x, const std::optional<schedule_home>& home) {
  auto spec = std::make_shared<task_spec>(*x.task.spec);
  if (home)
    spec->further.set(home_of_schedule, *home);
  else
    spec->further.erase(home_of_schedule.number);
  x.task.spec = std::move(spec);
}

} // namespace

std::optional<schedule_home> home_of(const schedule_definition& x) {
  return x.task.spec ? x.task.spec->further.get(home_of_schedule) : std::nullopt;
}

schedule_definition with_allowed_home(schedule_definition x, const schedule_record* stored, timestamp now) {
  if (!x.task.spec)
    return x;
  auto home = home_of(x);
  const auto kept = stored != nullptr ? home_of(stored->definition) : std::nullopt;
  if (!needs_schedule_home(x) || (stored != nullptr && !kept && needs_schedule_home(stored->definition)))
    home.reset();
  else if (home)
    home->since = now;
  else
    home = kept;
  set_schedule_home(x, home);
  return x;
}

void schedule_homes::set_setting(const std::string& key, const std::string& value) {
  if (value.empty())
    renames_.erase(key);
  else if (is_rename_setting(key))
    renames_[key] = value;
}

void schedule_homes::place(schedule_change& change, const schedule_record* stored,
                           const std::vector<std::string>& servers) const {
  auto& definition = change.record->definition;
  auto home = stored != nullptr ? home_of(stored->definition) : std::nullopt;
  if (!home || !member_at(*home, servers))
    home = home_of(definition);
  const auto member = member_at(*home, servers);
  home->server = member.value_or(home->server);
  set_schedule_home(definition, home);
  if (!member) {
    for (const auto& task : std::vector{change.tasks})
      refuse_task(change, task.spec->id,
                  "its home " + home->server +
                    " is not a member of the cluster: save the schedule again through the server that has the files, "
                    "or name a node");
  } else if (servers.size() > 1) { // the only server may get another name before the task starts
    for (auto& task : change.tasks) {
      auto spec = std::make_shared<task_spec>(*task.spec);
      spec->placement.node = *member;
      task.spec = std::move(spec);
    }
  }
}

std::optional<setting_command> schedule_homes::rename_tracking(const std::vector<std::string>& servers) const {
  const std::string key{only_server_setting};
  const auto is_alone = servers.size() == 1;
  if (renames_.contains(key) == is_alone)
    return std::nullopt;
  return setting_command{key, is_alone ? servers.front() : std::string{}};
}

std::optional<std::string> schedule_homes::member_at(const schedule_home& home,
                                                     const std::vector<std::string>& servers) const {
  if (std::ranges::contains(servers, home.server))
    return home.server;
  auto name = current_node_name(renames_, home.server, home.since);
  if (std::ranges::contains(servers, name))
    return name;
  const auto only = renames_.find(std::string{only_server_setting});
  if (servers.size() == 1 && only != renames_.end() && only->second == name) // the scheduler is about to record it
    return servers.front();
  return std::nullopt;
}

} // namespace overwatch
