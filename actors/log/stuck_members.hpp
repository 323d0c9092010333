#pragma once

#include "actors/seams/replicated_log.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// Why a member that is up does not catch up. The values are sent between nodes.
enum class stuck_cause : uint8_t { silent, no_acknowledgement, no_snapshot_progress, too_slow };

/// The predicate of a sentence about the member's node, with the remedy.
std::string explain_stuck(stuck_cause cause, uint32_t partition);

/// The members of a partition that are stuck. The leader finds them and repeats a notice, which travels like a Raft
/// message, so that every node can report them. Not thread-safe.
class stuck_members {
public:
  using causes = std::map<member_id, stuck_cause>;

  static constexpr log_time notice_interval{1'000};
  static constexpr log_time notice_lifetime{10'000}; ///< longer than an election, so that the next leader inherits it

  /// For the leader. Returns the notice to send to all other members, if one is due.
  std::optional<std::string> publish(causes found, log_time now);

  /// Returns false if `bytes` is not a notice.
  bool receive(std::string_view bytes, log_time now);

  /// Forgets a notice that has not been repeated.
  void expire(log_time now);

  const causes& all() const { return causes_; }

private:
  causes causes_;
  log_time renewed_at_{0};
};

} // namespace overwatch
