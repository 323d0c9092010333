#include "runtime/monitoring/health_monitor/collector.hpp"

#include "messages/error_code.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace overwatch::health_monitor {

namespace {

constexpr milliseconds look_limit{5'000};
constexpr std::string_view whole_machine = "system"; // the id of what there is once

/// How the file calls what a probe measures, and what is bad there.
struct known_metric {
  monitor_kind kind;
  std::string_view measured;
  std::string_view resource_type;
  std::string_view name;
  std::string_view unit;
  double warning;
  double critical;
};

constexpr std::array<known_metric, 8> known_metrics{{
  {monitor_kind::system, "memory_percent", "memory", "memory_usage_percent", "%", 80, 95},
  {monitor_kind::system, "cpu_percent", "cpu", "cpu_usage_percent", "%", 80, 95},
  {monitor_kind::filesystem, "used_percent", "filesystem", "disk_usage_percent", "%", 85, 95},
  {monitor_kind::agent, "workspace_size_mb", "workspace", "workspace_size_mb", "MB", 1000, 5000},
  {monitor_kind::agent, "agent_active", "agent", "agent_active", "bool", 0.5, 0.1},
  {monitor_kind::workspace, "workspace_exists", "workspace", "workspace_exists", "bool", 0.5, 0.1},
  {monitor_kind::workspace, "git_repository_valid", "workspace", "git_repository_valid", "bool", 0.5, 0.1},
  {monitor_kind::workspace, "workspace_size_mb", "workspace", "workspace_size_mb", "MB", 1000, 5000},
}};

const known_metric* find_metric(monitor_kind kind, std::string_view measured) {
  const auto* found = std::find_if(known_metrics.begin(), known_metrics.end(),
                                   [&](const known_metric& x) { return x.kind == kind && x.measured == measured; });
  return found == known_metrics.end() ? nullptr : found;
}

bool is_whole_machine(monitor_kind kind) { return kind == monitor_kind::system || kind == monitor_kind::filesystem; }

} // namespace

collector::collector(const probe_registry& probes, std::function<void(const std::string&)> complain)
  : probes_{probes}, complain_{std::move(complain)} {}

std::vector<sample> collector::collect(const monitored& who) {
  std::set<key> wanted{{monitor_kind::system, ""}, {monitor_kind::filesystem, "/"}};
  for (const auto& id : who.agents)
    wanted.emplace(monitor_kind::agent, id);
  for (const auto& id : who.workspaces)
    wanted.emplace(monitor_kind::workspace, id);
  for (auto i = known_.begin(); i != known_.end();)
    i = wanted.count(i->first) > 0 ? std::next(i) : known_.erase(i);
  std::vector<sample> result;
  for (const auto& what : wanted)
    look(what, result);
  return result;
}

void collector::look(const key& what, std::vector<sample>& out) {
  const auto& [kind, target] = what;
  const auto name = std::string{name_of(kind)} + (target.empty() ? "" : " " + target);
  auto& known = known_[what];
  if (known == nullptr) {
    const auto maker = probes_.find(kind);
    if (maker == probes_.end()) {
      complain_(name + " cannot be looked at by this program");
      return;
    }
    monitor_definition definition;
    definition.kind = kind;
    definition.target = target;
    auto made = maker->second.make(definition, {});
    if (!made) {
      complain_(name + ": " + describe(made.error()).message);
      return;
    }
    known = std::move(*made);
  }
  for (const auto& finding : known->look(look_limit)) {
    if (finding.unreachable)
      complain_(name + ": " + finding.problem);
    for (const auto& value : finding.values) {
      const auto* metric = find_metric(kind, value.metric);
      if (metric == nullptr)
        continue;
      if (value.number)
        out.push_back({std::string{metric->resource_type},
                       is_whole_machine(kind) ? std::string{whole_machine} : finding.resource_id,
                       std::string{metric->name}, *value.number, metric->warning, metric->critical,
                       std::string{metric->unit}});
      else
        complain_(name + ": " + value.metric + " has no value: " + value.note);
    }
  }
}

} // namespace overwatch::health_monitor
