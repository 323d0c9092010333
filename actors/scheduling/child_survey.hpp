#pragma once

#include "messages/steps.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// Sums up the children of a suspended task for `why`, from the pages of its steps. The children of one map form a
/// group, and any other child is a group of its own.
class child_survey {
public:
  /// Returns the unfinished children of the page.
  std::vector<task_id> add(const step_page& page);

  /// `held` is a part of what `add` has returned.
  void add_held(const std::vector<task_id>& held);

  /// Adds its sentences and data to the explanation.
  void explain(why_reply& reply) const;

private:
  struct group {
    size_t total = 0;
    size_t ended = 0;
    task_id first_open;
  };

  std::map<std::string, group> groups_; // by name
  std::vector<std::string> open_;       // the groups with an unfinished child, in the order of the steps
  size_t held_ = 0;
  task_id first_held_;
};

} // namespace overwatch
