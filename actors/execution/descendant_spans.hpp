#pragma once

#include "messages/workflow_ancestor.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Joins the attempts of a workflow member's descendants on this node into *spans*, so that they share the two scans
/// around them. A span lasts from its first attempt until none has run for `gap`, or until the member has finished.
///
/// Invariants: a member has at most one span, and each attempt in `members_` is counted in the span of its member.
class descendant_spans {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::seconds gap{1};

  void begin_attempt(const std::string& attempt, const ancestor_member& member) {
    auto& x = spans_.try_emplace(member.task, span{member}).first->second;
    x.running += members_.emplace(attempt, member.task).second ? 1 : 0;
  }

  /// Returns the member if the attempt was in a span. Call `take_idle` after `gap` then.
  std::optional<ancestor_member> end_attempt(const std::string& attempt, time_point now) {
    const auto found = members_.extract(attempt);
    if (!found)
      return std::nullopt;
    auto& x = spans_.at(found.mapped());
    --x.running;
    x.last_end = now;
    return x.member;
  }

  /// Ends the spans in which nothing has run for `gap`.
  std::vector<ancestor_member> take_idle(time_point now) {
    std::vector<ancestor_member> result;
    for (const auto& [id, x] : spans_)
      if (x.running == 0 && x.last_end + gap <= now)
        result.push_back(x.member);
    for (const auto& x : result)
      spans_.erase(x.task);
    return result;
  }

  /// Ends the span of a member that has finished, if it has one.
  std::optional<ancestor_member> take(const task_id& member) {
    const auto found = spans_.extract(member);
    if (!found)
      return std::nullopt;
    std::erase_if(members_, [&member](const auto& x) { return x.second == member; });
    return found.mapped().member;
  }

private:
  struct span {
    ancestor_member member;
    size_t running = 0;
    time_point last_end{};
  };

  std::map<task_id, span> spans_;          // by member
  std::map<std::string, task_id> members_; // by running attempt
};

} // namespace overwatch
