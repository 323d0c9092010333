#pragma once

#include "runtime/tasks/backup/selection.hpp"

#include <functional>
#include <string>
#include <vector>

namespace overwatch::backup {

/// What a backup leaves out. It is asked about paths without symbolic links, and matches each of them also as the
/// sources spell it. Only what lies below a link gets that spelling, so excluding a link never excludes its target.
class exclusions {
public:
  exclusions() = default;
  exclusions(const std::vector<std::string>& patterns, directory_spellings spellings);

  bool matches(const std::string& path, const std::string& name, bool is_directory) const;

  /// The directory or one above it matches, as far as they are below `source`.
  bool matches_below(const std::string& source, const std::string& directory) const;

  /// An exclusion is exactly this path, and not merely a pattern for it.
  bool names(const std::string& path) const;

private:
  bool in_any_spelling(const std::string& path, const std::function<bool(const std::string&)>& fits) const;

  std::vector<std::string> given_; // absolute ones are normalized
  pattern_list patterns_{{}};
  directory_spellings spellings_;
};

} // namespace overwatch::backup
