#pragma once

#include "actors/interfaces/actors.hpp"
#include "tests/simulation/host.hpp"
#include "tests/simulation/task_checker.hpp"

namespace overwatch::simulation {

/// A worker whose handler is played: it records what it runs, takes some time, fails now and then, and stops when it is
/// told to. What it does follows from the task and the attempt. With `slow_retries`, every attempt but the first
/// may take long, so that it still runs when the outcome of a lost attempt arrives.
worker_actor play_worker(caf::actor_system& system, uint64_t number, pool_actor owner, const host& where,
                         task_checker& checker, std::function<timestamp()> clock, bool slow_retries);

/// How many lines an attempt logs.
uint64_t output_lines_of(const task_id& id, const fencing_token& fence);

} // namespace overwatch::simulation
