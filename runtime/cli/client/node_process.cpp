#include "runtime/cli/client/node_process.hpp"

#include "config/fs/owned_fd.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <fstream>
#include <poll.h>
#include <unistd.h>

// glibc 2.36 has this header without C linkage for C++.
extern "C" {
#include <sys/pidfd.h>
}

namespace overwatch::cli {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds step{1000};

std::string process_name(pid_t pid) {
  std::ifstream file{"/proc/" + std::to_string(pid) + "/comm"};
  std::string name;
  std::getline(file, name);
  return name;
}

// A renamed binary, or a program with handlers of its own, finds its node under its own name.
bool is_node(pid_t pid) {
  const auto name = process_name(pid);
  return name == "overwatch" || (!name.empty() && pid != getpid() && name == process_name(getpid()));
}

stop_result send(const owned_fd& process, pid_t pid, int signal) {
  if (!process)
    return errno == EPERM ? stop_result::not_allowed : stop_result::not_running;
  pollfd gone{process.get(), POLLIN, 0};
  if (poll(&gone, 1, 0) > 0)
    return stop_result::not_running;
  // The descriptor was opened first: so the name is of the process that gets the signal.
  if (!is_node(pid))
    return stop_result::not_a_node;
  if (pidfd_send_signal(process.get(), signal, nullptr, 0) != 0)
    return errno == EPERM ? stop_result::not_allowed : stop_result::not_running;
  return stop_result::still_running;
}

} // namespace

bool is_edge_directory(const std::string& data_dir) { return ::access((data_dir + "/node.edge").c_str(), F_OK) == 0; }

std::string pid_file_of(const std::string& data_dir) {
  return data_dir + (is_edge_directory(data_dir) ? "/node.edge/node.pid" : "/node.pid");
}

std::optional<pid_t> read_pid_file(const std::string& path) {
  std::ifstream file{path};
  pid_t pid = 0;
  if (!(file >> pid) || pid <= 1)
    return std::nullopt;
  return pid;
}

stop_result send_to_node(pid_t pid, int signal) {
  const owned_fd process{pidfd_open(pid, 0)};
  return send(process, pid, signal);
}

stop_result stop_process(pid_t pid, milliseconds limit, const std::function<void(milliseconds)>& waiting) {
  const owned_fd process{pidfd_open(pid, 0)};
  if (const auto told = send(process, pid, SIGTERM); told != stop_result::still_running)
    return told;
  pollfd gone{process.get(), POLLIN, 0};
  const auto start = steady::now();
  for (;;) {
    const auto passed = std::chrono::duration_cast<milliseconds>(steady::now() - start);
    if (passed >= limit)
      return stop_result::still_running;
    if (poll(&gone, 1, static_cast<int>(std::min(step, limit - passed).count())) > 0)
      return stop_result::stopped;
    waiting(std::chrono::duration_cast<milliseconds>(steady::now() - start));
  }
}

} // namespace overwatch::cli
