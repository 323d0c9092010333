#pragma once

#include <cstdint>
#include <string_view>

namespace overwatch {

/// `stalled.<partition>.<class>.<task type>` is set while runnable tasks of that constraint class have no worker. Its
/// value is the start of that time, in milliseconds since 1970. Only the partition's next leader reads it.
inline constexpr std::string_view stall_setting_prefix = "stalled.";

} // namespace overwatch
