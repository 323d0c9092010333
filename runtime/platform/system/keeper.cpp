#include "runtime/platform/system/keeper.hpp"

#include "messages/codec.hpp"
#include "runtime/platform/system/process_tree.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <set>
#include <sstream>
#include <tuple>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

constexpr int killing_pause_ms = 10;
constexpr int idle_guard_ms = 1000; // idle guards end when the keeper has had nothing to do for this long
constexpr size_t max_idle_guards = 16;

// What the descriptors of a message are. A program has these: plan, connection, standard input, output and errors, and
// a lease if there is one. An idle guard offers a socket, on which it waits for its next program.
enum class request : char { program, lock, offer };
constexpr size_t descriptors_of_program = 5;
constexpr size_t max_descriptors = descriptors_of_program + 1;

// -- messages with descriptors ---------------------------------------------------

struct message {
  char kind = 0;
  iovec bytes{&kind, 1};
  alignas(cmsghdr) char control[CMSG_SPACE(max_descriptors * sizeof(int))] = {};
  msghdr header{};

  message() {
    header.msg_iov = &bytes;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = sizeof(control);
  }
  message(const message&) = delete;
  message& operator=(const message&) = delete;
};

// Both are empty after a failure.
std::pair<owned_fd, owned_fd> connected_sockets() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return {};
  return {owned_fd{ends[0]}, owned_fd{ends[1]}};
}

bool send(int socket, request kind, const std::vector<int>& descriptors) {
  message x;
  x.kind = static_cast<char>(kind);
  const auto size = descriptors.size() * sizeof(int);
  x.header.msg_controllen = CMSG_SPACE(size);
  auto* part = CMSG_FIRSTHDR(&x.header);
  part->cmsg_level = SOL_SOCKET;
  part->cmsg_type = SCM_RIGHTS;
  part->cmsg_len = CMSG_LEN(size);
  std::memcpy(CMSG_DATA(part), descriptors.data(), size);
  ssize_t n;
  do
    n = ::sendmsg(socket, &x.header, MSG_NOSIGNAL);
  while (n < 0 && errno == EINTR);
  return n > 0;
}

