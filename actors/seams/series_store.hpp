#pragma once

#include "actors/seams/series_command.hpp"
#include "actors/seams/series_part.hpp"
#include "messages/monitor.hpp"

#include <caf/expected.hpp>

#include <string>
#include <vector>

namespace overwatch {

struct series_sample {
  std::string resource_type;
  std::string resource_id;
  std::string metric;
  std::string unit;
  timestamp time;
  double value = 0;
};

/// What this node may propose to the control partition.
enum class series_role : uint8_t {
  offline,  ///< nothing: there is no leader, or the cluster format is too old
  follower, ///< its own points
  leader,   ///< also the pruning of all replicated points
};

/// The result of `series_store::maintain`.
struct series_step {
  series_command changes; ///< to propose; may be empty
  bool more = false;      ///< false: the pass over all metrics is complete
};

/// The metric history on this node. Calls block on the disk and come from one thread at a time.
class series_store {
public:
  virtual ~series_store() = default;

  /// Accepted samples survive kill -9. They are not synced: a power failure may lose the newest.
  /// Errors: `invalid` (a value or time is out of range; the other samples are kept), `no_space`.
  virtual caf::error add(const std::vector<series_sample>& samples) = 0;

  /// The points that this node recorded.
  virtual caf::expected<series_reply> read(const series_request& x) = 0;

  /// The same, followed by this node's replica of every other source that has the metric.
  virtual std::vector<series_part> read_parts(const series_request& x) = 0;

  /// Deletes expired local points; call it about once a minute. It acts on `now` only after the clock has run for an
  /// hour without a jump, so a briefly wrong clock deletes nothing.
  virtual caf::error prune(timestamp now) = 0;

  /// Does a bounded part of a pass over all metrics: aggregates samples and collects what needs replication.
  /// Changes that are not acknowledged are returned again in the next pass.
  virtual series_step maintain(timestamp now, series_role role) = 0;

  /// Records that changes from `maintain` are committed.
  virtual void acknowledge(const series_command& changes) = 0;
};

} // namespace overwatch
