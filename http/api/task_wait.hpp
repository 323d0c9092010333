#pragma once

#include "http/api/service.hpp"

namespace overwatch::http {

/// Responds with the task once it has ended or is held, or as it is after `limit`.
response wait_for_task(service& s, const task_id& id, milliseconds limit);

/// The longest wait that a client may ask for.
inline constexpr std::chrono::seconds max_task_wait{60};

} // namespace overwatch::http
