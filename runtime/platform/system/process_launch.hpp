#pragma once

#include "runtime/platform/system/process.hpp"

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// A user of this machine.
struct user_identity {
  uid_t user = 0;
  gid_t group = 0;
  std::vector<gid_t> groups;
  std::string home;
};

/// The user `name`, or (empty) the one that this process runs as; nothing when there is none.
std::optional<user_identity> find_user(const std::string& name);

/// Everything that the new process needs between fork and exec, made before the fork.
struct launch_plan {
  struct limit {
    int resource = 0;
    uint64_t soft = 0;
    uint64_t hard = 0;
  };

  std::string program; ///< a path
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
  std::string directory;
  bool switch_user = false;
  user_identity identity; ///< when `switch_user`
  std::vector<limit> limits;
  bool leaves_running = false;
  int niceness = 0;               ///< of the thread that asks for the program
  int io_priority = 0;            ///< likewise, as the kernel writes it
  int standard[3] = {-1, -1, -1}; ///< all above 2; not part of what is sent to the keeper
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, launch_plan::limit& x) {
  return f(x.resource, x.soft, x.hard);
}
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, launch_plan& x) {
  return f(x.program, x.arguments, x.environment, x.directory, x.switch_user, x.identity.user, x.identity.group,
           x.identity.groups, x.limits, x.leaves_running, x.niceness, x.io_priority);
}

/// The step at which the start of a program failed, and its error number.
struct launch_failure {
  enum class step : int { none, pipe, fork, session, streams, limits, user, directory, parent, exec };
  step at = step::none;
  int error = 0;
};

/// The limits of `options` as far as this process may set them.
std::vector<launch_plan::limit> limits_of(const process_options& options);

/// Where programs are looked for when a command's environment has no PATH.
inline constexpr const char* default_path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The path of `name`: itself when it holds a slash, else the first program of that name in `path`
/// (directories with colons between). Empty when there is none.
std::string find_program(const std::string& name, const std::string& path);

/// Takes over what programs that this thread starts inherit of it.
void inherit_priority(launch_plan& plan);

/// Starts the program as a child of this process.
launch_failure launch(const launch_plan& plan, pid_t& pid);

/// A sentence for people.
std::string sentence_for(const launch_plan& plan, const launch_failure& failure);

} // namespace overwatch
