#pragma once

#include "http/api/service.hpp"

namespace overwatch::http {

/// Responds with the task once it has ended or is held, or as it is after `limit`.
response wait_for_task(service& s, const task_id& id, milliseconds limit);

/// The longest wait that a client may ask for.
inline constexpr std::chrono::seconds max_task_wait{60};

/// The parameter `wait`, from 0 to `max_task_wait`. Returns 0 if it is missing or invalid, and reports the latter.
milliseconds read_task_wait(const query& parameters, error_list& errors);

} // namespace overwatch::http
