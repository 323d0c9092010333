#include "actors/state/search/outline_table.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/log/partition_context.hpp"
#include "actors/state/search/key_marks.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch {

namespace {

constexpr unsigned span_bits = 30; // 14 of the milliseconds, and what is behind them in the upper half of an id

// A block that grows above this is closed: a search reads it at once.
constexpr size_t full_bytes = 64 << 10;

// A block below this is written again with what comes later: else a task every second would make a block each.
constexpr size_t open_bytes = 4 << 10;

constexpr size_t max_open = 16; // of the newest spans

constexpr uint32_t tasks_in_a_page = 8'192;

// So many removed tasks make it worth looking.
constexpr size_t removed_to_look = 1'024;

// A smaller block may hold a few tasks from all over its span, such as those whose tags have changed.
constexpr size_t least_ids_to_walk = 256;

// What the store has. It counts for one position of the state: a program that knows no outlines moves on without it.
struct outline_record {
  uint64_t applied = 0;
  uint64_t number = 0;
  std::optional<task_id> missing_from;
  // Tasks from this id on may lack their key marks; never after `missing_from`. A release that does not write these
  // marks ignores this field and drops it with its first flush, which leaves the default: all tasks.
  std::optional<task_id> unmarked_from = task_id{};
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, outline_record& x) {
  return f(x.applied, x.number, x.missing_from, x.unmarked_from);
}

std::optional<outline_record> read_record(const store_reader& db, partition_id partition) {
  return read_stored<outline_record>(db, keys::outline_record(partition), "what is said of outlines is readable");
}

// Whether the pass over the stored tasks only adds key marks. The other outlines then stay, and serve searches
// meanwhile. The result does not change during a pass.
bool adds_only_key_marks(const outline_table& table, const store_reader& db, partition_id partition) {
  return !table.begins_anew() && has_all_outlines(db, partition);
}

} // namespace

uint64_t outline_span(const task_id& id) { return id.high >> span_bits; }

uint64_t outline_span(const task_id& id, timestamp created_at) {
  return tells_time(id, created_at) ? outline_span(id) : span_without_time;
}

task_id end_of_span(uint64_t span) {
  return span == span_without_time ? task_id{~0ULL, ~0ULL} : task_id{(span + 1) << span_bits, 0};
}

bool has_all_outlines(const store_reader& db, partition_id partition) {
  auto stored = read_record(db, partition);
  return stored && !stored->missing_from;
}

bool has_all_key_marks(const store_reader& db, partition_id partition) {
  const auto stored = read_record(db, partition);
  return stored && !stored->unmarked_from;
}

outline_table::outline_table(const store_reader& base, partition_id partition, uint64_t applied)
  : base_{base}, partition_{partition} {
  const outline_record of_empty_store{0, 0, std::nullopt, std::nullopt};
  const auto stored = read_record(base, partition).value_or(of_empty_store);
  begins_anew_ = stored.applied != applied;
  if (begins_anew_) {
    now_.missing_from = task_id{};
  } else {
    now_ = {stored.number, stored.unmarked_from};
  }
}

void outline_table::add(const task_spec& spec) { add(spec.id, spec.created_at, outline_of(spec)); }

void outline_table::add(const task_id& id, timestamp created_at, std::string_view outline) {
  auto span = outline_span(id, created_at);
  auto& block = open_[span];
  if (block.content.bytes() >= full_bytes) {
    full_.emplace_back(place{span, block.number}, std::move(block.content));
    block = {};
  }
  if (block.content.empty())
    block.number = ++now_.number;
  block.content.add(id, outline);
  block.changed = true;
}

std::optional<outline_request> outline_table::missing() const {
  if (!now_.missing_from)
    return std::nullopt;
  return outline_request{*now_.missing_from, tasks_in_a_page};
}

void outline_table::add(const outline_page& page) {
  const auto only_keys = adds_only_key_marks(*this, base_, partition_);
  for (const auto& x : page.tasks)
    if (!only_keys || has_key_marks(x.outline))
      add(x.id, x.created_at, x.outline);
  now_.missing_from = page.next;
}

