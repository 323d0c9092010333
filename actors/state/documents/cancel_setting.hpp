#pragma once

namespace overwatch {

/// Set from a pause that cancels running tasks until the resume. Edge nodes cancel the tasks that they started
/// themselves, which no scheduler knows.
inline constexpr const char* cancel_running_setting = "cancel_running";

} // namespace overwatch
