#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/platform/system/process_launch.hpp"

#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>

namespace overwatch {

/// What a guard says to the node: first that its program runs or why not, then how it ended.
struct guard_report {
  launch_failure failure;        ///< there is no program, and no second report
  pid_t program = 0;             ///< 0: it was not begun, as its lease had run out
  int status = 0;                ///< of the program, as wait4 has it
  rusage used{};                 ///< by it and those that it waited for
  uint64_t own_memory_bytes = 0; ///< of the guard: the kernel counts the copy that fork makes as the program's
  uint32_t survivors = 0;        ///< that could not be killed in time; the guard goes on with it
  bool lease_ended = false;      ///< which is why the program was killed
};

/// What a guard needs of the node. The node sends signals, each an `int`, for the program and all that it started; the
/// end of the connection means SIGKILL.
struct guard_links {
  owned_fd node;  ///< a socket that keeps messages apart
  owned_fd lease; ///< a timer: the program is killed when it has run out; may be none
};

/// Starts a program and stays until it and everything that it started has ended, whoever dies meanwhile: it is the
/// parent of all that lose theirs, so nobody gets away from it. The others are killed when the program ends, unless the
/// plan says otherwise. True: some were left running.
bool guard_program(const launch_plan& plan, const guard_links& links);

} // namespace overwatch
