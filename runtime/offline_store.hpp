#pragma once

#include "runtime/cli/client/cli.hpp"

#include <string>

/// The operations of `overwatch store`, on the data directory of a stopped node. See `cli_hooks`.
namespace overwatch {

caf::expected<compacted_store> compact_stopped_store(const std::string& data_directory);

caf::expected<surviving_store> recover_stopped_store(const std::string& data_directory, bool dry_run,
                                                     const entry_positions& skipped);

} // namespace overwatch
