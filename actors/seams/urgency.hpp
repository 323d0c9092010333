#pragma once

#include "messages/alert.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace overwatch {

/// How urgently an alert needs a person, in ascending order. Routing and every notification format go by it.
enum class urgency : uint8_t { resolved, warning, critical };
inline constexpr std::array<std::string_view, 3> urgency_names{"resolved", "warning", "critical"};
inline std::string_view name_of(urgency x) { return urgency_names.at(static_cast<size_t>(x)); }

/// A resource that is down, or has no data, is as urgent as a critical value.
inline urgency urgency_of(health_status severity) {
  if (severity == health_status::healthy)
    return urgency::resolved;
  return severity == health_status::degraded ? urgency::warning : urgency::critical;
}

inline urgency urgency_of(const alert_record& x) {
  return x.state == alert_state::resolved ? urgency::resolved : urgency_of(x.severity);
}

} // namespace overwatch
