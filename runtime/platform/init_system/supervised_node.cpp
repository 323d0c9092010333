#include "runtime/platform/init_system/supervised_node.hpp"

#include "config/fs/thread_name.hpp"
#include "config/log/log.hpp"

#include <unistd.h>

#include <cstdlib>
#include <ctime>

namespace overwatch {

namespace {

using std::chrono::duration_cast;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr int patience_of_start = 6; // times `extend`: for how long a start may seem to do nothing
constexpr int feeds = 4;             // in the time after which the watchdog bites

std::string variable(const char* name) {
  const auto* text = std::getenv(name);
  return text == nullptr ? std::string{} : text;
}

std::string time_limit(microseconds limit) { return "EXTEND_TIMEOUT_USEC=" + std::to_string(limit.count()) + '\n'; }

std::string status(const std::string& text) { return "STATUS=" + on_one_line(text) + '\n'; }

// As CLOCK_MONOTONIC counts, which the init system compares with.
std::string monotonic_time() {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC, &time);
  const auto since = std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec};
  return "MONOTONIC_USEC=" + std::to_string(duration_cast<microseconds>(since).count()) + '\n';
}

} // namespace

supervision supervision::from_environment() {
  supervision x;
  x.socket = variable("NOTIFY_SOCKET");
  const auto pid = variable("WATCHDOG_PID"); // of whom it is meant; empty: everybody
  if (pid.empty() || pid == std::to_string(::getpid()))
    x.watchdog = microseconds{std::strtoll(variable("WATCHDOG_USEC").c_str(), nullptr, 10)};
  return x;
}

void report_failed_start(const std::string& reason) {
  notify_socket{variable("NOTIFY_SOCKET")}.send(status("failed to start: " + reason));
}

supervised_node::supervised_node(supervision how) : how_{std::move(how)}, socket_{how_.socket} {
  if (!socket_.is_open())
    return;
  socket_.send(status("loading data"));
  extended_at_ = steady_clock::now();
  thread_ = std::thread{[this] {
    name_this_thread("init-system");
    run();
  }};
}

supervised_node::~supervised_node() { let_go(); }

void supervised_node::let_go() {
  {
    std::lock_guard lock{mutex_};
    ends_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable())
    thread_.join();
}

void supervised_node::watch(node_looks looks) {
  {
    std::lock_guard lock{mutex_};
    looks_ = std::move(looks);
    phase_ = phase::listening;
  }
  changed_.notify_all();
}

void supervised_node::reloading() { socket_.send("RELOADING=1\n" + monotonic_time()); }

void supervised_node::reloaded(const std::string& text) { socket_.send("READY=1\n" + status(text)); }

void supervised_node::stopping(milliseconds limit) {
  {
    std::lock_guard lock{mutex_};
    phase_ = phase::stopping;
  }
  socket_.send("STOPPING=1\n" + time_limit(limit) + status("shutting down; waiting for running tasks to finish"));
}

void supervised_node::run() {
  std::unique_lock lock{mutex_};
  while (!ends_) {
    const auto now = phase_;
    const auto feeds_watchdog = now == phase::ready || now == phase::stopping;
    if (feeds_watchdog && how_.watchdog.count() == 0)
      return;
    lock.unlock();
    if (!feeds_watchdog)
      look_at_start();
    else if (now == phase::stopping)
      socket_.send("WATCHDOG=1\n"); // a stop has a time limit of its own
    else
      feed();
    lock.lock();
    const auto pause = feeds_watchdog ? duration_cast<milliseconds>(how_.watchdog / feeds) : how_.look;
    changed_.wait_for(lock, pause, [&] { return ends_ || phase_ != now; });
  }
}

void supervised_node::look_at_start() {
  bool listens;
  {
    std::lock_guard lock{mutex_};
    listens = phase_ == phase::listening;
  }
  if (const auto found = listens ? looks_.readiness_of_node() : node_looks::readiness{}; found.ready) {
    std::lock_guard lock{mutex_};
    if (phase_ != phase::listening)
      return; // it ends already
    phase_ = phase::ready;
    socket_.send("READY=1\n" + status(found.status));
    return;
  }
  const auto now = steady_clock::now();
  if (now - extended_at_ < how_.extend)
    return;
  if (patience_.gets_on(own_work(), duration_cast<microseconds>(now - extended_at_)))
    socket_.send(time_limit(how_.extend * patience_of_start));
  extended_at_ = now;
}

void supervised_node::feed() {
  const auto limit = duration_cast<milliseconds>(how_.watchdog / 2);
  if (looks_.answers(limit))
    socket_.send("WATCHDOG=1\n");
  else
    log_line(severity::error, "watchdog",
             "the node is unresponsive; the service manager will kill it if this continues",
             {{"for_ms", limit.count()}});
}

} // namespace overwatch
