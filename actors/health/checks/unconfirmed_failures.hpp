#pragma once

#include "actors/health/checks/checked_resource.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace overwatch {

/// The resources of one monitor whose bad or missed checks are being counted, by id.
using counting_resources = std::map<std::string, std::shared_ptr<const checked_resource>>;

/// Keeps the failures that have not lasted long enough for an alert while the watcher is replaced, as it is by a
/// reload, and across a restart through `save` and `restore`. The health manager knows only confirmed failures.
/// Thread-safe, because the old and the new watcher may overlap.
class unconfirmed_failures {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Replaces what is kept for the monitor.
  void put(const monitor_record& monitor, counting_resources resources, time_point now);

  /// Empty if the monitor was changed, or has not been checked on this node since about its last interval.
  counting_resources find(const monitor_record& monitor, time_point now) const;

  /// Frees what `find` no longer returns.
  void prune(time_point now);

  /// Grows whenever a count or its start changes.
  uint64_t revision() const;

  /// Everything, encoded; empty if nothing is kept.
  std::string save(const look_time& at) const;

  /// Takes the result of `save` from an earlier process, whose steady clock may have been another. The time in between
  /// counts as part of a failure, so what is older than `longest_node_restart` is dropped. False: it is damaged.
  bool restore(std::string_view saved, const look_time& at);

  static constexpr std::chrono::minutes longest_node_restart{20};

private:
  struct entry {
    std::string definition; // encoded
    counting_resources resources;
    time_point expires_at;
  };

  mutable std::mutex mutex_;
  std::map<std::string, entry> monitors_;
  uint64_t revision_ = 0;
};

} // namespace overwatch
