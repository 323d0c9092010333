#pragma once

#include "tests/simulation/log_node.hpp"
#include "tests/simulation/seeds.hpp"
#include "tests/support/exhaustive.hpp"

#include <gtest/gtest.h>

namespace overwatch::simulation {

/// Runs a fixed number of seeds without a bug, so that every machine tests the same runs. `name` is that of
/// `simulation --of`, and `seeds_at_once` share a process.
inline void expect_seeds_pass(const char* name, std::string (*simulate)(uint64_t seed, mutation fault),
                              uint64_t usual_count, uint64_t seeds_at_once = 8) {
  const auto count = test::usual_or_exhaustive(usual_count, 3 * usual_count);
  auto result = run_seeds(
    first_seed_from_environment(), count, std::chrono::hours{1},
    [&](uint64_t seed) { return simulate(seed, mutation::none); }, {}, seeds_at_once);
  if (result.failure)
    FAIL() << "simulation --of " << name << " --seeds 1 --from " << result.failure->seed << "\n"
           << result.failure->reason;
  EXPECT_EQ(result.done, count);
}

} // namespace overwatch::simulation
