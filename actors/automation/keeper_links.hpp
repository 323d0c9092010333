#pragma once

#include "actors/automation/document_changes.hpp"
#include "actors/state/values/wrong_clock.hpp"

#include <functional>

namespace overwatch {

/// What whoever keeps documents and makes tasks needs of its actor.
struct keeper_links {
  std::function<timestamp()> clock;
  std::function<clock_watch::steady_time()> steady_clock;
  std::function<task_id(timestamp)> ids;
  document_changes::proposer propose;
};

} // namespace overwatch
