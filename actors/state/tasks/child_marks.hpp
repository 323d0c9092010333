#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>

/// The names of the marks with which the state machine and a worker library find the children of a retry. No retry
/// takes these marks over. `docs/protocols.md` describes their use.
namespace overwatch::child_marks {

/// From the state machine: the task is strict, and may have the marks below.
inline constexpr std::string_view supported = "finds children";

/// From the state machine, followed by a name: `child` and `note` of the step that had this name.
inline constexpr std::string_view earlier = "earlier child ";

/// From the state machine, followed by an attempt: a handler that is kept in memory since before it must be replayed.
inline constexpr std::string_view resumed = "resumed ";

/// From the state machine, followed by its own number: it stands in for the record of a child that runs again.
inline constexpr std::string_view reopened = "reopened ";

/// From the library, followed by the number of a child or an `earlier` mark: that call has other arguments now.
inline constexpr std::string_view changed = "changed child ";

/// Likewise: the map no longer has that child, and is about to add another one.
inline constexpr std::string_view dropped = "dropped child ";

/// From the gateway, as the name of a hold: another partition has refused a changed child.
inline constexpr std::string_view remote_hold = "changed child";

/// The number after the prefix, or 0.
inline uint32_t number_after(std::string_view name, std::string_view prefix) {
  uint32_t number = 0;
  if (name.starts_with(prefix))
    std::from_chars(name.data() + prefix.size(), name.data() + name.size(), number);
  return number;
}

/// Whether the name has the form `NAME[INDEX]`, which a map gives its children.
inline bool is_of_map(std::string_view name) {
  const auto bracket = name.rfind('[');
  if (bracket == std::string_view::npos || name.size() < bracket + 3 || name.back() != ']')
    return false;
  return name.find_first_not_of("0123456789", bracket + 1) == name.size() - 1;
}

} // namespace overwatch::child_marks
