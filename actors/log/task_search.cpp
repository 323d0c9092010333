#include "actors/log/task_search.hpp"

#include "actors/log/odd_id_search.hpp"
#include "actors/log/outline_search.hpp"
#include "actors/log/wait_filter.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/search/key_marks.hpp"
#include "actors/state/search/outline_table.hpp"
#include "actors/state/values/task_codec.hpp"
#include "actors/state/values/task_filter.hpp"
#include "messages/front_bytes.hpp"
#include "messages/task_waits.hpp"

#include <algorithm>
#include <tuple>

namespace overwatch {

namespace {

// Looking at a block of outlines takes as long as looking at so many tasks.
constexpr size_t tasks_like_a_block = 15;

constexpr task_id newest_id{~0ULL, ~0ULL};

// The bounds of ids that the filter and the cursor leave.
std::pair<task_id, task_id> id_range(const list_request& x) {
  task_id first;
  auto last = newest_id;
  auto saturated = [](timestamp time) { return std::clamp(time, earliest_time, latest_time); };
  if (x.filter.created_from)
    first = first_task_id_at(saturated(*x.filter.created_from) - id_time_slack);
  if (x.filter.created_to)
    last = first_task_id_at(saturated(*x.filter.created_to) + id_time_slack);
  if (x.before && *x.before < last)
    last = *x.before;
  return {first, last};
}

// False: the ids of all tasks are as good.
bool is_indexed(const task_filter& x) {
  return !x.statuses.empty() || !x.task_types.empty() || x.created_from || x.created_to;
}

// The bounds of the stored ids that tell their time. A random id lies far outside, mostly in what would be the future.
std::pair<task_id, task_id> range_of_timed_ids(const store_reader& db, partition_id partition) {
  if (!has_all_outlines(db, partition))
    return {{}, newest_id};
  const auto blocks = [&](bool reverse) {
    return db.scan(key_space::state, keys::outlines(partition, 0, 0), keys::outlines(partition, span_without_time, 0),
                   reverse);
  };
  const auto oldest = blocks(false);
  const auto newest = blocks(true);
  if (!oldest->valid() || !newest->valid())
    return {};
  const auto first_span = keys::outlines_span(oldest->key());
  return {first_span == 0 ? task_id{} : end_of_span(first_span - 1), end_of_span(keys::outlines_span(newest->key()))};
}

// Without the conditions whose marks the store still lacks. Those are checked task by task.
outline_pattern usable_pattern_of(task_filter filter, const store_reader& db, partition_id partition) {
  if ((!filter.unique_key.empty() || !filter.fairness_key.empty()) && !has_all_key_marks(db, partition)) {
    filter.unique_key.clear();
    filter.fairness_key.clear();
  }
  return pattern_of(filter);
}

task_id id_below(const task_id& x) { return x.low == 0 ? task_id{x.high - 1, ~0ULL} : task_id{x.high, x.low - 1}; }

} // namespace

std::vector<std::string> indexed_types(const store_reader& db, partition_id partition) {
  std::vector<std::string> result;
  auto first = keys::prefix(partition, 'i');
  auto prefix_bytes = first.size();
  auto cursor = db.scan(key_space::state, first, keys::after_prefix(first));
  while (cursor->valid()) {
    auto rest = cursor->key().substr(prefix_bytes);
    result.emplace_back(rest.substr(0, rest.find('\0')));
    auto past = keys::prefix(partition, 'i') + result.back();
    past.push_back('\1'); // behind every status of this type
    cursor->seek(past);
  }
  return result;
}

// -- ids -------------------------------------------------------------------------

class task_search::ids {
public:
  ids(const store_reader& db, const list_request& x, partition_id partition) {
    std::tie(first_, last_) = id_range(x);
    if (x.filter.created_from || x.filter.created_to) {
      const auto [lowest, end] = range_of_timed_ids(db, partition);
      last_ = std::min(last_, end);
      first_ = std::min(std::max(first_, lowest), last_);
      if (odd_.emplace(db, partition, x.filter).empty())
        odd_.reset();
    }
    auto add = [&](const std::string& prefix) {
      auto from = prefix;
      auto to = prefix;
      keys::append_id(from, odd_ ? task_id{} : first_);
      keys::append_id(to, odd_ ? x.before.value_or(newest_id) : last_);
      if (auto range = db.scan(key_space::state, from, to, true); range->valid())
        ranges_.push_back(std::move(range));
    };
    if (x.filter.statuses.empty() && x.filter.task_types.empty()) {
      add(keys::prefix(partition, 't'));
      return;
    }
    auto types = x.filter.task_types.empty() ? indexed_types(db, partition) : x.filter.task_types;
    std::sort(types.begin(), types.end());
    types.erase(std::unique(types.begin(), types.end()), types.end());
    for (const auto& task_type : types)
      for (size_t i = 0; i < task_status_names.size(); ++i) {
        auto status = static_cast<task_status>(i);
        const auto& wanted = x.filter.statuses;
        if (wanted.empty() || std::find(wanted.begin(), wanted.end(), status) != wanted.end())
          add(keys::index_prefix(partition, task_type, status));
      }
  }

