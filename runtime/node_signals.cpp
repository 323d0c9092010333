#include "runtime/node_signals.hpp"

#include "config/fs/owned_fd.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

namespace overwatch {

namespace {

bool has_terminal() { return owned_fd{::open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NOCTTY)}.get() >= 0; }

bool is_ignored(int signal) {
  struct sigaction action {};
  return ::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

} // namespace

node_signals::node_signals() : rereads_{!has_terminal()} {
  ::sigemptyset(&signals_);
  ::sigaddset(&signals_, SIGTERM);
  ::sigaddset(&signals_, SIGINT);
  if (rereads_ || !is_ignored(SIGHUP)) // Linux queues a blocked signal even if its action is to ignore it.
    ::sigaddset(&signals_, SIGHUP);
  ::pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
}

node_signals::wish node_signals::wait(int& received) const {
  ::sigwait(&signals_, &received);
  return received == SIGHUP && rereads_ ? wish::reread : wish::end;
}

bool node_signals::is_interrupted_within(std::chrono::milliseconds limit) {
  sigset_t interrupt;
  ::sigemptyset(&interrupt);
  ::sigaddset(&interrupt, SIGINT);
  const timespec time{limit.count() / 1'000, limit.count() % 1'000 * 1'000'000};
  return ::sigtimedwait(&interrupt, nullptr, &time) == SIGINT;
}

} // namespace overwatch
