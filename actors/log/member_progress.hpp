#pragma once

#include "actors/seams/replicated_log.hpp"

#include <optional>

namespace overwatch {

/// How one member advances, as the leader samples it several times a second. Not thread-safe.
///
/// A round begins when the member lacks entries, and ends when it has acknowledged those. Rounds measure its lag in
/// time, because a number of entries means little: one entry can hold a byte or 32 MiB.
class member_progress {
public:
  static constexpr log_time prompt_round{2'000};
  static constexpr log_time stuck_after{30'000};

  /// A learner has to prove that it is prompt. `was_stuck` carries on what the previous leader had found.
  member_progress(bool is_voter, bool was_stuck, log_time now)
    : advanced_at_{was_stuck ? now - stuck_after : now}, was_slow_{!is_voter} {}

  /// `match_index` is 0 while the leader does not know it. `last_index` is the leader's.
  void sample(uint64_t match_index, uint64_t last_index, log_time now);

  /// For progress that the match index does not show, and for times in which none can be expected.
  void excuse(log_time now) { advanced_at_ = now; }

  /// Whether it makes new entries durable within `prompt_round`. A snapshot alone does not show that.
  bool is_prompt(log_time now) const { return !was_slow_ && (!round_ || now - round_->began <= prompt_round); }

  /// Whether it lacks entries and has not advanced for `stuck_after`.
  bool is_stuck(log_time now) const { return round_ && now - advanced_at_ >= stuck_after; }

private:
  struct round {
    uint64_t last_index = 0;
    log_time began{0};
  };

  uint64_t match_index_ = 0;
  std::optional<round> round_;
  log_time advanced_at_;
  bool was_slow_; // in its last round
};

} // namespace overwatch
