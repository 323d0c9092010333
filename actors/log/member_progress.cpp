#include "actors/log/member_progress.hpp"

namespace overwatch {

void member_progress::sample(uint64_t match_index, uint64_t last_index, log_time now) {
  // The first match index shows where the member was, not that it has moved.
  const auto has_advanced = match_index_ > 0 && match_index > match_index_;
  if (has_advanced || match_index >= last_index || (!round_ && match_index_ > 0))
    advanced_at_ = now;
  if (round_ && match_index >= round_->last_index) {
    was_slow_ = now - round_->began > prompt_round || (was_slow_ && !has_advanced);
    round_.reset();
  } else if (!round_ && has_advanced) {
    was_slow_ = false; // a whole round has passed between two samples
  }
  match_index_ = match_index;
  if (!round_ && match_index < last_index)
    round_ = round{last_index, now};
}

} // namespace overwatch
