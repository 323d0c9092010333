#include "actors/log/applying_entry.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <exception>
#include <string_view>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};

thread_local const applying_entry* entry_in_progress = nullptr;
std::array<struct sigaction, NSIG> earlier_actions;

// The earlier action, which is the default or a sanitizer's, gets the signal when this handler returns.
void name_entry_and_crash(int number) {
  if (entry_in_progress != nullptr)
    entry_in_progress->report();
  ::sigaction(number, &earlier_actions[static_cast<size_t>(number)], nullptr);
  (void)::raise(number);
}

bool handle_fatal_signals() {
  struct sigaction action = {};
  action.sa_handler = name_entry_and_crash;
  action.sa_flags = SA_ONSTACK;
  for (const auto number : fatal_signals)
    ::sigaction(number, &action, &earlier_actions[static_cast<size_t>(number)]);
  return true;
}

/// Lets the handler run on a thread whose stack has overflowed.
class signal_stack {
public:
  signal_stack() {
    if (stack_t present{}; ::sigaltstack(nullptr, &present) != 0 || (present.ss_flags & SS_DISABLE) == 0)
      return;
    memory_.resize(64 * 1024);
    const stack_t own{memory_.data(), 0, memory_.size()};
    ::sigaltstack(&own, nullptr);
  }
  ~signal_stack() {
    if (const stack_t none{nullptr, SS_DISABLE, 0}; !memory_.empty())
      ::sigaltstack(&none, nullptr);
  }
  signal_stack(const signal_stack&) = delete;
  signal_stack& operator=(const signal_stack&) = delete;

private:
  std::vector<char> memory_;
};

} // namespace

applying_entry::applying_entry(partition_id partition, uint64_t index)
  : partition_{partition}, index_{index}, exceptions_{std::uncaught_exceptions()}, outer_{std::exchange(
                                                                                     entry_in_progress, this)} {
  [[maybe_unused]] static const bool is_handled = handle_fatal_signals();
  thread_local const signal_stack stack;
}

applying_entry::~applying_entry() {
  if (std::uncaught_exceptions() > exceptions_)
    report();
  entry_in_progress = outer_;
}

void applying_entry::report() const {
  std::array<char, 512> text{};
  auto* end = text.data();
  const auto add = [&](std::string_view words) { end = std::ranges::copy(words, end).out; };
  const auto add_entry = [&] {
    end = std::to_chars(end, text.data() + text.size(), partition_).ptr;
    add(":");
    end = std::to_chars(end, text.data() + text.size(), index_).ptr;
  };
  add("overwatch: crashed while applying the Raft log entry ");
  add_entry();
  add(" (partition:index); please report this. If every start ends at this entry, stop all nodes and run "
      "`overwatch store recover --skip-entry ");
  add_entry();
  add("` on one of them.\n");
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), static_cast<size_t>(end - text.data()));
}

} // namespace overwatch
