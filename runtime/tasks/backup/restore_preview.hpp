#pragma once

#include "runtime/tasks/backup/chunk_table.hpp"
#include "runtime/tasks/backup/problem_list.hpp"
#include "runtime/tasks/backup/restore.hpp"
#include "runtime/tasks/backup/wanted_paths.hpp"

#include <optional>

namespace overwatch::backup {

/// A dry run of a restore: says of each path what would be made, replaced or removed, and touches nothing.
class restore_preview {
public:
  restore_preview(const restore_options& options, wanted_paths& wanted, chunk_table& chunks, problem_list& plan)
    : options_{options}, wanted_{wanted}, chunks_{chunks}, plan_{plan} {}

  /// In the order of the list.
  void look(const entry& x);

  const restore_counts& counts() const { return counts_; }

private:
  void look_above(const std::string& path);
  void look_at_directory(const entry& x, const std::optional<struct stat>& there);
  void look_at_file(int directory, const entry& x, problem_kind what);

  const restore_options& options_;
  wanted_paths& wanted_;
  chunk_table& chunks_;
  problem_list& plan_;
  restore_counts counts_;
  std::vector<std::string> above_; // directories that nothing is known to come into yet
};

} // namespace overwatch::backup
