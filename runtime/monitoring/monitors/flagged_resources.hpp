#pragma once

#include "actors/seams/probe.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::monitors {

/// The resources of the monitor `task_queue` that exist only while something is wrong with them. Each has one metric,
/// which is 1 or 0. A resource that has recovered stays for ten minutes with its good value, which resolves its alert.
class flagged_resources {
public:
  /// The notes of the resources that are bad now, by their ids.
  using notes = std::map<std::string, std::string>;

  /// `subject` completes "cannot read".
  flagged_resources(std::string metric, std::string subject)
    : metric_{std::move(metric)}, subject_{std::move(subject)} {}

  /// After an error, the resources of the previous check have no data.
  std::vector<probe_finding> find(const caf::expected<notes>& bad, timestamp now);

private:
  std::string metric_;
  std::string subject_;
  std::map<std::string, timestamp> last_bad_; // by resource
};

} // namespace overwatch::monitors
