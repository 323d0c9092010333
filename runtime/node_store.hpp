#pragma once

#include "config/settings/settings.hpp"
#include "runtime/storage/rocks_store.hpp"

#include <memory>

namespace overwatch {

/// Opens a server's store. If that has only run alone and has its `unused_mark`, and `cluster.nodes` now names
/// other nodes, it is set aside for an empty one, so that the node joins their cluster. Blocks. Errors are those of
/// `open_rocks_store`.
caf::expected<std::unique_ptr<rocks_store>> open_node_store(const settings& config);

} // namespace overwatch
