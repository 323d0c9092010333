#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/value.hpp>
#include <cstdint>
#include <functional>
#include <string>

/// Reads and prints the log of a task. All functions throw `command_failure` as `rest_client` does.
namespace overwatch::cli {

using log_visitor = std::function<void(const boost::json::value& entry)>;

/// Calls `visit` for every entry after the sequence number `after`, oldest first. Returns the `after` of the next call.
/// A node of release 0.1 returns only its newest 100 entries.
uint64_t read_log(const rest_client& client, const std::string& id, uint64_t after, const log_visitor& visit);

/// Prints log entries with time and level, and joins the entries of a line that was split. Does not flush.
class log_printer {
public:
  explicit log_printer(const console& to) : console_{to} {}

  void print(const boost::json::value& entry);

  /// Ends a line whose continuation has not come.
  void end_line();

private:
  const console& console_;
  bool in_line_ = false;
};

/// `overwatch logs`.
void add_log_command(CLI::App& app, command_context& context);

} // namespace overwatch::cli