  std::optional<task_id> next() {
    store_cursor* newest = nullptr;
    for (auto& range : ranges_)
      if (range->valid() && (!newest || keys::id_of(newest->key()) < keys::id_of(range->key())))
        newest = range.get();
    if (!newest)
      return std::nullopt;
    std::optional id{keys::id_of(newest->key())};
    if (odd_)
      id = up_to(*id);
    for (auto& range : ranges_)
      if (range->valid() && keys::id_of(range->key()) == id)
        range->next();
    return id;
  }

  /// The newest one that is not newer than `id`; `next` begins there. It may be outside the filter's times, because
  /// the work of one call is bounded.
  std::optional<task_id> up_to(const task_id& id) {
    constexpr int max_leaps = 4;
    auto found = in_ranges_up_to(id);
    for (int leap = 0; found && odd_ && leap < max_leaps; ++leap) {
      const auto timely = in_period_up_to(*found);
      if (!timely || timely == found)
        return timely;
      found = in_ranges_up_to(*timely);
    }
    return found;
  }

private:
  static constexpr size_t id_bytes = 16;

  std::optional<task_id> in_ranges_up_to(const task_id& id) {
    std::optional<task_id> newest;
    for (auto& range : ranges_) {
      if (range->valid() && id < keys::id_of(range->key())) {
        std::string key{range->key()};
        key.resize(key.size() - id_bytes);
        keys::append_id(key, id);
        walk_down(*range, key);
      }
      if (range->valid())
        newest = std::max(newest, std::optional{keys::id_of(range->key())});
    }
    return newest;
  }

  std::optional<task_id> in_period_up_to(const task_id& id) {
    if (id < first_ || !(first_ < last_))
      return odd_->up_to(id);
    return id < last_ ? std::optional{id} : std::max(odd_->up_to(id), std::optional{id_below(last_)});
  }

  task_id first_;                    // of the ids that tell a time within the filter's
  task_id last_;                     // exclusive
  std::optional<odd_id_search> odd_; // none: `ranges_` has only such ids
  std::vector<std::unique_ptr<store_cursor>> ranges_;
};

// -- records ---------------------------------------------------------------------

class task_search::records {
public:
  records(const store_reader& db, const std::string& prefix) : db_{db}, prefix_{prefix} {}

