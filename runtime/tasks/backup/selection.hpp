#pragma once

#include "config/text/glob.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// What a backup takes and what it leaves out.
namespace overwatch::backup {

/// True when the text has a character that glob(7) gives a meaning.
bool is_glob(std::string_view text);

/// By a directory's path without symbolic links: the other paths by which the sources name it.
using directory_spellings = std::map<std::string, std::set<std::string>>;

struct source_list {
  /// Absolute, without symbolic links on the way, none inside another, in the order of a walk.
  std::vector<std::string> paths;
  std::vector<std::string> links; ///< through which the paths were named; likewise
  /// Each source as it was given, with braces expanded, and the paths that it leads to; none if it is missing.
  std::map<std::string, std::vector<std::string>> found;
  std::vector<std::string> kept; ///< links that a pattern found or that lead nowhere: they are taken as links
  /// By the names of `found`: the directories that hide what a source may match, each with its errno value.
  std::map<std::string, std::map<std::string, int>> closed;
  directory_spellings spellings;
};

/// Expands patterns and follows symbolic links that are named, or lie on the way.
source_list resolve_sources(const std::vector<std::string>& given);

/// The path with its directory resolved; empty when that does not exist.
std::string resolved_parent(const std::string& path);

/// Sorts paths in the order of a walk and drops those that lie in another one.
void keep_outermost(std::vector<std::string>& paths);

/// Patterns of fnmatch(3) with the braces of shells. One with a slash is for whole paths (`*` matches no slash, `**`
/// does); others are for the name of a file or directory anywhere. What ends with a slash matches directories only. A
/// name or path that is the pattern itself matches, whatever characters it has.
class pattern_list {
public:
  explicit pattern_list(const std::vector<std::string>& patterns);

  bool matches(const std::string& path, const std::string& name, bool is_directory) const;

  /// The path or a directory above it matches.
  bool matches_at_or_above(const std::string& path) const;

  bool empty() const { return patterns_.empty(); }

private:
  struct pattern {
    std::string given; // without a slash at the end
    std::vector<std::string> alternatives;
    glob_pattern components;
    bool whole_path = false;
    bool directories_only = false;
    bool over_slashes = false;
  };
  static bool matches(const pattern& x, const std::string& path, const std::string& name);

  std::vector<pattern> patterns_;
};

} // namespace overwatch::backup
