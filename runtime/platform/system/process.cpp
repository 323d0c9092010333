#include "runtime/platform/system/process.hpp"

#include "config/fs/durable_files.hpp"
#include "config/settings/env_file.hpp"
#include "runtime/platform/system/guard.hpp"
#include "runtime/platform/system/keeper.hpp"
#include "runtime/platform/system/process_launch.hpp"
#include "runtime/platform/system/process_memory.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

namespace overwatch {

namespace {

using std::chrono::steady_clock;

constexpr size_t piece_bytes = 64 * 1024;
// What a pipe can hold at most for an unprivileged program: nothing that ended has written more than this.
constexpr size_t drain_bytes = 1024 * 1024;
// How long a machine that is busy may take for what costs a guard nothing, and for a new process.
constexpr milliseconds guard_delay{1000};
constexpr milliseconds start_limit{30'000};
constexpr uint64_t account_block = 512; // what the kernel counts a process's reads and writes in

std::string error_text() { return std::generic_category().message(errno); }

owned_fd above_standard(int fd) {
  owned_fd low{fd};
  return owned_fd{fd < 0 ? -1 : ::fcntl(fd, F_DUPFD_CLOEXEC, 3)};
}

// A file in memory instead of a pipe: a program that does not read its input costs nothing, and one that
// closes it early sends no SIGPIPE.
owned_fd input_of(const std::string& text) {
  auto result = above_standard(::memfd_create("overwatch-input", MFD_CLOEXEC));
  if (result && !write_all(result.get(), text))
    return {};
  if (result)
    ::lseek(result.get(), 0, SEEK_SET);
  return result;
}

std::string make_directory(const launch_plan& plan, std::string& path) {
  std::error_code error;
  auto base = std::filesystem::temp_directory_path(error);
  path = (error ? std::filesystem::path{"/tmp"} : base) / "overwatch-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) {
    path.clear();
    return "cannot create a temporary directory: " + error_text();
  }
  if (plan.switch_user && ::chown(path.c_str(), plan.identity.user, plan.identity.group) != 0)
    return "cannot make the command's user the owner of the temporary directory: " + error_text();
  return {};
}

std::string choose_user(const process_options& options, launch_plan& plan, std::string& home) {
  auto identity = find_user(options.user);
  if (identity)
    home = identity->home;
  if (options.user.empty())
    return {};
  if (!identity)
    return "user \"" + options.user + "\" does not exist on this machine";
  if (identity->user == ::geteuid())
    return {};
  if (::geteuid() != 0)
    return "user \"" + options.user + "\" requires a node that runs as root";
  plan.switch_user = true;
  plan.identity = std::move(*identity);
  return {};
}

void take(const std::optional<guard_report>& report, process_end& end) {
  if (!report) {
    end.signal = SIGKILL;
    end.lost = "its guard process was killed";
    return;
  }
  if (report->lease_ended)
    end.lost = "the node's lease expired, so another node may run the task";
  const auto& used = report->used;
  end.survivors = report->survivors;
  end.signal = WIFSIGNALED(report->status) ? WTERMSIG(report->status) : 0;
  end.exit_status = WIFEXITED(report->status) ? WEXITSTATUS(report->status) : 0;
  auto seconds = [](const timeval& t) { return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6; };
  end.user_cpu_s = seconds(used.ru_utime);
  end.system_cpu_s = seconds(used.ru_stime);
  auto peak = static_cast<uint64_t>(used.ru_maxrss) * 1024;
  end.peak_memory_bytes = peak > report->own_memory_bytes ? peak : 0;
  end.read_bytes = static_cast<uint64_t>(used.ru_inblock) * account_block;
  end.written_bytes = static_cast<uint64_t>(used.ru_oublock) * account_block;
}

} // namespace

process::~process() {
  if (guard_) {
    ::shutdown(guard_.get(), SHUT_WR);
    next_report(kill_limit + guard_delay);
    forget_guard();
  }
  std::error_code ignored;
  if (!temporary_.empty())
    std::filesystem::remove_all(temporary_, ignored);
}

std::string process::start(const process_options& options) {
  counts_ = !options.serves_node;
  may_leave_writers_ = options.leaves_running && !options.serves_node;
  if (options.argv.empty() || options.argv[0].empty())
    return "the command's argv is empty";
  launch_plan plan;
  std::string home = "/";
  if (auto error = choose_user(options, plan, home); !error.empty())
    return error;

  auto environment = options.environment;
  environment.emplace("PATH", default_path);
  environment.emplace("HOME", home);
  environment.emplace("LANG", "C.UTF-8");
  if (const auto* other = ::getenv("TMPDIR"); other != nullptr && ::access("/tmp", W_OK) != 0)
    environment.emplace("TMPDIR", other);
  if (auto error = add_environment_file(options.environment_file, environment); !error.empty())
    return "environment-file " + error;
  for (const auto& secret : options.secrets)
    secrets_.add(secret);
  masks_[0] = masks_[1] = secrets_;
  const auto& path = environment["PATH"];
  plan.program = find_program(options.argv[0], path);
  if (plan.program.empty())
    return "program \"" + options.argv[0] + "\" is not in PATH (" + path + ")";
  plan.arguments = options.argv;
  for (const auto& [name, value] : environment)
    plan.environment.push_back(name + "=" + value);
  plan.limits = limits_of(options);
  plan.leaves_running = options.leaves_running;
  inherit_priority(plan);
  plan.directory = options.directory;
  if (plan.directory.empty()) {
    if (auto error = make_directory(plan, temporary_); !error.empty())
      return error;
    plan.directory = temporary_;
  }
  plan.directory = std::filesystem::absolute(plan.directory).string(); // who starts it stands elsewhere

  auto input =
    options.input_from < 0 ? input_of(options.input) : owned_fd{::fcntl(options.input_from, F_DUPFD_CLOEXEC, 3)};
  owned_fd writing[2];
  for (int i = 0; i < 2; ++i) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
      return "cannot create a pipe for the command's output: " + error_text();
    streams_[i] = owned_fd{ends[0]};
    writing[i] = above_standard(ends[1]);
    ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  }
  if (!input || !writing[0] || !writing[1])
    return "cannot open a file descriptor for the command: " + error_text();
  plan.standard[0] = input.get();
  plan.standard[1] = writing[0].get();
  plan.standard[2] = writing[1].get();

