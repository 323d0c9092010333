#pragma once

#include "messages/requests.hpp"

#include <caf/expected.hpp>

#include <functional>
#include <optional>

namespace overwatch::monitors {

/// Finds the oldest of the tasks that wait for a slot, with lists that have the newest first: a few short ones, however
/// many tasks there are.
class oldest_waiting {
public:
  using lister = std::function<caf::expected<task_page>(const list_request&)>;

  /// Since when it waits, to within a second and a twentieth of that time; nothing when none waits.
  caf::expected<std::optional<timestamp>> find(const lister& list, timestamp now);

private:
  std::optional<timestamp> none_before_; // no task waited that was created earlier
};

} // namespace overwatch::monitors
