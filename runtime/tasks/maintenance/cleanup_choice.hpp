#pragma once

#include "config/text/glob.hpp"
#include "config/settings/settings.hpp"
#include "messages/time.hpp"

#include <queue>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::maintenance {

/// What a rule looks at of a file.
struct seen_file {
  std::string path;  ///< below the rule's directory, without a slash in front
  uint64_t size = 0; ///< of its content, in bytes
  timestamp changed; ///< its content, last; a copy, an archive or a download may have brought this time along
  timestamp came;    ///< here as it is now
};

/// Since when something is there as it is, by its times: the later one of its content and of itself. A program can set
/// the former as it likes, also into the future, where it says nothing.
timestamp came_at(timestamp content_changed, timestamp itself_changed, timestamp now);

/// True when a rule with this pattern speaks of files with this path.
bool matches(const cleanup_rule& rule, const glob_pattern& pattern, const std::string& path);

/// Of the files that it was shown, the `count` with the newest content and the `count` that came last: mostly the same
/// ones. Neither an old file that was just brought here goes at once, nor the newest of files that were copied in some
/// order. Of two from the same instant the one whose path sorts first is the newer.
class newest_files {
public:
  explicit newest_files(size_t count) : count_{count} {}

  void add(const seen_file& file);

  /// True for the files that are kept. One that it was not shown counts as it would have: newer ones are kept.
  bool keeps(const seen_file& file) const;

private:
  using place = std::pair<timestamp, std::string>;
  struct newer {
    bool operator()(const place& x, const place& y) const;
  };
  using queue = std::priority_queue<place, std::vector<place>, newer>; // the oldest on top

  void add(queue& kept, place x) const;
  bool keeps(const queue& kept, const place& x) const;

  size_t count_;
  queue by_content_;
  queue by_arrival_;
};

/// Whether a file that matches goes, and if not, why.
enum class choice : uint8_t { remove, too_young, too_small, among_newest };

choice choose(const cleanup_rule& rule, const seen_file& file, const newest_files& newest, timestamp now);

} // namespace overwatch::maintenance
