#pragma once

#include "actors/seams/probe.hpp"
#include "runtime/monitoring/health_monitor/health_file.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::health_monitor {

/// Looks at this machine, at agents and at workspaces by the probes of the monitors. One thread.
class collector {
public:
  /// `complain` is told what could not be looked at.
  collector(const probe_registry& probes, std::function<void(const std::string&)> complain);

  std::vector<sample> collect(const monitored& who);

private:
  using key = std::pair<monitor_kind, std::string>; // and the target

  void look(const key& what, std::vector<sample>& out);

  const probe_registry& probes_;
  std::function<void(const std::string&)> complain_;
  std::map<key, std::unique_ptr<probe>> known_; // they remember what was before
};

} // namespace overwatch::health_monitor
