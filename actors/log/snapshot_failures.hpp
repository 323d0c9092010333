#pragma once

#include "actors/seams/replicated_log.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// Why members of a partition cannot receive a Raft snapshot, as one replica knows it. A member sends a notice after
/// each failure and when it has caught up. The notice travels like a Raft message. Not thread-safe.
class snapshot_failures {
public:
  static constexpr log_time first_pause{1'000};
  static constexpr log_time longest_pause{60'000};

  /// This replica could not receive the state at index `applied`. The pause doubles with each failure in a row.
  void fail(member_id self, const std::string& reason, uint64_t applied, log_time now);
  bool may_receive(log_time now) const { return !own_ || now >= own_->not_before; }

  /// Returns true if having applied this index ends the replica's own failure.
  bool catch_up(member_id self, uint64_t applied);

  /// Describes the replica's own failure, or its end, to the other members.
  std::string notice(member_id self) const;

  /// Returns false if `bytes` is not a notice.
  bool receive(std::string_view bytes);

  /// For a member that is unreachable, whose next notice could be missed. Returns false if nothing was known.
  bool forget(member_id id) { return reasons_.erase(id) > 0; }

  /// Includes this replica's own.
  const std::map<member_id, std::string>& reasons() const { return reasons_; }

private:
  struct own_failure {
    uint64_t needed = 0; // index
    log_time pause{0};
    log_time not_before{0};
  };

  std::optional<own_failure> own_;
  std::map<member_id, std::string> reasons_;
};

} // namespace overwatch
