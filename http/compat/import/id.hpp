#pragma once

#include "messages/task_id.hpp"

#include <optional>
#include <string_view>

namespace overwatch::http {

/// The id here of a task that another system calls `id`. A UUID stays as it is; of any other text always the same one
/// is made, so that a task which is imported twice is there once, and is found by the id that its clients know.
task_id imported_id(std::string_view id);

/// When a task was created whose id ends in that time, like `task_12_1760000000000`.
std::optional<timestamp> created_in(std::string_view id);

} // namespace overwatch::http
