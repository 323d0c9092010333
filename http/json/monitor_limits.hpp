#pragma once

#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "messages/monitor.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch::http {

/// Limits as they are being read: what was said of them, and on which side they are.
struct limits_draft {
  metric_limits limits;
  bool sided = false; ///< somebody said on which side the bad values are, or it follows from the numbers
  bool named = false; ///< somebody said it
};

/// Metrics whose bad values nobody named.
struct threshold_sides {
  std::set<std::string> unknown;    ///< nothing tells on which side they are
  std::set<std::string> by_numbers; ///< it follows from the thresholds
};

/// Works out the side of limits that were read from the object `in` where two of the numbers tell it, and reports what
/// is wrong with them together.
void settle_limits(const input& in, limits_draft& x);

/// Changes `rules` by `{"latency_ms": {"warning": 500, ...}, ...}`. An object changes the fields that it names, of the
/// rule with the same `hours`; a list replaces all rules of its metric, null removes them. `sides` gets the metrics
/// of which nobody can tell which values are bad.
void read_thresholds(const input& in, std::vector<metric_rule>& rules, threshold_sides& sides);

/// The same, each metric with an object, or with a list when it has several rules.
void append_thresholds(std::string& out, const std::vector<metric_rule>& rules);

} // namespace overwatch::http
