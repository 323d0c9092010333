#pragma once

#include "runtime/cli/commands/definitions/concurrent_client.hpp"
#include "runtime/cli/commands/definitions/definition_file.hpp"

#include <optional>

namespace overwatch::cli {

/// One request that brings a node closer to the files.
struct definition_change {
  std::string_view section; ///< one of `definition_sections`, or `task_types_section`
  std::string name;
  std::optional<boost::json::object> before; ///< none: it is created
  std::optional<boost::json::object> after;  ///< as the node would store it, secrets hidden; none: it is deleted
  boost::json::object body;                  ///< of the PUT request
  bool sends_secret = false;                 ///< which cannot be compared, because the node hides it
  bool can_undo = true;                      ///< false if `before` lacks a secret that the change replaces
  std::optional<bool> was_open{};            ///< of a manual gate that it switches or deletes

  std::string path() const;

  /// The field of `body` that sets a state which `before` and `after` may lack: whether a gate is open, or a receiver
  /// is paused. Empty: none.
  std::string state_field() const;
};

struct apply_plan {
  std::vector<definition_change> changes; ///< in an order that the node accepts
  size_t unchanged = 0;
  std::vector<std::string> errors; ///< of the files, including `definition_files::errors`; any: do not apply the plan
  std::vector<std::string> warnings;
};

/// Has the node validate each definition, and compares the result with what it stores. Changes nothing. With `prune`,
/// the plan deletes what the files' sections lack. Throws `command_failure` if the node cannot be asked.
apply_plan plan_apply(const concurrent_client& client, const definition_files& files, bool prune);

} // namespace overwatch::cli
