#pragma once

#include "messages/requests.hpp"

namespace overwatch {

/// True when a task meets every condition of the filter except `search`. Text in names is compared without regard to
/// the case of ASCII letters.
bool matches(const task_filter& filter, const task_spec& spec, task_status status);

/// The condition `task_filter::search`, which must not be empty.
bool is_found_by(const std::string& search, const task_spec& spec, std::string_view payload);

} // namespace overwatch
