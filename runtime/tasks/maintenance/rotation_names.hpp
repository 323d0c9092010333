#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch::maintenance {

/// The name of a rotated file: `site.log.3.zst`.
struct rotated_name {
  std::string base; ///< `site.log`
  unsigned number = 0;
  std::string ending; ///< `.zst`, `.gz` or nothing

  std::string text() const { return base + "." + std::to_string(number) + ending; }
};

/// Nothing for a name that no rotation of ours makes. One that it could make may still be somebody else's.
std::optional<rotated_name> parse_rotated(const std::string& name);

/// True for what programs leave behind a log, not for a log: `x.log.8080`, `x.log-20251130`, `x.log.2025-11-30.xz`,
/// `x.gz`.
bool is_archive(const std::string& name);

/// The numbers behind `base` that `names` have, whatever follows them: `site.log.2.bz2`.
std::set<unsigned> numbers_of(const std::string& base, const std::vector<std::string>& names);

/// A step on the way to a free place for the newest: a rename, or a removal when `to` is empty.
struct rotation_step {
  std::string from;
  std::string to;
};

/// Where the newest rotated file comes to: 1, unless that is `taken` by somebody else.
unsigned first_place(const std::set<unsigned>& taken);

/// What makes the first place free: each of `own` moves to the next number that is not `taken`, and what has
/// `max_files` places before it goes. In an order in which no step meets a file that another one has still to move.
std::vector<rotation_step> make_room(std::vector<rotated_name> own, const std::set<unsigned>& taken,
                                     unsigned max_files);

} // namespace overwatch::maintenance