  /// Until the next call.
  std::optional<std::string_view> find(const std::string& key) {
    if (!cursor_)
      cursor_ = db_.scan(key_space::state, prefix_, key + '\0', true);
    walk_down(*cursor_, key);
    return cursor_->valid() && cursor_->key() == key ? std::optional{cursor_->value()} : std::nullopt;
  }

private:
  const store_reader& db_;
  std::string prefix_;
  std::unique_ptr<store_cursor> cursor_;
};

// -- the search ------------------------------------------------------------------

task_search::task_search(const store_reader& db, partition_id partition, list_request what)
  : db_{&db}, partition_{partition}, what_{std::move(what)},
    states_{std::make_unique<records>(db, keys::prefix(partition, 't'))}, specs_{std::make_unique<records>(
                                                                            db, keys::prefix(partition, 's'))} {
  if (auto waits = take_selected_waits(what_.filter); !waits.empty()) {
    waits_ = std::make_unique<wait_filter>(db, partition, std::move(waits));
    if (what_.filter.statuses.empty())
      what_.filter.statuses = {task_status::pending};
    at_gates_ = waits_->find_at_gates();
  }
  if (at_gates_) {
    std::erase_if(*at_gates_, [&](const task_id& id) { return what_.before && !(id < *what_.before); });
    return;
  }
  auto pattern = usable_pattern_of(what_.filter, db, partition);
  if (!pattern.empty() && has_all_outlines(db, partition)) {
    auto [first, last] = id_range(what_);
    outlines_ = std::make_unique<outline_search>(db, partition, std::move(pattern), first, last,
                                                 what_.before.value_or(newest_id));
  }
  if (!outlines_ || is_indexed(what_.filter))
    ids_ = std::make_unique<ids>(db, what_, partition);
}

task_search::task_search(task_search&&) noexcept = default;

task_search::~task_search() = default;

bool task_search::read(const task_id& id, task_record& record) {
  auto stored = states_->find(keys::state(partition_, id));
  if (!stored)
    return false;
  auto whole = decode_state(*stored, record.state);
  if (whole.empty()) {
    auto spec = specs_->find(keys::spec(partition_, id));
    if (!spec)
      return false; // deleted between the two
    whole = *spec;
  }
  decode_spec(whole, record.spec, what_.payload_starts || !what_.filter.search.empty() ? &record.payload : nullptr);
  return true;
}

void task_search::look_at(const task_id& id) {
  task_record record;
  page_.next = id;
  if (!read(id, record) || !matches(what_.filter, record.spec, record.state.status) ||
      (waits_ && !waits_->matches(record.spec, record.state)) || !has_searched_text(record))
    return;
  if (what_.payload_starts && record.payload.empty() && large_payload_bytes_ < max_large_payload_bytes) {
    record.payload = read_payload(*db_, partition_, id);
    large_payload_bytes_ += record.payload.size();
  }
  record.payload.resize(front_bytes(record.payload, what_.payload_starts ? searched_payload_bytes : 0).size());
  record.payload.shrink_to_fit();
  page_.tasks.push_back(std::move(record));
}

// A large payload has its own key, and is read only if nothing else matches.
bool task_search::has_searched_text(const task_record& x) const {
  const auto& text = what_.filter.search;
  return text.empty() || is_found_by(text, x.spec, x.payload) ||
         (x.payload.empty() && is_found_by(text, x.spec, read_payload(*db_, partition_, x.spec.id)));
}

bool task_search::look_at(size_t tasks) { return outlines_ ? look_at_outlined(tasks) : look_at_all(tasks); }

std::optional<task_id> task_search::next_id() {
  if (!at_gates_)
    return ids_->next();
  if (at_gates_->empty())
    return std::nullopt;
  const auto newest = at_gates_->back();
  at_gates_->pop_back();
  return newest;
}

bool task_search::look_at_all(size_t tasks) {
  for (; tasks > 0; --tasks) {
    auto id = next_id();
    if (!id) {
      page_.next.reset();
      return true;
    }
    if (page_.tasks.size() == what_.limit)
      return true; // there is more: `next` is set
    look_at(*id);
  }
  return false;
}

// Of the tasks that their outlines promise and, where the filter goes by what is indexed, the index has.
bool task_search::look_at_outlined(size_t tasks) {
  for (size_t looked = 0; looked < tasks; ++looked) {
    auto is_full = page_.tasks.size() == what_.limit;
    if (outlines_->read_on()) {
      if (is_full)
        return true;
      looked += tasks_like_a_block;
      page_.next = outlines_->reached();
      continue;
    }
    auto promised = outlines_->newest();
    auto id = promised && ids_ ? ids_->up_to(*promised) : promised;
    if (!id) {
      page_.next.reset();
      return true;
    }
    if (is_full)
      return true;
    if (*id == *promised) {
      look_at(*id);
      outlines_->pass_newest();
    } else {
      page_.next = promised;
      outlines_->pass_newer_than(*id);
    }
  }
  return false;
}

} // namespace overwatch
