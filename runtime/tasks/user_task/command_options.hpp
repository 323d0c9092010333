#pragma once

#include "config/settings/settings.hpp"
#include "runtime/platform/system/process.hpp"

namespace overwatch {

/// How a command that the configuration names is run, whoever asks for it: without input, and no environment but its
/// own.
process_options options_of(const named_command& command);

} // namespace overwatch
