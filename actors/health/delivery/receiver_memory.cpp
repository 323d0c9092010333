#include "actors/health/delivery/receiver_memory.hpp"

#include "messages/monitor.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <chrono>

namespace overwatch {

const alert_word* receiver_memory::expected() const {
  if (!pending.empty())
    return &pending.back().word;
  return accepted ? &*accepted : nullptr;
}

bool receiver_memory::may_be_firing() const {
  const auto* word = expected();
  return needs_retry() || (word != nullptr && word->severity != health_status::healthy);
}

// A new leader may learn of the ends of several tasks in any order.
void receiver_memory::finish(const task_id& task, bool completed, const std::string& why, timestamp now) {
  const auto found = std::ranges::find_if(pending, [&](const auto& x) { return x.task == task; });
  if (found == pending.end())
    return;
  if (completed) {
    accepted = found->word;
    accepted_at = now;
    rejections = 0;
    error.clear();
    is_inherited = false;
  } else {
    if (rejections++ == 0)
      first_rejected_at = now;
    last_rejected_at = now;
    error = why;
  }
  pending.erase(completed ? pending.begin() : found, found + 1); // a task runs only after the earlier ones have ended
}

void receiver_memory::move_times(std::chrono::microseconds by) {
  if (accepted)
    accepted->time += by;
  for (auto& x : pending)
    x.word.time += by;
  for (auto* time : {&accepted_at, &first_rejected_at, &last_rejected_at, &free_since})
    if (*time != timestamp{})
      *time += by;
}

} // namespace overwatch
