#pragma once

#include <string_view>

namespace overwatch {

/// The message with which an attempt is handed back before any handler has begun it. Like `suspension_message`, it
/// travels in the released outcome messages. The start of such an attempt does not count under its task's rates.
inline constexpr std::string_view unstarted_message = "no handler had begun the attempt";

} // namespace overwatch
