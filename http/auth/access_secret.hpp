#pragma once

#include <string>
#include <string_view>

namespace overwatch::http {

/// The secret of a new access key: `ow_` and 43 letters, digits, `-` or `_`, from 32 random bytes.
std::string new_access_secret();

/// Whether it looks like one that was made here.
bool is_access_secret(std::string_view x);

} // namespace overwatch::http
