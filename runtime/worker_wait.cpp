#include "runtime/worker_wait.hpp"

#include "config/log/log.hpp"
#include "runtime/node_signals.hpp"

#include <caf/scoped_actor.hpp>

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds longest_worker_wait{8'000}; // Docker kills a container after 10 s
constexpr milliseconds worker_poll_interval{20};

// A wrapper such as `npm run` passes on the Ctrl-C that the terminal has already sent to its whole process group.
constexpr milliseconds same_interrupt_time{100};

} // namespace

void wait_for_workers(caf::actor_system& system, const root_actor& root, milliseconds drain_timeout) {
  using clock = std::chrono::steady_clock;
  const caf::scoped_actor self{system};
  const auto begin = clock::now();
  const auto limit = std::min(drain_timeout, longest_worker_wait);
  uint64_t attempts = 0;
  const auto* reason = "time limit";
  for (auto left = limit; left.count() > 0; left = limit - std::chrono::ceil<milliseconds>(clock::now() - begin)) {
    const auto is_first = attempts == 0;
    self->request(root, left, pause_before_stop{})
      .receive([&](uint64_t count) { attempts = count; }, [](const caf::error&) {}); // the last count stays
    if (attempts == 0)
      return;
    if (is_first)
      log_line(severity::info, "node", "waiting for the attempts of attached workers; Ctrl-C ends the wait",
               {{"attempts", attempts}, {"limit_s", limit / std::chrono::seconds{1}}});
    if (node_signals::is_interrupted_within(worker_poll_interval) && clock::now() - begin > same_interrupt_time) {
      reason = "interrupted";
      break;
    }
  }
  if (attempts > 0)
    log_line(
      severity::info, "node",
      "attempts of attached workers are still running; they are repeated unless their workers outlast the restart",
      {{"attempts", attempts}, {"reason", reason}});
}

} // namespace overwatch
