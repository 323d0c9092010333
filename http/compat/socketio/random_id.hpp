#pragma once

#include <string>

namespace overwatch::http::socketio {

/// 24 letters, digits, `-` or `_` that nobody can guess.
std::string random_id();

} // namespace overwatch::http::socketio
