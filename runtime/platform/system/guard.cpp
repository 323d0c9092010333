#include "runtime/platform/system/guard.hpp"

#include "runtime/platform/system/process.hpp"
#include "runtime/platform/system/process_tree.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

namespace overwatch {

namespace {

using std::chrono::steady_clock;

// Between two looks at who is left of those that were killed; the kernel tells of most ends.
constexpr milliseconds killing_pause{10};
constexpr milliseconds stubborn_pause{1000};

class guard {
public:
  guard(const guard_links& links, const owned_fd& children)
    : node_{links.node.get()}, waited_{{links.node.get(), POLLIN, 0},
                                       {links.lease.get(), POLLIN, 0},
                                       {children.get(), POLLIN, 0}} {}

  /// True: somebody was left running.
  bool run(const launch_plan& plan) {
    leaves_running_ = plan.leaves_running;
    ::poll(waited_, 3, 0);
    if (waited_[1].revents != 0)
      report_.lease_ended = true;
    else
      report_.failure = launch(plan, report_.program);
    rusage own{};
    ::getrusage(RUSAGE_SELF, &own); // after the launch, which has used this memory
    report_.own_memory_bytes = static_cast<uint64_t>(own.ru_maxrss) * 1024;
    say();
    if (report_.failure.at != launch_failure::step::none) {
      ::waitpid(-1, nullptr, 0);
      return false;
    }
    while (!reap()) {
      if (killing_)
        kill_all();
      ::poll(waited_, 3, killing_ ? static_cast<int>((told_ ? stubborn_pause : killing_pause).count()) : -1);
      hear();
    }
    if (!told_)
      say();
    return left_;
  }

private:
  /// True when nobody is left that it has to guard.
  bool reap() {
    signalfd_siginfo unused;
    while (::read(waited_[2].fd, &unused, sizeof(unused)) > 0) {
    }
    for (;;) {
      int status = 0;
      rusage used{};
      auto gone = ::wait4(-1, &status, WNOHANG, &used);
      if (gone <= 0)
        return gone < 0 && errno == ECHILD;
      if (gone != report_.program)
        continue;
      report_.status = status;
      report_.used = used;
      left_ = leaves_running_ && !killing_ && WIFEXITED(status);
      if (left_)
        return true;
      begin_killing();
    }
  }

  void hear() {
    int signal = 0;
    if (waited_[0].revents != 0) {
      auto n = ::recv(node_, &signal, sizeof(signal), MSG_DONTWAIT);
      if (n == sizeof(signal) && signal != SIGKILL)
        signal_descendants(signal);
      else if (n >= 0 || errno != EAGAIN)
        begin_killing();
      if (n == 0)
        waited_[0].fd = -1; // the node is gone, or does not want the program any more
    }
    if (waited_[1].revents != 0) {
      waited_[1].fd = -1;
      report_.lease_ended |= !killing_;
      begin_killing();
    }
  }

  void begin_killing() {
    if (!std::exchange(killing_, true))
      told_by_ = steady_clock::now() + process::kill_limit;
  }

  void kill_all() {
    auto left = signal_descendants(SIGKILL);
    if (told_ || steady_clock::now() < told_by_)
      return;
    report_.survivors = static_cast<uint32_t>(std::max<size_t>(left, 1));
    say();
    told_ = true;
  }

  void say() const { ::send(node_, &report_, sizeof(report_), MSG_NOSIGNAL); }

  int node_;
  pollfd waited_[3]; // the node, the lease, children
  guard_report report_;
  bool leaves_running_ = false;
  bool left_ = false;
  bool killing_ = false;
  bool told_ = false; // how it ended
  steady_clock::time_point told_by_;
};

} // namespace

bool guard_program(const launch_plan& plan, const guard_links& links) {
  sigset_t children;
  ::sigemptyset(&children);
  ::sigaddset(&children, SIGCHLD);
  const owned_fd ends{::signalfd(-1, &children, SFD_CLOEXEC | SFD_NONBLOCK)};
  return guard{links, ends}.run(plan);
}

} // namespace overwatch