// False when the other end is gone.
bool receive(int socket, request& kind, std::vector<owned_fd>& descriptors) {
  message x;
  auto n = ::recvmsg(socket, &x.header, MSG_CMSG_CLOEXEC);
  if (n <= 0)
    return n < 0 && errno == EINTR;
  kind = static_cast<request>(x.kind);
  if (const auto* part = CMSG_FIRSTHDR(&x.header); part && part->cmsg_type == SCM_RIGHTS) {
    std::vector<int> numbers((part->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(numbers.data(), CMSG_DATA(part), numbers.size() * sizeof(int));
    for (auto fd : numbers)
      descriptors.emplace_back(fd);
  }
  return true;
}

// -- the keeper itself -------------------------------------------------------------

// So that who kills the node by its name does not kill the keeper with it.
void rename_this_process(const char* name) {
  ::prctl(PR_SET_NAME, name);
  auto text = procfs::read_file("/proc/self/stat").value_or(std::string{});
  std::istringstream fields{text.substr(std::min(text.size(), text.rfind(')') + 1))};
  constexpr int arguments_at = 48; // see proc(5); the first here is the third
  std::string skipped;
  for (int i = 3; i < arguments_at; ++i)
    fields >> skipped;
  uintptr_t begin = 0, end = 0;
  if (!(fields >> begin >> end) || end <= begin)
    return;
  auto* arguments = reinterpret_cast<char*>(begin);
  std::memset(arguments, 0, end - begin);
  std::strncpy(arguments, name, end - begin - 1);
}

void close_all_but(int fd) {
  auto close_range = [](unsigned first, unsigned last) {
    if (first > last || ::syscall(SYS_close_range, first, last, 0U) == 0)
      return;
    for (auto i = first; i <= std::min(last, 65'535U); ++i) // kernels before 5.9
      ::close(static_cast<int>(i));
  };
  close_range(3, static_cast<unsigned>(fd) - 1);
  close_range(static_cast<unsigned>(fd) + 1, ~0U);
}

constexpr int left_running = 2; // exit status of a guard

// True if the program has left something running.
bool guard_one_program(std::vector<owned_fd> descriptors) {
  launch_plan plan;
  struct stat file {};
  ::fstat(descriptors[0].get(), &file);
  std::string text(static_cast<size_t>(file.st_size), '\0');
  auto n = ::pread(descriptors[0].get(), text.data(), text.size(), 0);
  if (n != file.st_size || !decode(text, plan))
    ::_exit(1);
  for (size_t i = 0; i < 3; ++i)
    plan.standard[i] = descriptors[2 + i].get();
  guard_links links{std::move(descriptors[1]), {}};
  if (descriptors.size() > descriptors_of_program)
    links.lease = std::move(descriptors.back());
  return guard_program(plan, links);
}

// In an idle guard. Empty if the keeper does not need it any more, or is gone.
std::vector<owned_fd> await_next_program(int offers) {
  auto [here, there] = connected_sockets();
  std::vector<owned_fd> descriptors;
  if (!here || !send(offers, request::offer, {there.get()}))
    return descriptors;
  there.reset();
  request kind{};
  receive(here.get(), kind, descriptors);
  return descriptors;
}

class keeper {
public:
  explicit keeper(owned_fd node) : node_{std::move(node)} {
    sigset_t children;
    ::sigemptyset(&children);
    ::sigaddset(&children, SIGCHLD);
    children_ = owned_fd{::signalfd(-1, &children, SFD_CLOEXEC | SFD_NONBLOCK)};
    retire_guards();
  }

  void run() {
    while (node_ || !guards_.empty() || orphans_) {
      pollfd waited[3] = {{node_.get(), POLLIN, 0}, {children_.get(), POLLIN, 0}, {offers_.get(), POLLIN, 0}};
      const auto idle_limit_ms = idle_.empty() ? -1 : idle_guard_ms;
      if (::poll(waited, 3, orphans_ ? killing_pause_ms : idle_limit_ms) == 0)
        idle_.clear();
      if (waited[1].revents != 0 || orphans_)
        reap();
      if (waited[2].revents != 0)
        take_offer();
      if (waited[0].revents != 0)
        hear();
    }
  }

private:
  // A guard that was killed leaves what it guarded to this process, and so does one whose program left something
  // running, which nobody may end.
  void reap() {
    signalfd_siginfo unused;
    while (::read(children_.get(), &unused, sizeof(unused)) > 0) {
    }
    int status = 0;
    for (pid_t gone; (gone = ::waitpid(-1, &status, WNOHANG)) > 0;)
      if (guards_.erase(gone) == 0)
        left_.erase(gone);
      else if (WIFSIGNALED(status))
        orphans_ = true;
      else if (WEXITSTATUS(status) == left_running && !orphans_)
        find_left();
    auto spared = left_;
    spared.insert(guards_.begin(), guards_.end());
    if (orphans_)
      orphans_ = signal_descendants(SIGKILL, spared) > 0;
  }

  void find_left() {
    left_ = children();
    for (auto guard : guards_)
      left_.erase(guard);
  }

  void hear() {
    request kind{};
    std::vector<owned_fd> descriptors;
    if (!receive(node_.get(), kind, descriptors)) {
      node_.reset();
      retire_guards();
    } else if (kind == request::lock && descriptors.size() == 1) {
      lock_ = std::move(descriptors.front());
      retire_guards(); // they do not have it
    } else if (kind == request::program && descriptors.size() >= descriptors_of_program &&
               !pass_to_idle_guard(descriptors)) {
      auto pid = ::fork();
      if (pid == 0)
        guard(std::move(descriptors));
      if (pid > 0)
        guards_.insert(pid); // without one the node sees that nobody has the other end of the connection
    }
  }

  // None of the present guards gets another program, so each ends as soon as it is idle.
  void retire_guards() {
    idle_.clear();
    std::tie(offers_, offers_of_guards_) = connected_sockets();
  }

  void take_offer() {
    request kind{};
    receive(offers_.get(), kind, idle_);
    if (idle_.size() > max_idle_guards)
      idle_.pop_back();
  }

  // If it is false, `idle_` is empty. A new guard therefore inherits no socket that would keep another one waiting.
  bool pass_to_idle_guard(const std::vector<owned_fd>& descriptors) {
    std::vector<int> numbers;
    for (const auto& x : descriptors)
      numbers.push_back(x.get());
    auto is_passed = false;
    for (; !is_passed && !idle_.empty(); idle_.pop_back())
      is_passed = send(idle_.back().get(), request::program, numbers);
    return is_passed;
  }

  [[noreturn]] void guard(std::vector<owned_fd> descriptors) {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    ::prctl(PR_SET_NAME, "program-guard");
    node_.reset();
    children_.reset();
    offers_.reset();
    while (descriptors.size() >= descriptors_of_program) {
      if (guard_one_program(std::move(descriptors)))
        ::_exit(left_running);
      descriptors = await_next_program(offers_of_guards_.get());
    }
    ::_exit(0);
  }

  owned_fd node_;
  owned_fd children_;
  owned_fd offers_;            // only the keeper has this end, so that idle guards end with it
  owned_fd offers_of_guards_;  // the other end
  std::vector<owned_fd> idle_; // the sockets of guards that have no children
  owned_fd lock_;              // guards have it, too
  std::set<pid_t> guards_;
  std::set<pid_t> left_; // running, by programs that may
  bool orphans_ = false;
};

// In a copy of a process that may have had other threads: nothing of theirs is used but memory, which glibc puts in
// order for the copy.
[[noreturn]] void become_keeper(int socket) {
  struct sigaction standard {};
  standard.sa_handler = SIG_DFL;
  for (int signal = 1; signal < NSIG; ++signal)
    ::sigaction(signal, &standard, nullptr);
  ::setsid(); // what is sent to the node's group or terminal is not for it
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  rename_this_process("program-keeper");
  if (::chdir("/") != 0)
    ::_exit(1);
  auto null = ::open("/dev/null", O_RDWR);
  for (int i = 0; i < 3; ++i)
    ::dup2(null, i);
  close_all_but(socket);
  keeper{owned_fd{socket}}.run();
  ::_exit(0);
}

// -- on the node's side ------------------------------------------------------------

// A process has one keeper, as it has one set of children.
struct keeper_connection {
  std::mutex mutex;
  pid_t pid = -1;
  owned_fd socket;
  owned_fd locked; // directory

  bool start() {
    if (socket)
      return true;
    auto [here, low] = connected_sockets();
    if (!here)
      return false;
    owned_fd there{::fcntl(low.get(), F_DUPFD_CLOEXEC, 3)}; // the keeper puts its streams below
    if (!there)
      return false;
    sigset_t all, before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before); // no handler of the node's may run in the copy
    if (pid > 0)
      ::waitpid(pid, nullptr, WNOHANG); // the one before
    pid = ::fork();
    if (pid == 0)
      become_keeper(there.get());
    auto error = errno;
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    errno = error;
    if (pid < 0)
      return false;
    socket = std::move(here);
    return !locked || overwatch::send(socket.get(), request::lock, {locked.get()});
  }

  // Another keeper takes the place of one that was killed.
  bool send(request kind, const std::vector<int>& descriptors) {
    std::lock_guard lock{mutex};
    for (auto tries = 0; tries < 2; ++tries) {
      if (!start())
        return false;
      if (overwatch::send(socket.get(), kind, descriptors))
        return true;
      socket.reset();
    }
    return false;
  }
};

keeper_connection& connection() {
  static keeper_connection one;
  return one;
}

} // namespace

void start_keeper() {
  auto& x = connection();
  std::lock_guard lock{x.mutex};
  x.start();
}

bool own_programs(const std::string& directory) {
  auto& x = connection();
  {
    std::lock_guard lock{x.mutex};
    if (x.locked)
      return true;
  }
  owned_fd opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!opened)
    return true;
  if (::flock(opened.get(), LOCK_EX | LOCK_NB) != 0)
    return errno != EWOULDBLOCK;
  x.send(request::lock, {opened.get()});
  std::lock_guard lock{x.mutex};
  x.locked = std::move(opened); // for the next keeper, should this one be killed
  return true;
}

bool start_guard(const launch_plan& plan, int node, int lease) {
  const owned_fd text{::memfd_create("overwatch-plan", MFD_CLOEXEC)};
  const auto bytes = encode(plan);
  if (!text || ::write(text.get(), bytes.data(), bytes.size()) != static_cast<ssize_t>(bytes.size()))
    return false;
  std::vector<int> descriptors{text.get(), node, plan.standard[0], plan.standard[1], plan.standard[2]};
  if (lease >= 0)
    descriptors.push_back(lease);
  return connection().send(request::program, descriptors);
}

} // namespace overwatch
