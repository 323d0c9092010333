#include "actors/edge/stop_controls.hpp"

#include "actors/state/documents/live_settings.hpp"
#include "actors/state/documents/cancel_setting.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/paused_types.hpp"
#include "actors/state/values/tenant_setting.hpp"

#include <cstdlib>
#include <utility>

namespace overwatch {

bool stop_controls::set(const std::string& key, const std::string& value) {
  if (key != dispatch_setting && key != cancel_running_setting && !paused_type(key) && !drained_node(key) &&
      !removed_edge(key) && !tenant_of_setting(key))
    return false;
  if (value.empty())
    return settings_.erase(key) > 0;
  return std::exchange(settings_[key], value) != value;
}

bool stop_controls::set_all(const std::map<std::string, std::string>& settings) {
  const auto before = std::exchange(settings_, {});
  for (const auto& [key, value] : settings)
    set(key, value);
  return before != settings_;
}

void stop_controls::add_to(edge_charter& charter, const std::string& node) const {
  charter.held = settings_.contains(dispatch_setting);
  charter.cancels = charter.held && settings_.contains(cancel_running_setting);
  for (auto i = settings_.lower_bound(std::string{paused_types_setting}); i != settings_.end(); ++i) {
    auto task_type = paused_type(i->first);
    if (!task_type)
      break;
    charter.paused_types.push_back(std::move(*task_type));
  }
  for (auto i = settings_.lower_bound(std::string{paused_tenants_setting});
       i != settings_.end() && tenant_of_setting(i->first); ++i)
    charter.paused_tenants.push_back(i->first.substr(paused_tenants_setting.size()));
  const auto drain = settings_.find(drain_setting(node));
  if (drain == settings_.end())
    return;
  constexpr int decimal = 10;
  charter.held = true;
  if (const std::chrono::seconds limit{std::strtoll(drain->second.c_str(), nullptr, decimal)}; limit.count() > 0)
    charter.stop_at = timestamp{limit};
}

bool stop_controls::is_removed(const std::string& node) const { return settings_.contains(removed_edge_setting(node)); }

} // namespace overwatch
