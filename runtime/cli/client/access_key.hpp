#pragma once

#include <string>

/// The access key that the command line sends. It comes from a file or a variable: a command line is there for all to
/// read.
namespace overwatch::cli {

/// The secret in `file` (`--key-file`), or else OVERWATCH_KEY, or else what `own_key_file` has; empty: there is none.
/// No message shows it.
std::string find_access_key(const std::string& file);

/// `overwatch/key` in XDG_CONFIG_HOME or ~/.config; empty when there is no home.
std::string own_key_file();

/// Refuses when this user has a key already: it would be lost.
void check_no_own_key();

/// Writes `own_key_file`, which only its owner can read then.
void keep_own_key(const std::string& secret);

} // namespace overwatch::cli
