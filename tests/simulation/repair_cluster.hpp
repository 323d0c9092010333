#pragma once

#include "tests/simulation/log_node.hpp"

#include <cstdint>
#include <string>

namespace overwatch::simulation {

/// The number of consecutive seeds that covers every kind of fault.
inline constexpr uint64_t repair_kinds = 10;

/// Runs three nodes under steady writes through one fault, which the seed selects, and returns a summary. Throws
/// `broken_rule` unless the cluster keeps serving and repairs itself within stated times while the writes continue.
std::string run_repair_cluster(uint64_t seed, mutation fault = mutation::none);

} // namespace overwatch::simulation
