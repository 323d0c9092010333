#pragma once

#include "messages/further_fields.hpp"

namespace overwatch {

/// The attempts that counted against `max_attempts` before this one. Only the scheduler sets it, in the copy of the
/// task that it gives to an attempt after the first.
inline constexpr further_field<uint32_t> earlier_failures{140};

} // namespace overwatch
