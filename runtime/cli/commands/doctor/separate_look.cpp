#include "runtime/cli/commands/doctor/separate_look.hpp"

#include "config/fs/durable_files.hpp"
#include "config/text/json.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <exception>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace overwatch::cli::doctor {

namespace {

using steady = std::chrono::steady_clock;

constexpr int patience = 50; // times two milliseconds, for one that was killed

// Whoever waits for the end of our output, or of the pipe of another look, must not wait for one that hangs.
void leave_files(int answer) {
  const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    ::dup2(nothing, stream);
  const auto own = static_cast<unsigned>(answer);
  if (own > STDERR_FILENO + 1)
    ::close_range(STDERR_FILENO + 1, own - 1, 0);
  ::close_range(own + 1, ~0U, 0);
}

[[noreturn]] void look_and_end(const separate_look::function& look, int answer) {
  leave_files(answer);
  try {
    ::_exit(overwatch::write_all(answer, json_of(look())) ? 0 : 1);
  } catch (const std::exception&) {
    ::_exit(1);
  }
}

std::string read_until_end(int from, steady::time_point until) {
  std::string result;
  std::array<char, 4'096> buffer{};
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - steady::now());
    pollfd ready{from, POLLIN, 0};
    if (::poll(&ready, 1, static_cast<int>(std::max<int64_t>(left.count(), 0))) <= 0)
      return {};
    const auto size = ::read(from, buffer.data(), buffer.size());
    if (size <= 0)
      return result;
    result.append(buffer.data(), static_cast<size_t>(size));
  }
}

} // namespace

separate_look::separate_look(const function& look) {
  std::array<int, 2> ends{-1, -1};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return;
  answer_ = owned_fd{ends[0]};
  const owned_fd write_end{ends[1]};
  process_ = ::fork();
  if (process_ == 0)
    look_and_end(look, write_end.get());
}

separate_look::separate_look(separate_look&& other) noexcept
  : process_{std::exchange(other.process_, -1)}, answer_{std::move(other.answer_)} {}

separate_look::~separate_look() {
  if (process_ <= 0)
    return;
  ::kill(process_, SIGKILL);
  // One that hangs in the kernel ends when it can, as a child of init.
  for (int i = 0; i < patience && ::waitpid(process_, nullptr, WNOHANG) == 0; ++i)
    ::poll(nullptr, 0, 2);
}

std::optional<boost::json::value> separate_look::await(steady::time_point until) {
  return !answer_ ? std::nullopt : parse_json(read_until_end(answer_.get(), until));
}

} // namespace overwatch::cli::doctor
