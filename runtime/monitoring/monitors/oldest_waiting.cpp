#include "runtime/monitoring/monitors/oldest_waiting.hpp"

#include "messages/error_code.hpp"

#include <algorithm>

namespace overwatch::monitors {

namespace {

constexpr std::chrono::seconds search_precision{1};

// The newest queued task that was created from `begin` on and before `end`.
caf::expected<std::optional<task_record>> newest_queued(const oldest_waiting::lister& list,
                                                        std::optional<timestamp> begin, timestamp end) {
  list_request request;
  request.filter.statuses = {task_status::queued};
  request.filter.created_from = begin;
  request.filter.created_to = end;
  request.limit = 1;
  auto page = list(request);
  if (!page)
    return std::move(page.error());
  if (page->tasks.empty() && page->cut_short)
    return make_error(ec::timed_out, "timed out listing the waiting tasks");
  return page->tasks.empty() ? std::optional<task_record>{} : std::optional{std::move(page->tasks.front())};
}

} // namespace

caf::expected<double> oldest_waiting::seconds(const lister& list, timestamp now) {
  if (created_at_) {
    const auto same = newest_queued(list, created_at_, *created_at_ + timestamp::duration{1});
    if (!same)
      return same.error();
    if (*same) {
      remember(same, now);
      return result_;
    }
    created_at_.reset();
  }
  if (const auto began = clock_(); began >= next_search_) {
    remember(search(list, now), now);
    const auto ended = clock_();
    next_search_ = ended + std::min<steady_time::duration>((ended - began) * pause_factor, longest_pause);
  }
  return result_;
}

void oldest_waiting::forget() {
  created_at_.reset();
  none_before_.reset();
  next_search_ = {};
}

void oldest_waiting::remember(const found_task& oldest, timestamp now) {
  if (!oldest) {
    result_ = oldest.error();
  } else if (const auto& task = *oldest) {
    created_at_ = task->spec.created_at;
    const std::chrono::duration<double> waited = now - task->state.queued_at.value_or(task->spec.created_at);
    result_ = std::max(0.0, waited.count());
  } else {
    result_ = 0.0;
  }
}

oldest_waiting::found_task oldest_waiting::search(const lister& list, timestamp now) {
  auto first = newest_queued(list, {}, now + search_precision);
  if (!first || !*first)
    return first;
  auto oldest = std::move(**first);
  auto age = [&] { return std::max<timestamp::duration>(now - oldest.spec.created_at, search_precision); };
  auto end = none_before_.value_or(oldest.spec.created_at - age()); // examined again: tasks can return to the queue
  none_before_.reset();
  while (!none_before_ ||
         oldest.spec.created_at - *none_before_ > std::max<timestamp::duration>(search_precision, age() / 20)) {
    auto older = newest_queued(list, {}, end);
    if (!older)
      return older;
    if (*older)
      oldest = std::move(**older);
    else
      none_before_ = end;
    // Twice as far back each time until there is none; then halfway.
    end = none_before_ ? *none_before_ + (oldest.spec.created_at - *none_before_) / 2 : oldest.spec.created_at - age();
  }
  return std::optional{std::move(oldest)};
}

} // namespace overwatch::monitors
