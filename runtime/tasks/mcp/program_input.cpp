#include "runtime/tasks/mcp/program_input.hpp"

#include "config/fs/thread_name.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace overwatch::mcp {

namespace {

constexpr int look_for_end_ms = 100; // while the program does not read

} // namespace

program_input::program_input(owned_fd pipe, std::function<void()> on_end)
  : pipe_{std::move(pipe)}, on_end_{std::move(on_end)}, thread_{[this] {
      name_this_thread("mcp-input");
      run();
    }} {}

program_input::~program_input() {
  {
    const std::lock_guard lock{mutex_};
    ended_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

bool program_input::send(std::string_view text) {
  {
    const std::lock_guard lock{mutex_};
    if (ended_ || waiting_.size() + being_written_ + text.size() > most_waiting)
      return false;
    waiting_ += text;
  }
  changed_.notify_all();
  return true;
}

void program_input::run() {
  std::unique_lock lock{mutex_};
  while (!ended_) {
    changed_.wait(lock, [this] { return ended_ || !waiting_.empty(); });
    auto text = std::exchange(waiting_, {});
    being_written_ = text.size();
    lock.unlock();
    auto taken = write(text);
    lock.lock();
    being_written_ = 0;
    if (taken || std::exchange(ended_, true))
      continue;
    lock.unlock();
    on_end_();
    return;
  }
}

// False when it has not been taken whole: nothing behind half a message would be understood.
bool program_input::write(std::string_view text) const {
  while (!text.empty()) {
    auto n = ::write(pipe_.get(), text.data(), text.size());
    if (n > 0) {
      text.remove_prefix(static_cast<size_t>(n));
      continue;
    }
    if ((errno != EAGAIN && errno != EINTR) || has_ended())
      return false;
    pollfd waited{pipe_.get(), POLLOUT, 0};
    ::poll(&waited, 1, look_for_end_ms);
  }
  return true;
}

bool program_input::has_ended() const {
  const std::lock_guard lock{mutex_};
  return ended_;
}

} // namespace overwatch::mcp
