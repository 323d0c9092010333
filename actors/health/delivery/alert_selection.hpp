#pragma once

#include "actors/seams/notification.hpp"

#include <string>
#include <vector>

/// Which alerts a receiver selects by name or tag.
namespace overwatch {

/// The entries of the monitor's option `tags`, which are separated by commas or spaces.
std::vector<std::string> tags_of(const monitor_definition& x);

/// True for a receiver without `monitors`, `schedules` and `tags`.
bool selects_all(const receiver_rule& to);

/// `tags`: of the alert's monitor or schedule. A pushed resource without a monitor is matched by its id.
bool selects(const receiver_rule& to, const alert_record& x, const std::vector<std::string>& tags);

} // namespace overwatch
