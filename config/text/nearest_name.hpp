#pragma once

#include "config/text/strings.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>

namespace overwatch::strings {

/// The end of a sentence about an unknown name: `; the nearest is "NAME"`. Empty if there are no names. A batch can ask
/// thousands of times, so in a large set it compares only the neighbours of `typed`.
inline std::string nearest_name_hint(const std::string& typed, const std::set<std::string>& names) {
  constexpr std::ptrdiff_t neighbours = 200; // on each side
  constexpr size_t compared_bytes = 64;
  const auto middle = names.lower_bound(typed);
  const auto last = std::ranges::next(middle, neighbours, names.end());
  const auto nearest = std::ranges::min_element(
    std::ranges::prev(middle, neighbours, names.begin()), last, {}, [&](std::string_view name) {
      return edit_distance(std::string_view{typed}.substr(0, compared_bytes), name.substr(0, compared_bytes));
    });
  return nearest == last ? std::string{} : "; the nearest is \"" + *nearest + '"';
}

} // namespace overwatch::strings
