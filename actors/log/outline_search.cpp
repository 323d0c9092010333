#include "actors/log/outline_search.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/search/outline_table.hpp"

#include <algorithm>

namespace overwatch {

namespace {

// A search keeps so many ids, a megabyte; when they are used up it reads again.
constexpr size_t max_found = 65'536;

task_id after(const task_id& id) { return id.low == ~0ULL ? task_id{id.high + 1, 0} : task_id{id.high, id.low + 1}; }

} // namespace

outline_search::outline_search(const store_reader& db, partition_id partition, outline_pattern wanted, task_id first,
                               task_id last, task_id before)
  : db_{db}, partition_{partition}, wanted_{std::move(wanted)}, first_{first}, last_{last}, before_{before} {
  open();
}

void outline_search::open() {
  auto scan = [this](uint64_t first, uint64_t last) {
    return db_.scan(key_space::state, keys::outlines(partition_, first, 0), keys::outlines(partition_, last, ~0ULL),
                    true);
  };
  without_time_ = scan(span_without_time, span_without_time);
  by_time_ = scan(outline_span(first_), outline_span(std::min(last_, before_)));
  kept_from_ = {};
}

// The end of the ids that blocks not read yet can have.
task_id outline_search::end_of_unread() const {
  if (without_time_->valid())
    return before_;
  if (by_time_->valid())
    return std::min(before_, end_of_span(keys::outlines_span(by_time_->key())));
  return {};
}

bool outline_search::read_on() {
  auto end = end_of_unread();
  if (!found_.empty() && !(found_.front() < end))
    return false;
  if (kept_from_ < end) {
    look_at_next();
    return true;
  }
  if (!found_.empty() || kept_from_.is_nil())
    return false;
  open();
  return true;
}

void outline_search::look_at_next() {
  auto& block = without_time_->valid() ? *without_time_ : *by_time_;
  outline_view{block.value()}.find(wanted_, [this](const task_id& id) {
    if (id < kept_from_ || !(id < before_))
      return;
    found_.push_back(id);
    std::push_heap(found_.begin(), found_.end());
  });
  block.next();
  if (found_.size() > 2 * max_found)
    leave_out_old_ones();
}

void outline_search::leave_out_old_ones() {
  auto last = found_.begin() + max_found - 1;
  std::nth_element(found_.begin(), last, found_.end(), [](const auto& x, const auto& y) { return y < x; });
  kept_from_ = *last;
  found_.erase(last + 1, found_.end());
  std::make_heap(found_.begin(), found_.end());
}

std::optional<task_id> outline_search::newest() const {
  return found_.empty() ? std::nullopt : std::optional{found_.front()};
}

void outline_search::pass_newest() {
  before_ = found_.front(); // it may be there twice
  while (!found_.empty() && found_.front() == before_)
    pop();
}

void outline_search::pass_newer_than(const task_id& id) {
  while (!found_.empty() && id < found_.front())
    pop();
}

void outline_search::pop() {
  std::pop_heap(found_.begin(), found_.end());
  found_.pop_back();
}

task_id outline_search::reached() const {
  auto end = std::max(end_of_unread(), kept_from_);
  return found_.empty() ? end : std::max(end, after(found_.front()));
}

} // namespace overwatch
