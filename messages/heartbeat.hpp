#pragma once

#include <string_view>

/// Ping URLs of heartbeat monitors, in terms of `monitor_record` and `pushed_metric`.
namespace overwatch {

/// The monitor option with the secret of the ping URL. The health manager sets it; a request cannot change it.
inline constexpr const char* ping_token_option = "ping-token";

/// Values of `pushed_metric::metric` with a meaning for heartbeats.
inline constexpr std::string_view ping_start = "ping:start"; ///< the run started; does not count as a heartbeat
inline constexpr std::string_view ping_fail = "ping:fail";   ///< the run failed
inline constexpr std::string_view ping_exit = "ping:exit";   ///< the run ended; the value is its exit code

} // namespace overwatch
