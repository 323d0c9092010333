#pragma once

#include <CLI/CLI.hpp>

namespace overwatch::cli {

/// Throws a usage failure if an option of the parsed command is empty, because an unset shell variable must not widen
/// an action or drop a guard. Free text may be empty, and so may the options of commands that read a configuration.
void refuse_empty_options(const CLI::App& app);

} // namespace overwatch::cli
