#pragma once

#include <caf/resumable.hpp>

#include <chrono>
#include <utility>

namespace overwatch {

/// A scheduler policy under which a busy actor yields its thread after a time slice, between two messages. CAF can
/// limit only the number of messages. A few large batches would then keep a node's only scheduler thread from Raft's
/// heartbeats for longer than an election timeout.
///
/// The coordinator must resume actors for one message at a time. Each scheduler thread has its own instance.
template <class Policy>
class time_sliced : public Policy {
public:
  template <class Worker>
  caf::resumable* dequeue(Worker* self) {
    if (continued_ != nullptr)
      return std::exchange(continued_, nullptr);
    auto* const actor = Policy::dequeue(self);
    slice_end_ = clock::now() + slice;
    return actor;
  }

  template <class Worker>
  void resume_job_later(Worker* self, caf::resumable* actor) {
    if (clock::now() < slice_end_)
      continued_ = actor;
    else
      Policy::resume_job_later(self, actor);
  }

private:
  using clock = std::chrono::steady_clock;

  static constexpr std::chrono::milliseconds slice{10};

  caf::resumable* continued_ = nullptr; // has further messages, and time left
  clock::time_point slice_end_;
};

} // namespace overwatch
