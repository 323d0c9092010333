#include "runtime/monitoring/monitors/oldest_waiting.hpp"

#include "messages/error_code.hpp"

#include <algorithm>

namespace overwatch::monitors {

namespace {

constexpr auto finest = std::chrono::seconds{1};

// The newest waiting task that was created before `end`.
caf::expected<std::optional<task_record>> newest_before(const oldest_waiting::lister& list, timestamp end) {
  list_request request;
  request.filter.statuses = {task_status::queued};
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

caf::expected<std::optional<timestamp>> oldest_waiting::find(const lister& list, timestamp now) {
  auto first = newest_before(list, now + finest);
  if (!first)
    return std::move(first.error());
  if (!*first)
    return std::optional<timestamp>{};
  auto oldest = std::move(**first);
  auto age = [&] { return std::max<timestamp::duration>(now - oldest.spec.created_at, finest); };
  auto end = none_before_; // looked at again: tasks can come back to the queue
  if (!end)
    end = oldest.spec.created_at - age();
  none_before_.reset();
  while (!none_before_ || oldest.spec.created_at - *none_before_ > std::max<timestamp::duration>(finest, age() / 20)) {
    auto older = newest_before(list, *end);
    if (!older)
      return std::move(older.error());
    if (*older)
      oldest = std::move(**older);
    else
      none_before_ = end;
    // Twice as far back each time until there is none; then halfway.
    end = none_before_ ? *none_before_ + (oldest.spec.created_at - *none_before_) / 2 : oldest.spec.created_at - age();
  }
  return std::optional{oldest.state.queued_at.value_or(oldest.spec.created_at)};
}

} // namespace overwatch::monitors
