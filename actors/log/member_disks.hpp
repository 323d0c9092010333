#pragma once

#include "actors/seams/replicated_log.hpp"
#include "messages/requests.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// The disk states of a partition's members, as one replica knows them. A member whose disk is low or full repeats a
/// notice, which travels like a Raft message. Without a recent notice a disk counts as ok. Not thread-safe.
class member_disks {
public:
  static constexpr log_time notice_interval{1'000};
  static constexpr log_time notice_lifetime{4'000};

  disk_state own() const { return own_; }
  void set_own(disk_state x);

  /// The notice to send to all other members, if one is due.
  std::optional<std::string> notice_due(member_id self, log_time now);

  /// Returns false if `bytes` is not a notice.
  bool receive(std::string_view bytes, log_time now);

  /// Those of `self` and `others` whose disk state is worse than the best among them. Empty if all are equally low.
  std::set<member_id> unfit_to_lead(member_id self, const std::vector<member_id>& others, log_time now) const;

private:
  struct notice {
    disk_state state = disk_state::ok;
    log_time until{0};
  };

  disk_state own_ = disk_state::ok;
  log_time next_notice_{0};
  std::map<member_id, notice> notices_;
};

} // namespace overwatch
