#pragma once

#include "tests/simulation/log_node.hpp"

#include <cstdint>
#include <string>

namespace overwatch::simulation {

/// Runs three nodes with three attached workers, and returns a summary. Throws `broken_rule`.
///
/// Even seeds lose one node at a time, and no attempt may be rerun for it. Odd seeds overlap faults and also cut
/// workers off. In all seeds every task completes, and no exclusive name is held twice.
std::string run_worker_cluster(uint64_t seed, mutation fault = mutation::none);

/// The same cluster and faults, with tasks that use durable steps (`order_handler`). A stored step never runs again,
/// and every task wakes and completes.
std::string run_steps_cluster(uint64_t seed, mutation fault = mutation::none);

/// The cluster and faults of `run_worker_cluster`, with transfers among numbered accounts.
std::string run_transfer_cluster(uint64_t seed, mutation fault = mutation::none);

} // namespace overwatch::simulation
