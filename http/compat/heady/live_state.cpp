#include "http/compat/heady/live_state.hpp"

#include "http/json/json_text.hpp"

namespace overwatch::http::heady {

live_state state_of(const live_feed& feed, const std::map<std::string, service_status>& services,
                    const std::optional<machine_sample>& machine, const std::optional<stats_reply>& stats) {
  live_state out;
  auto& tasks = out[live_topic::tasks];
  tasks.push_back({"initial:tasks", feed.tasks()});
  if (stats)
    tasks.push_back({"initial:stats", statistics_of(*stats)});
  auto& monitoring = out[live_topic::monitoring];
  if (machine) {
    monitoring.push_back({"initial:metrics", {}});
    append_metrics(monitoring.back().content, *machine);
  }
  monitoring.push_back({"initial:services", {}});
  auto& list = monitoring.back().content;
  append_array(list, services, [&](const auto& x) { append_service(list, x.second); });
  out[live_topic::alerts].push_back({"initial:alerts", feed.alerts()});
  return out;
}

} // namespace overwatch::http::heady
