#pragma once

#include <CLI/CLI.hpp>
#include <boost/json/object.hpp>

namespace overwatch::cli {

/// `--fresh` and `--force` of the commands that retry.
struct retry_flags {
  static constexpr const char* force_for_tasks =
    "Keep stale steps, override a hold, or add a second retry. This can repeat effects";

  bool fresh = false;
  bool force = false;

  /// The flags must outlive `command`.
  void add_to(CLI::App* command, const char* meaning_of_force = force_for_tasks) {
    command->add_flag("--fresh", fresh,
                      "Start over instead of keeping finished steps; of a held task, its changed children");
    command->add_flag("--force", force, meaning_of_force);
  }

  /// The request body; it has only the flags that are set.
  boost::json::object body() const {
    boost::json::object out;
    if (fresh)
      out["fresh"] = true;
    if (force)
      out["force"] = true;
    return out;
  }
};

} // namespace overwatch::cli
