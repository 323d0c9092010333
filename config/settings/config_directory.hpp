#pragma once

#include <map>
#include <string>
#include <vector>

/// The directory of additional configuration files (`node.config-dir`).
namespace overwatch {

/// `conf.d` next to `config_file`. Without a file, `overwatch/conf.d` in XDG_CONFIG_HOME or `.config` in HOME; empty if
/// `environment` has neither. The result is absolute.
std::string default_config_directory(const std::string& config_file,
                                     const std::map<std::string, std::string>& environment);

struct config_listing {
  std::vector<std::string> files; ///< paths, sorted by name
  std::string error;              ///< empty, or the rest of a sentence that starts with the directory's name
};

/// The `*.conf` files of `directory`, except hidden ones and `config_file` itself. A missing directory has none. These
/// files define commands, so it is an error if everyone may write to the directory, or if it belongs to someone other
/// than root, this user or the owner of `config_file`. Blocks on I/O.
config_listing list_config_directory(const std::string& directory, const std::string& config_file);

} // namespace overwatch
