#include "actors/log/task_search.hpp"

#include "actors/log/outline_search.hpp"
#include "actors/state/keys.hpp"
#include "actors/state/outline_table.hpp"
#include "actors/state/task_codec.hpp"
#include "actors/state/task_filter.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>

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

// Brings a reverse cursor to `key` or before it. Most of what is looked for lies close together: a walk is several
// times cheaper than a look-up for each.
void walk_down(store_cursor& cursor, std::string_view key) {
  constexpr int steps_before_a_seek = 16;
  for (int step = 0; cursor.valid() && cursor.key() > key; ++step)
    if (step < steps_before_a_seek)
      cursor.next();
    else
      cursor.seek(key);
}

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
    auto [first, last] = id_range(x);
    auto add_range = [&](const std::string& prefix, const task_id& begin, const task_id& end) {
      auto from = prefix;
      auto to = prefix;
      keys::append_id(from, begin);
      keys::append_id(to, end);
      if (auto range = db.scan(key_space::state, from, to, true); range->valid())
        ranges_.push_back(std::move(range));
    };
    auto add = [&, first = first, last = last](const std::string& prefix) { add_range(prefix, first, last); };
    if (x.filter.created_from || x.filter.created_to)
      add_range(keys::prefix(partition, 'k'), {}, x.before.value_or(newest_id));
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
    auto id = keys::id_of(newest->key());
    for (auto& range : ranges_)
      if (range->valid() && keys::id_of(range->key()) == id)
        range->next();
    return id;
  }

  /// The newest one that is not newer than `id`; `next` begins there.
  std::optional<task_id> up_to(const task_id& id) {
    std::optional<task_id> newest;
    for (auto& range : ranges_) {
      if (!range->valid())
        continue;
      std::string key{range->key()};
      key.resize(key.size() - id_bytes);
      keys::append_id(key, id);
      walk_down(*range, key);
      if (range->valid())
        newest = std::max(newest, std::optional{keys::id_of(range->key())});
    }
    return newest;
  }

private:
  static constexpr size_t id_bytes = 16;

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
  auto pattern = pattern_of(what_.filter);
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
  if (!read(id, record) || !matches(what_.filter, record.spec, record.state.status) || !has_searched_text(record))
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

bool task_search::look_at_all(size_t tasks) {
  for (; tasks > 0; --tasks) {
    auto id = ids_->next();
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
