#pragma once

#include "runtime/cli/client/body_flags.hpp"

namespace overwatch::cli {

/// Adds `--fresh` and `--force` to a command that retries.
inline void add_retry_flags(body_flags& flags, const char* meaning_of_force =
                                                 "Keep stale steps, override a hold, or add a second retry. This can "
                                                 "repeat effects") {
  flags.sets("--fresh", "fresh", "Start over instead of keeping finished steps; of a held task, its changed children");
  flags.sets("--force", "force", meaning_of_force);
}

} // namespace overwatch::cli
