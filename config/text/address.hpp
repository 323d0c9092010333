#pragma once

#include <string>
#include <string_view>

namespace overwatch {

/// True if `text` contains a word such as `password`, `token` or `key`, in any case.
bool names_a_secret(std::string_view text);

/// An address (`https://user:password@host/path?token=...`) as it may be shown: without who asks, and with `***` for
/// values whose names say that they are secret. What is no address stays as it is.
std::string without_secrets(std::string_view address);

/// Likewise, with `***` for who asks: it differs from every address that has no secrets.
std::string with_hidden_secrets(std::string_view address);

/// Takes the password out of an address, also one that stands behind `password=`. Empty when there is none.
std::string take_password(std::string& address);

/// The URL without its path, query and fragment. A text without a scheme is returned whole.
std::string url_origin(const std::string& url);

} // namespace overwatch
