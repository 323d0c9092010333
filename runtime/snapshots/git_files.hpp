#pragma once

#include "runtime/snapshots/file_source.hpp"

#include <string>
#include <string_view>

/// What `git status` and `git fetch` write in a repository; see gitrepository-layout(5) and gitformat-index(5). The
/// rules also cover the submodules and linked working trees in it.
namespace overwatch::snapshots {

/// The `.git` directory that the path lies in; empty if there is none.
std::string_view git_directory_of(std::string_view path);

bool is_git_index(std::string_view path);

/// Whether a change of this path in a `.git` directory is only that of a reader or a fetch. `has_fetched`: the
/// repository's `FETCH_HEAD` has changed too, which explains changes of tags, branches and their logs.
bool is_git_side_effect(std::string_view path, bool has_fetched);

/// The names, modes and object ids in an index. Empty if it cannot be parsed. Blocks, and throws `trouble`.
std::string staged_entries_of(const readable_file& index);

} // namespace overwatch::snapshots
