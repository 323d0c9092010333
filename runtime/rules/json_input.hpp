#pragma once

#include "runtime/rules/script_value.hpp"

#include <string_view>

namespace overwatch {

/// A JSON text as the input of a script. Null if the text is empty or no JSON.
script_value json_input(std::string_view text);

} // namespace overwatch
