#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// Resumes the receivers and the dispatch that a restore has paused. What somebody else has paused stays paused.
exit_code resume_restored(const command_context& context);

} // namespace overwatch::cli
