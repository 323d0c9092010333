#pragma once

#include "http/api/service.hpp"
#include "http/json/json_text.hpp"
#include "messages/failure_groups.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::http {

/// The attached workers on which the listed tasks of failure groups have failed, so that one bad machine or release
/// stands out.
class failure_workers {
public:
  /// Reads the tasks' states. Tasks whose partition has no leader are left out.
  failure_workers(service& s, const std::vector<failure_group>& groups);

  /// Appends the array of the group's workers, the most frequent first.
  void append(std::string& out, const failure_group& group) const;

private:
  std::map<task_id, std::string> by_task_;
};

} // namespace overwatch::http