  return connect(plan, options.lease);
}

std::string process::add_environment_file(const std::string& path, std::map<std::string, std::string>& environment) {
  std::string error;
  if (path.empty())
    return error;
  file_variables_ = read_command_environment(path, environment, error);
  for (const auto& [name, value] : file_variables_) {
    if (name.rfind("OVERWATCH_", 0) != 0 || environment.count(name) == 0)
      environment[name] = value;
    secrets_.add(value);
  }
  return error;
}

secret_mask process::take_secrets() {
  masks_[1] = {};
  return std::exchange(masks_[0], {});
}

std::string process::connect(const launch_plan& plan, int lease) {
  for (auto tries = 0; tries < 2; ++tries) { // the keeper may be killed with the request in its hands
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
      return "cannot create a socket for the new process: " + error_text();
    {
      const std::lock_guard lock{mutex_};
      guard_ = owned_fd{ends[0]};
    }
    running_ += counts_ ? 1 : 0;
    {
      const owned_fd there{ends[1]};
      if (!start_guard(plan, there.get(), lease)) {
        auto problem = "cannot create a process: " + error_text();
        forget_guard();
        return problem;
      }
    }
    if (auto report = next_report(start_limit)) {
      leader_ = report->program;
      auto problem = sentence_for(plan, report->failure);
      if (!problem.empty())
        forget_guard();
      return problem;
    }
    forget_guard();
  }
  return "cannot create a process: it did not start in time";
}

/// Nothing when the guard is gone, or says nothing for `limit`.
std::optional<guard_report> process::next_report(milliseconds limit) {
  pollfd waited{guard_.get(), POLLIN, 0};
  while (::poll(&waited, 1, static_cast<int>(limit.count())) < 0 && errno == EINTR) {
  }
  guard_report report;
  if (waited.revents != 0 && ::recv(guard_.get(), &report, sizeof(report), MSG_DONTWAIT) == sizeof(report))
    return report;
  return std::nullopt;
}

void process::kill() {
  const std::lock_guard lock{mutex_};
  if (guard_)
    tell(SIGKILL);
}

