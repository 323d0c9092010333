#pragma once

#include "runtime/cli/commands/doctor/account.hpp"
#include "runtime/cli/commands/doctor/node_answers.hpp"
#include "runtime/cli/client/setting_options.hpp"

#include <caf/expected.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <sys/types.h>

namespace overwatch::cli::doctor {

/// The node that is looked at: all that checks know of it.
struct subject {
  bool here = true;                               ///< on this machine; else there are `answers` alone
  bool is_service = false;                        ///< that systemd starts
  std::string config_file;                        ///< empty: none
  std::map<std::string, std::string> environment; ///< that it starts with
  std::map<std::string, std::string> flags;       ///< likewise: option name -> text
  load_result config;                             ///< of these three, read as whoever runs the command
  std::optional<pid_t> process;
  account owner; ///< who runs it
  node_answers answers;
  std::optional<bool> clock_synchronised; ///< that of this machine; nothing: it does not say
  std::string root;                       ///< where /proc begins: another place in tests
  std::function<caf::expected<std::optional<uint32_t>>(const std::string&)> read_storage_version;

  /// `config` once more, with the rights of who calls.
  load_result load() const { return load_settings(config_file, environment, flags); }

  /// Absolute.
  std::string data_directory() const;

  /// `process 123`
  std::string process_text() const;
};

/// Finds the node that is meant: the one that the flags describe, which are those of `start`; else the one at --url;
/// else the one that runs here; else the installed service; else what `start` alone would make.
subject find_subject(const command_context& context, const setting_options& given);

/// A running node, as its command line and environment describe it. `root`: see above.
std::optional<subject> subject_of_process(pid_t process, const std::string& root = {});

} // namespace overwatch::cli::doctor
