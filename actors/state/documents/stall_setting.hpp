#pragma once

#include <cstdint>
#include "actors/state/values/number_setting.hpp"

namespace overwatch {

/// `stalled.<partition>.<class>.<task type>` is set while runnable tasks of that constraint class have no worker. Its
/// value is the start of that time. Only the partition's next leader reads it.
inline constexpr number_setting<timestamp, milliseconds> stalled_since{"stalled."};

} // namespace overwatch
