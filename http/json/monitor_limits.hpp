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

/// On which side the bad values of a metric are, in the words of the API: the position is that of `comparison`.
inline constexpr std::array<std::string_view, 2> bad_side_names{"high", "low"};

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

/// `warning`, `critical`, `clear`; null: none.
void read_limit(const input& in, std::optional<double>& out);
/// `for`
void read_lasting(const input& in, limits_draft& out);
/// `bad_when`
void read_bad_side(const input& in, limits_draft& out);

/// What is wrong with the limits together. Works out their side where two of the numbers tell it. `at` is the place of
/// their object.
void settle_limits(limits_draft& x, const place& at, error_list& errors);

/// Changes `rules` by `{"latency_ms": {"warning": 500, ...}, ...}`. An object changes the fields that it names, of the
/// rule with the same `hours`; a list replaces all rules of its metric, null removes them. `sides` gets the metrics
/// of which nobody can tell which values are bad.
void read_thresholds(const input& in, std::vector<metric_rule>& rules, threshold_sides& sides);

/// The same, each metric with an object, or with a list when it has several rules.
void append_thresholds(std::string& out, const std::vector<metric_rule>& rules);

/// The fields of limits, as members of an object.
void add_limits(object_writer& json, const metric_limits& x);

} // namespace overwatch::http
