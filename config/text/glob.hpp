#pragma once

#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Alternatives that the braces of one pattern may stand for.
inline constexpr size_t max_alternatives = 1000;

/// What a shell makes of braces: `*.{tmp,bak}` is `*.tmp` and `*.bak`, `{08..10}` is 08, 09 and 10. Braces without a
/// comma or a range stand for themselves. Nothing when there are more than `max_alternatives`, or no path is so long.
std::optional<std::vector<std::string>> expand_braces(const std::string& pattern);

/// Empty, or why a pattern cannot be used: `"..." has more than ...`.
std::string wrong_pattern(const std::string& pattern);

/// fnmatch(3), with UTF-8 whatever the locale is; a byte that is no part of it counts as a character.
bool fits(const std::string& pattern, const std::string& text, int flags = 0);

/// The paths that fit a pattern without braces, as glob(3) finds them: names with a dot in front only when it is named.
std::vector<std::string> find_paths(const std::string& pattern);

/// A pattern for files, as shells read it.
class glob_pattern {
public:
  explicit glob_pattern(const std::string& text);

  /// `*` and `?` match everything, also a dot in front.
  bool matches_name(const std::string& name) const;

  /// `*` and `?` match no slash; `**` between slashes stands for any number of directories, also none.
  bool matches_path(const std::string& path) const;

private:
  std::vector<std::string> alternatives_;
  std::vector<std::vector<std::string>> components_; // of each alternative
};

} // namespace overwatch
