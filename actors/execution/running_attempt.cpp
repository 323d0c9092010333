#include "actors/execution/running_attempt.hpp"

#include "actors/state/values/keys.hpp"
#include "messages/exclusive_names.hpp"

#include <algorithm>

namespace overwatch {

attempt_outcome outcome_for(const attempt_name& name, outcome how, partition_id partition) {
  attempt_outcome result;
  result.id = name.id;
  result.fence = name.fence;
  result.partition = partition;
  result.kind = how.kind;
  result.message = std::move(how.message);
  result.retryable = how.retryable;
  result.retry_after = how.retry_after;
  result.usage = how.usage;
  if (!how.result.empty())
    result.result = std::make_shared<const std::string>(std::move(how.result));
  return result;
}

running_attempt::running_attempt(assignment&& what, uint64_t worker, std::shared_ptr<attempt_report> report,
                                 time_point now, timestamp wall)
  : what_{std::move(what)}, worker_{worker}, report_{std::move(report)}, began_{wall},
    timeout_at_{now + what_.task.spec->timeout} {
  set_deadline(what_.task.spec->deadline, now, wall);
}

running_attempt::time_point running_attempt::set_deadline(std::optional<timestamp> deadline, time_point now,
                                                          timestamp wall) {
  deadline_ = deadline;
  limit_ = deadline ? std::min<time_point>(timeout_at_, now + (*deadline - wall)) : timeout_at_;
  limit_cause_ = limit_ < timeout_at_ ? cancellation::cause::deadline : cancellation::cause::timeout;
  return limit_;
}

void running_attempt::time_from(time_point begin, time_point now, timestamp wall) {
  timeout_at_ = begin + what_.task.spec->timeout;
  set_deadline(deadline_, now, wall);
}

bool running_attempt::request_stop(cancellation::cause why, time_point abandon_at) {
  if (is_stopping())
    return false;
  stop_->request(why);
  abandon_at_ = abandon_at;
  return true;
}

std::optional<attempt_progress> running_attempt::take_progress(const std::function<timestamp()>& clock) {
  auto content = report_->take();
  if (content.empty())
    return std::nullopt;
  attempt_progress result{what_.task.spec->id, what_.fence, content.has_progress, 0, {}, std::move(content.lines)};
  if (content.has_progress) {
    result.percent = percent_ = content.percent;
    result.message = message_ = content.message;
  }
  if (content.dropped) {
    log_entry note;
    note.time = clock();
    note.level = log_level::warning;
    note.message = std::to_string(content.dropped) + " lines exceeded the live event rate; read them in the task log";
    result.lines.insert(result.lines.begin(), std::move(note));
    lines_ += content.dropped - 1; // the note takes the number of the last of them
  }
  for (auto& line : result.lines) {
    line.attempt = what_.fence.attempt;
    line.sequence = keys::sequence_of_line(line.attempt, std::min<uint64_t>(++lines_, UINT32_MAX));
  }
  return result;
}

attempt_outcome running_attempt::outcome_of(const outcome& how, time_point now, bool lacks_lease) const {
  auto result = outcome_for(attempt_of(what_), how, what_.partition);
  result.percent = percent_;
  result.progress = message_;
  result.started_at = began_;
  auto cause = stop_->requested();
  if (how.kind == violation::none) {
    if (now < limit_)
      return result;
    cause = limit_cause_; // a success after the time limit does not count
    result.result.reset();
  }
  switch (cause) {
  case cancellation::cause::none:
    // Lost without a lease: the guard was faster than this pool.
    result.requeue = how.released || (how.kind == violation::lost && lacks_lease);
    break;
  case cancellation::cause::cancelled:
  case cancellation::cause::stale:
  case cancellation::cause::gate:
    break;
  case cancellation::cause::timeout:
    result.kind = violation::timeout;
    result.message = "timed out after " + std::to_string(what_.task.spec->timeout.count()) + " ms";
    break;
  case cancellation::cause::deadline:
    result.kind = violation::timeout;
    result.retryable = false;
    result.message = "the deadline passed while the task was running";
    break;
  case cancellation::cause::shutdown:
    result.requeue = true;
  }
  if (how.message == handler_runs_on_message)
    result.message = how.message;
  return result;
}

} // namespace overwatch
