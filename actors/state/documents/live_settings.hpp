#pragma once

#include "actors/state/values/number_setting.hpp"

/// The settings with which an operator changes how the cluster runs tasks.
namespace overwatch {

inline constexpr number_setting<uint32_t> max_concurrent_setting{"max_concurrent_tasks"};
inline constexpr number_setting<uint32_t> slots_setting{"slots."}; ///< a task type follows
inline constexpr number_setting<std::chrono::seconds> retention_setting{"retention"};
inline constexpr number_setting<std::chrono::seconds> generation_setting{"generation_interval"};

/// It has the value `dispatch_stopped` while no task may start.
inline constexpr const char* dispatch_setting = "dispatch";
inline constexpr const char* dispatch_stopped = "stopped";

} // namespace overwatch
