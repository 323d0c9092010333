#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// Alternatives that the braces of one pattern may stand for.
inline constexpr size_t max_alternatives = 1000;

/// What a shell makes of braces: `*.{tmp,bak}` is `*.tmp` and `*.bak`, `{08..10}` is 08, 09 and 10. Braces without a
/// comma or a range stand for themselves. Nothing when there are more than `max_alternatives`, or no path is so long.
std::optional<std::vector<std::string>> expand_braces(const std::string& pattern);

/// Empty, or why a pattern cannot be used: `"..." has more than ...`.
std::string wrong_pattern(const std::string& pattern);

/// What `?` matches: one UTF-8 character, or one byte.
enum class pattern_unit : uint8_t { character, byte };

/// fnmatch(3), with UTF-8 whatever the locale is; a byte that is no part of it counts as a character. With
/// `pattern_unit::byte` it uses the process's locale, which is "C" in a node.
bool fits(const std::string& pattern, const std::string& text, int flags = 0,
          pattern_unit unit = pattern_unit::character);

/// Whether the whole text matches. `*` matches any text, including slashes, and `?` one unit. Everything else is
/// literal, including `[` and `\`. The time is at most proportional to the product of both lengths. Thread-safe.
bool fits_wildcards(std::string_view pattern, std::string_view text, pattern_unit unit = pattern_unit::character);

/// `fits_wildcards` for an optional filter: an empty one matches everything.
inline bool fits_filter(std::string_view filter, std::string_view text) {
  return filter.empty() || fits_wildcards(filter, text);
}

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
