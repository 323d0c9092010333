#include "actors/scheduling/scheduler.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/documents/rename_setting.hpp"

#include <caf/event_based_actor.hpp>

#include <utility>

/// The part of the scheduler that notices a new name of the only server.
namespace overwatch {

void scheduler_state::follow_server_name() {
  if (options_.partition != control_partition || options_.node.empty() || std::exchange(lead_->knows_server_name, true))
    return;
  const auto record = [this](const group_status& group) {
    const std::string key{only_server_setting};
    const auto stored = settings_.find(key);
    const auto former = stored != settings_.end() ? stored->second : std::string{};
    const auto only = group.members.size() == 1 ? options_.node : std::string{};
    if (former == only)
      return;
    propose_request changes;
    if (!former.empty() && !only.empty()) {
      for (const auto& [setting, value] : settings_)
        if (server_rename x; setting_suffix(setting, renamed_prefix) && decode(value, x) && x.name == former)
          changes.commands.emplace_back(setting_command{setting, encode(server_rename{only, x.at})});
      changes.commands.emplace_back(
        setting_command{renamed_setting(former), encode(server_rename{only, options_.clock()})});
    }
    changes.commands.emplace_back(setting_command{key, only});
    lead_->entries.add(std::move(changes), [](const caf::expected<propose_reply>&) {}); // else the next leader does it
  };
  self_->request(lead_->replica, page_timeout, group_request{})
    .then(
      [this, record, number = lead_->number](const group_status& group) {
        if (lead_ && lead_->number == number)
          record(group);
      },
      [](const caf::error&) {}); // the replica has stopped
}

} // namespace overwatch
