#include "http/api/retry_plan.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <ranges>
#include <utility>

namespace overwatch::http {

namespace {

constexpr size_t usual_requests = 5;
constexpr size_t max_unique_key_bytes = size_t{64} << 20U;
constexpr size_t unique_key_overhead = 96; // bytes of an entry in the map

} // namespace

std::string to_string(const retry_cursor& x) {
  if (x.interval.count() == 0)
    return to_string(inverted(x.last));
  auto text = to_string(x.after.second);
  for (const auto number : {x.after.first.time_since_epoch(), x.created_to.time_since_epoch(), x.delay, x.interval})
    text += '_' + std::to_string(number.count());
  return text;
}

std::optional<retry_cursor> parse_retry_cursor(std::string_view text) {
  const auto id_text = text.substr(0, text.find('_'));
  const auto id = parse_task_id(id_text);
  text.remove_prefix(id_text.size());
  std::array<std::chrono::microseconds, 4> numbers{};
  for (auto& number : numbers) {
    int64_t value = 0;
    if (text.empty() || text.front() != '_')
      return std::nullopt;
    const auto read = std::from_chars(text.data() + 1, text.data() + text.size(), value);
    if (read.ec != std::errc{})
      return std::nullopt;
    text.remove_prefix(static_cast<size_t>(read.ptr - text.data()));
    number = std::chrono::microseconds{value};
  }
  const auto is_delay = [](std::chrono::microseconds x) { return x.count() >= 0 && x <= task_limits::max_timeout; };
  if (!id || !text.empty() || !is_delay(numbers[2]) || !is_delay(numbers[3]))
    return std::nullopt;
  return retry_cursor{{timestamp{numbers[0]}, *id}, timestamp{numbers[1]}, numbers[2], numbers[3]};
}

void retry_plan::add(const task_spec& spec, bool selected) {
  if (cursor_ && spec.created_at >= cursor_->created_to)
    return;
  bulk_task task{spec};
  if (spec.origin.kind == origin_kind::schedule && !spec.placement.node.empty())
    task.unique_key.clear(); // the runs on one node share it, and none of them supersedes another
  const auto position = task.position;
  ++seen_;
  newest_creation_ = std::max(newest_creation_, spec.created_at);
  if (!task.unique_key.empty()) {
    const auto [newest, is_new] = newest_.try_emplace(task.unique_key, position);
    newest->second = std::max(newest->second, position);
    key_bytes_ += is_new ? task.unique_key.size() + unique_key_overhead : 0;
  }
  if (!selected || (cursor_ && position <= cursor_->after))
    return;
  oldest_.emplace_hint(oldest_.lower_bound(position), position, std::move(task)); // in front of its own retries
  keep_oldest(most_);
}

void retry_plan::keep_oldest(size_t count) {
  for (; oldest_.size() > count; ++left_for_later_)
    oldest_.erase(std::prev(oldest_.end()));
}

bool retry_plan::is_overfull() const { return key_bytes_ > max_unique_key_bytes; }

retry_plan::batch retry_plan::take(bool force, milliseconds spread) {
  keep_oldest(std::max<size_t>(usual_, seen_ / usual_requests));
  batch result;
  result.matched = oldest_.size();
  auto& tasks = result.tasks;
  tasks.reserve(oldest_.size());
  for (auto& [position, task] : std::views::reverse(oldest_)) // so the newest task of a chain of retries stays
    tasks.push_back(std::move(task));
  result.skipped = force ? 0 : remove_retried(tasks);
  std::ranges::reverse(tasks);
  result.superseded = std::erase_if(tasks, [this](const bulk_task& x) {
    return !x.unique_key.empty() && x.position.second != newest_.at(x.unique_key).second;
  });

  auto next = cursor_.value_or(retry_cursor{{}, newest_creation_ + std::chrono::microseconds{1}});
  if (const auto count = static_cast<int64_t>(tasks.size() + left_for_later_); !cursor_ && count > 0)
    next.interval = std::chrono::microseconds{spread} / count;
  for (auto& task : tasks) {
    task.delay = next.delay;
    next.delay = std::min<std::chrono::microseconds>(next.delay + next.interval, task_limits::max_timeout);
  }
  if (left_for_later_ > 0) {
    next.after = oldest_.rbegin()->first;
    next.last = oldest_.rbegin()->second.id;
    result.next = next;
  }
  return result;
}

} // namespace overwatch::http
