#pragma once

/// Uptime is a series in the metric history. Its resource id is the monitor's name; each sample is 0 or 100 percent.
namespace overwatch {

inline constexpr const char* uptime_resource_type = "monitor";
inline constexpr const char* uptime_metric = "uptime";

} // namespace overwatch
