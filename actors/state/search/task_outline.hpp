#pragma once

#include "messages/requests.hpp"

#include <string>
#include <string_view>
#include <vector>

/// The few bytes by which a search finds a task among millions: its name, and a mark (a short hash) for each other text
/// that lists go by. An outline may promise too much, never too little: who finds one looks at the task itself.
namespace overwatch {

/// Never contains a zero byte.
std::string outline_of(const task_spec& spec);

/// What the outline of a wanted task has.
struct outline_pattern {
  std::string name;                            ///< a part of its name; empty: any
  std::vector<std::vector<std::string>> marks; ///< of each group one

  bool empty() const { return name.empty() && marks.empty(); }
  bool fits(std::string_view outline) const;

  /// What every outline that fits contains; may be empty.
  std::string_view certain_part() const;
};

outline_pattern pattern_of(const task_filter& filter);

} // namespace overwatch
