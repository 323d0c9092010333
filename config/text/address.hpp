#pragma once

#include <optional>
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

/// True if the address has `***` in a place where `with_hidden_secrets` puts it.
bool has_hidden_secrets(std::string_view address);

/// True if both addresses have the same scheme, host and port.
bool has_same_server(std::string_view x, std::string_view y);

/// Replaces each such `***` by the secret that `stored` has in that place; nothing if it lacks one.
std::optional<std::string> with_stored_secrets(std::string_view address, std::string_view stored);

/// `user:password` as the address has it, not decoded. Empty if there is none.
std::string_view login_of(std::string_view address);

/// Takes the password out of an address, also one that stands behind `password=`. Empty when there is none.
std::string take_password(std::string& address);

/// The URL without its path, query and fragment. A text without a scheme is returned whole.
std::string url_origin(const std::string& url);

} // namespace overwatch
