#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/platform/system/guard.hpp"
#include "runtime/platform/system/process_launch.hpp"

#include <string>

/// The keeper is a small process beside this one, made by its first program or earlier. It starts the programs of this
/// one, each under a guard (`guard.hpp`), and stays until all guards have ended, also when this process is killed: so
/// nothing that a program started outlives the node for more than the moment that it takes to kill it.
namespace overwatch {

/// Makes the keeper. Called while this process is small and has one thread, it costs little: it is a copy of this one.
/// Otherwise the first program makes it.
void start_keeper();

/// False while a program is alive that an earlier process started which had called this with the same directory. Once
/// true, the directory is locked by this process, its keeper and its guards. Also true where that is not possible.
bool own_programs(const std::string& directory);

/// Has a guard start a program. `node` is the guard's end of the connection; what is said there is in `guard.hpp`.
/// False when there is no keeper and none can be made; `errno` says why.
bool start_guard(const launch_plan& plan, int node, int lease);

} // namespace overwatch
