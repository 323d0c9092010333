#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Which values of an environment file are masked in a result. Other tasks compute with a result, so it hides less
/// than a log does: most values of an application's file are plain words such as `local`.
namespace overwatch {

/// Whether a variable with this name, such as `DB_PASSWORD` or `stripeKey`, is likely to hold a secret.
bool suggests_secret(std::string_view name);

/// The texts to mask in `result` for one variable: its value if the name suggests a secret or `result` has it as a
/// URL's password, the passwords of the URLs in the value, as written and decoded, its `name=value` parts with such a
/// name, and a token at the end of an HTTP URL's path.
std::vector<std::string> secrets_in_result(std::string_view name, const std::string& value, std::string_view result);

} // namespace overwatch
