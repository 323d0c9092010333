#pragma once

#include "actors/state/document_name.hpp"
#include "messages/monitor.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// What is wrong with windows of time; `field` is where they are.
failure check_hours(const std::string& field, const std::vector<time_window>& hours);

/// What is wrong with the limits of a metric, likewise.
failure check_limits(const std::string& field, const metric_limits& x);

inline constexpr size_t max_health_name_bytes = 256; ///< of monitors and silences
inline constexpr size_t max_target_bytes = 4'096;    ///< a path, an address or a pattern

} // namespace overwatch
