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
  const auto oldest = find(list, now);
  created_at_.reset();
  if (!oldest)
    return oldest.error();
  const auto& task = *oldest;
  if (!task)
    return 0.0;
  created_at_ = task->spec.created_at;
  const std::chrono::duration<double> waited = now - task->state.queued_at.value_or(task->spec.created_at);
  return std::max(0.0, waited.count());
}

void oldest_waiting::note_empty_queue(timestamp now) {
  created_at_.reset();
  none_before_ = now - search_precision;
}

oldest_waiting::found_task oldest_waiting::find(const lister& list, timestamp now) {
  const auto began = clock_();
  const auto may_be_full = began >= next_full_search_;
  if (created_at_ && (was_full_ || !may_be_full))
    if (auto same = newest_queued(list, created_at_, *created_at_ + timestamp::duration{1}); !same || *same)
      return same;
  auto result = search(list, may_be_full ? std::nullopt : none_before_, now);
  was_full_ = may_be_full;
  if (const auto ended = clock_(); was_full_)
    next_full_search_ = ended + std::min<steady_time::duration>((ended - began) * pause_factor, longest_pause);
  return result;
}

// Among the tasks that were created from `begin` on.
oldest_waiting::found_task oldest_waiting::search(const lister& list, std::optional<timestamp> begin, timestamp now) {
  auto first = newest_queued(list, begin, now + search_precision);
  if (first && !*first)
    note_empty_queue(now);
  if (!first || !*first)
    return first;
  auto oldest = std::move(**first);
  auto age = [&] { return std::max<timestamp::duration>(now - oldest.spec.created_at, search_precision); };
  while (!begin || oldest.spec.created_at - *begin > std::max<timestamp::duration>(search_precision, age() / 20)) {
    // Twice as far back each time until there is none; then halfway.
    auto end = begin ? *begin + (oldest.spec.created_at - *begin) / 2 : oldest.spec.created_at - age();
    if (!begin && none_before_ && *none_before_ <= oldest.spec.created_at)
      end = *none_before_; // probably there is still none
    auto older = newest_queued(list, begin, end);
    if (!older)
      return older;
    if (*older)
      oldest = std::move(**older);
    else
      begin = end;
  }
  none_before_ = begin;
  return std::optional{std::move(oldest)};
}

} // namespace overwatch::monitors
