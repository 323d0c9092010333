#pragma once

#include "actors/seams/replicated_log.hpp"

#include <map>
#include <optional>
#include <vector>

namespace overwatch {

/// Decides where a replica cuts its Raft log at a checkpoint. The entries since the previous checkpoint always stay.
/// Older ones stay for a member that lacks them, until they outweigh the state or the disk cannot spare them.
/// Not thread-safe.
class log_retention {
public:
  /// What the replica knows of another member.
  struct member {
    member_id id = 0;
    /// The newest entry that the member has, or that the snapshot on its way to it contains. If it is unknown, the
    /// last known one counts.
    std::optional<uint64_t> position;
    bool is_presumed_current = false; ///< a follower assumes this of a voter that is up
    uint64_t snapshot_bytes = 0;      ///< sent to it; a compressed state is larger on the wire than on the disk
  };

  struct checkpoint {
    uint64_t index = 0;
    uint64_t first_index = 1;    ///< of the entries in the log
    uint64_t appended_bytes = 0; ///< all that the log was given since the replica started
    uint64_t state_bytes = 0;
    uint64_t spare_bytes = 0; ///< of the disk
  };

  /// Returns the index of the first entry to keep. `others` are all members except this one.
  uint64_t cut(const checkpoint& x, const std::vector<member>& others);

  /// Whether the last cut kept older entries for a member.
  bool keeps_older_entries() const { return keeps_older_entries_; }

private:
  uint64_t bytes_between(uint64_t first, uint64_t last) const;

  std::map<uint64_t, uint64_t> appended_at_; // by the index of each checkpoint that is still in the log
  std::map<member_id, uint64_t> positions_;  // the last known ones
  bool keeps_older_entries_ = false;
};

} // namespace overwatch
