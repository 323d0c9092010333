#pragma once

#include "actors/seams/series_command.hpp"
#include "actors/seams/series_part.hpp"

#include <cstdint>
#include <vector>

/// Node-to-node messages for metric history.
namespace overwatch {

/// Asks a node for everything it has of a metric: its own points and its replicas of other nodes' points.
/// A plain `series_request` to a gateway returns only the node's own points.
struct series_parts_request {
  series_request query;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_parts_request& x) {
  return f(x.query);
}

struct series_parts_reply {
  std::vector<series_part> parts;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_parts_reply& x) {
  return f(x.parts);
}

/// Asks the leader of the control partition to commit metric history. Idempotent.
struct store_series_request {
  series_command changes;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, store_series_request& x) {
  return f(x.changes);
}

/// The changes are committed.
struct store_series_reply {};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, store_series_reply&) {
  return f();
}

} // namespace overwatch
