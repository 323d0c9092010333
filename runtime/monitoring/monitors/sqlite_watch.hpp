#pragma once

#include "actors/seams/probe.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace overwatch::monitors {

/// Looks at one SQLite database. Only reads, makes no files, and nobody who writes has to wait: a database without a
/// log of changes is read without locks, and an error counts only when nothing was written meanwhile.
class sqlite_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// `check_every`: between two checks for damage; 0: never.
  sqlite_watch(std::string path, milliseconds check_every) : path_{std::move(path)}, check_every_{check_every} {}

  /// Adds what there is to say, with the problem if it cannot be read or is damaged. True when it was checked for
  /// damage. `is_first`: no other database was, so that a check that does not come to its end never will.
  bool look(probe_finding& result, time_point until, bool is_first = true);

private:
  void check(bool quietly, time_point until, bool is_first);

  std::string path_;
  milliseconds check_every_;
  time_point next_check_{};
  std::optional<bool> intact_;
  std::string damage_;
  std::string unchecked_; // why the last check says nothing
};

} // namespace overwatch::monitors