void outline_table::flush(write_batch& batch, uint64_t applied, uint64_t number) {
  if (begins_anew_ && number == 1) {
    auto all = keys::prefix(partition_, 'O');
    batch.erase_range(key_space::state, all, keys::after_prefix(all));
  } else {
    look_for_removed(batch);
  }
  on_their_way_.emplace_back(number, std::vector<uint64_t>{});
  for (const auto& [where, content] : std::exchange(full_, {}))
    write(batch, where, content);
  for (auto i = open_.begin(); i != open_.end();) {
    auto& [span, block] = *i;
    if (std::exchange(block.changed, false))
      write(batch, {span, block.number}, block.content);
    i = block.content.bytes() < open_bytes ? std::next(i) : open_.erase(i);
  }
  while (open_.size() > max_open)
    open_.erase(open_.begin());
  outline_record record{applied, now_.number, now_.missing_from, now_.missing_from};
  if (record.missing_from && adds_only_key_marks(*this, base_, partition_))
    record.missing_from.reset();
  batch.put(key_space::state, keys::outline_record(partition_), encode(record));
}

void outline_table::write(write_batch& batch, const place& where, const outline_block& block) {
  batch.put(key_space::state, keys::outlines(partition_, where.first, where.second), block.encode());
  on_their_way_.back().second.push_back(where.second);
}

void outline_table::flushed(uint64_t number) {
  while (!on_their_way_.empty() && on_their_way_.front().first <= number)
    on_their_way_.pop_front();
}

// -- removed tasks ---------------------------------------------------------------

// False: the store has it as it will stay.
bool outline_table::may_change(const place& x) const {
  auto open = open_.find(x.first);
  return (open != open_.end() && open->second.number == x.second) ||
         std::any_of(on_their_way_.begin(), on_their_way_.end(), [&](const auto& flush) {
           return std::find(flush.second.begin(), flush.second.end(), x.second) != flush.second.end();
         });
}

// Looks at twice as many outlines as tasks were removed: so no more than half of all can be of removed ones for long.
void outline_table::look_for_removed(write_batch& batch) {
  if (removed_ < removed_to_look)
    return;
  auto left = 2 * std::exchange(removed_, 0);
  auto first = std::max(looked_at_, keys::outline_record(partition_)) + '\0';
  auto i = base_.scan(key_space::state, first, keys::after_prefix(keys::prefix(partition_, 'O')));
  for (; i->valid() && left > 0; i->next()) {
    looked_at_ = i->key();
    if (may_change({keys::outlines_span(i->key()), keys::outlines_number(i->key())}))
      continue;
    outline_view block{i->value()};
    left -= std::min(left, block.size());
    auto rest = remaining(block, keys::outlines_span(i->key()));
    if (rest.empty())
      batch.erase(key_space::state, looked_at_);
    else if (rest.bytes() < i->value().size() / 4 * 3)
      batch.put(key_space::state, looked_at_, rest.encode());
  }
  if (!i->valid())
    looked_at_.clear();
}

// The ids of a span are close together, so one walk between the least and the greatest is cheaper than a look-up for
// each. A walk steps over deleted keys too: it must not leave that range, and ids without a time have no such range.
outline_block outline_table::remaining(const outline_view& block, uint64_t span) const {
  std::vector<task_id> ids;
  block.each([&](const task_id& id, std::string_view) { ids.push_back(id); });
  std::sort(ids.begin(), ids.end());
  std::vector<task_id> stored;
  if (span == span_without_time || ids.size() < least_ids_to_walk) {
    std::copy_if(ids.begin(), ids.end(), std::back_inserter(stored),
                 [&](const task_id& id) { return base_.get(key_space::state, keys::state(partition_, id)); });
  } else {
    const auto last = keys::state(partition_, ids.back()) + '\0';
    for (auto i = base_.scan(key_space::state, keys::state(partition_, ids.front()), last); i->valid(); i->next())
      stored.push_back(keys::id_of(i->key()));
  }
  outline_block result;
  block.each([&](const task_id& id, std::string_view outline) {
    if (std::binary_search(stored.begin(), stored.end(), id))
      result.add(id, outline);
  });
  return result;
}

} // namespace overwatch