void process::forget_guard() {
  const std::lock_guard lock{mutex_};
  guard_.reset();
  running_ -= counts_ ? 1 : 0;
}

void process::tell(int signal) const { ::send(guard_.get(), &signal, sizeof(signal), MSG_NOSIGNAL); }

process_end process::run(int stop_fd, const on_output& output) {
  const auto pass_on = [&](stream from, std::string_view bytes) {
    if (!bytes.empty())
      output(from, bytes);
  };
  const on_output masked = [&](stream from, std::string_view bytes) {
    pass_on(from, masks_[static_cast<size_t>(from)].feed(bytes));
  };
  process_end end;
  auto started = steady_clock::now();
  steady_clock::time_point kill_at{};
  bool killed = false;
  memory_watch memory{leader_};
  std::vector<char> piece(piece_bytes);
  pollfd waited[4] = {
    {streams_[0].get(), POLLIN, 0}, {streams_[1].get(), POLLIN, 0}, {guard_.get(), POLLIN, 0}, {stop_fd, POLLIN, 0}};
  while (waited[2].revents == 0) {
    memory.look();
    auto timeout = memory.until_next();
    if (end.stopped && !killed) {
      auto left = std::chrono::ceil<milliseconds>(kill_at - steady_clock::now()).count();
      timeout = std::min(timeout, static_cast<int>(std::max<int64_t>(left, 0)));
    }
    if (::poll(waited, 4, timeout) < 0 && errno != EINTR)
      break; // out of kernel memory: the program is killed below
    for (int i = 0; i < 2; ++i) {
      if (waited[i].revents == 0)
        continue;
      auto n = ::read(waited[i].fd, piece.data(), piece.size());
      if (n > 0)
        masked(static_cast<stream>(i), {piece.data(), static_cast<size_t>(n)});
      else if (n == 0)
        waited[i].fd = -1; // closed: the program may go on without it
    }
    if (waited[3].revents != 0) {
      end.stopped = true;
      kill_at = steady_clock::now() + term_grace;
      waited[3] = {-1, 0, 0};
      tell(SIGTERM);
    }
    if (end.stopped && !killed && steady_clock::now() >= kill_at) {
      killed = true;
      tell(SIGKILL);
    }
  }
  if (waited[2].revents == 0)
    tell(SIGKILL);
  take(next_report(kill_limit + guard_delay), end);
  drain(masked);
  for (const auto from : {stream::output, stream::error})
    pass_on(from, masks_[static_cast<size_t>(from)].finish());
  forget_guard();
  end.peak_memory_bytes = std::max(end.peak_memory_bytes, memory.peak());
  end.elapsed_s = std::chrono::duration<double>(steady_clock::now() - started).count();
  if (may_leave_writers_ && !end.stopped)
    discard_further_output();
  return end;
}

// A background process that still has a pipe would be killed by SIGPIPE at its next write. The pipe gets a reader that
// outlives the node and ends with the last writer.
void process::discard_further_output() {
  constexpr int guard_exit_ms = 100; // the guard has the pipes too, and closes them right after its report
  for (const auto& pipe : streams_) {
    pollfd closed{pipe.get(), 0, 0};
    if (::poll(&closed, 1, guard_exit_ms) > 0)
      continue;
    ::fcntl(pipe.get(), F_SETFL, 0);
    process_options options;
    options.argv = {"/bin/sh", "-c", "exec 3<&0 >/dev/null 2>&1; cat <&3 &"};
    options.directory = "/";
    options.input_from = pipe.get();
    options.serves_node = true;
    options.leaves_running = true;
    if (process reader; reader.start(options).empty())
      reader.run(-1, [](stream, std::string_view) {});
  }
}

/// What is left in the pipes; never waits.
void process::drain(const on_output& output) {
  std::vector<char> piece(piece_bytes);
  for (int i = 0; i < 2; ++i) {
    for (size_t taken = 0; taken < drain_bytes;) {
      auto n = ::read(streams_[i].get(), piece.data(), piece.size());
      if (n <= 0)
        break;
      taken += static_cast<size_t>(n);
      output(static_cast<stream>(i), {piece.data(), static_cast<size_t>(n)});
    }
  }
}

} // namespace overwatch
