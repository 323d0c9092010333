#include "actors/state/tasks/task_table.hpp"

#include "actors/seams/invariant.hpp"
#include "actors/state/values/gate_arrival.hpp"
#include "actors/state/values/lock_fields.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/ready_position.hpp"
#include "actors/state/values/task_codec.hpp"
#include "actors/state/values/task_memory.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/codec.hpp"
#include "messages/owed_undo.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_clean_tasks = 16'384;       // above this, a written task is evicted unless it is running
constexpr size_t max_cached_bytes = 64ULL << 20; // of written tasks that do not run
constexpr uint64_t rank_step = 60'000'000;       // microseconds of waiting that equal one priority

// The start of the retention period.
std::optional<timestamp> kept_from(const task_spec& spec, const task_state& state) {
  if (!state.finished_at)
    return std::nullopt;
  return std::max({state.finished_at, spec.further.get(imported_at), spec.further.get(kept_since)});
}

task_entry::stored_keys stored_as(const std::shared_ptr<const task_spec>& spec, const task_state& state) {
  auto rolling_back = (state.status == task_status::completed && state.rollback == rollback_status::running) ||
                      (is_terminal(state.status) && awaits_restore(*spec));
  return {spec,
          state.status,
          state.order,
          state.due,
          kept_from(*spec, state),
          state.waits_for,
          parked_rank(*spec, state),
          rolling_back,
          failure_entry_of(*spec, state)};
}

size_t bytes_in_memory(const task_entry& x) {
  return sizeof(x) + memory_bytes(*x.spec) + (x.cached_payload ? x.cached_payload->size() : 0);
}

// `stored` is the payload in the record of the spec: none if it has its own key, and of any size in older formats.
void use_stored_payload(task_entry& x, std::shared_ptr<const std::string> stored) {
  x.has_payload_key = stored->empty();
  if (!stored->empty() && stored->size() <= max_inline_payload_bytes)
    x.cached_payload = std::move(stored);
}

} // namespace

task_change& report_change(change_kind kind, const task_entry& x, task_status before, applied_entry& out) {
  auto& change = out.changes.emplace_back();
  change.kind = kind;
  change.spec = x.spec;
  change.before = before;
  change.state = x.state;
  return change;
}

uint64_t rank_at_gate(priority importance, uint64_t place) {
  return importance == priority::critical ? place - first_arrival
                                          : place + static_cast<uint64_t>(importance) * rank_step;
}

uint64_t parked_rank(const task_spec& spec, const task_state& state) {
  if (const auto place = spec.further.get(gate_place); place && wait_of(state).cause == wait_cause::gate)
    return rank_at_gate(spec.importance, *place);
  if (spec.importance == priority::critical)
    return 0;
  const auto arrival = kept_arrival_of(spec).or_else(
    [&] { return state.queued_at ? state.queued_at : spec.further.get(reached_gate_at); });
  auto since = arrival.value_or(spec.created_at).time_since_epoch().count();
  return static_cast<uint64_t>(std::max<int64_t>(0, since)) + static_cast<uint64_t>(spec.importance) * rank_step;
}

task_table::task_table(partition_context& context) : context_{context} {
  if (!has_all_indexes()) {
    context_.dirty = true; // indexing advances with the flushes, also in an idle partition
    begin_indexing();
  }
  for (const auto& x : std::exchange(context_.totals.counts, {}))
    counts_[x.task_type][static_cast<size_t>(x.status)][static_cast<size_t>(x.importance)] = x.count;
  for (const auto& [task_type, table] : counts_)
    for (const auto& id : context_.ids_with(keys::index_prefix(context_.partition, task_type, task_status::running))) {
      auto task = load(id);
      invariant(task.has_value(), "a task that has an index entry is stored");
      entries_.emplace(id, std::move(*task));
    }
}

task_entry* task_table::lookup(const task_id& id) {
  if (auto i = entries_.find(id); i != entries_.end())
    return i->second.removed ? nullptr : &i->second;
  auto stored = load(id);
  if (!stored)
    return nullptr;
  loaded_.push_back(id);
  return &entries_.emplace(id, std::move(*stored)).first->second;
}

std::optional<task_entry> task_table::load(const task_id& id) const {
  auto spec = std::make_shared<task_spec>();
  auto payload = std::make_shared<std::string>();
  task_entry result;
  if (!read_task(context_.base, context_.partition, id, *spec, result.state, payload.get()))
    return std::nullopt;
  result.spec = std::move(spec);
  use_stored_payload(result, std::move(payload));
  result.spec_stored = !is_terminal(result.state.status);
  result.stored = stored_as(result.spec, result.state);
  return result;
}

task_entry& task_table::add(const submission& submitted) {
  auto [place, is_new] = entries_.try_emplace(submitted.spec->id);
  auto& task = place->second;
  if (!is_new) {
    if (task.removed && task.stored.spec)
      replaced_.push_back(task); // its keys are still to be erased
    auto dirty = task.dirty;     // then `dirty_` already has it
    cached_bytes_ -= task.cached_bytes;
    task = {};
    task.dirty = dirty;
  }
  task.spec = submitted.spec;
  task.cached_payload = submitted.payload;
  task.payload_changed = true;
  task.created_in = context_.totals.applied;
  return task;
}

void task_table::touch(task_entry& x) {
  if (x.dirty)
    return;
  x.dirty = true;
  dirty_.push_back(&x);
  context_.dirty_bytes += bytes_in_memory(x);
}

void task_table::count(const task_entry& x, int step) {
  auto& cell = counts_[x.spec->task_type][static_cast<size_t>(x.state.status)][static_cast<size_t>(x.spec->importance)];
  cell += static_cast<uint64_t>(static_cast<int64_t>(step));
}

void task_table::set_status(task_entry& x, task_status next) {
  count(x, -1);
  x.state.status = next;
  count(x, 1);
}

task_spec& task_table::edit_spec(task_entry& x) {
  auto spec = std::make_shared<task_spec>(*x.spec);
  x.spec = spec;
  x.spec_stored = false;
  touch(x);
  return *spec;
}

void task_table::set_payload(task_entry& x, std::string payload) {
  context_.dirty_bytes += payload.size();
  x.cached_payload = std::make_shared<const std::string>(std::move(payload));
  x.payload_changed = true;
  x.spec_stored = false;
  touch(x);
}

task_id task_table::unused_id(task_id id) {
  while (lookup(id) != nullptr)
    ++id.low;
  return id;
}

void task_table::evict_unchanged() {
  for (const auto& id : std::exchange(loaded_, {}))
    if (auto i = entries_.find(id);
        i != entries_.end() && !i->second.dirty && i->second.state.status != task_status::running) {
      cached_bytes_ -= i->second.cached_bytes;
      entries_.erase(i);
    }
}

void task_table::charge(task_entry& x) {
  cached_bytes_ -= x.cached_bytes;
  x.cached_bytes = x.state.status == task_status::running ? 0 : bytes_in_memory(x);
  cached_bytes_ += x.cached_bytes;
}

task_table::entry_map::iterator task_table::evict(entry_map::iterator place) {
  for (auto& [reading, forgotten] : readings_)
    forgotten.insert(place->first);
  cached_bytes_ -= place->second.cached_bytes;
  return entries_.erase(place);
}

// Everything goes at once, so the cost is paid once per budget of tasks, and tasks that never start do not occupy the
// cache for good. A task that is missed is loaded again when it starts.
void task_table::evict_idle() {
  for (auto i = entries_.begin(); i != entries_.end();) {
    auto& x = i->second;
    cached_bytes_ -= std::exchange(x.cached_bytes, 0);
    const auto is_idle = !x.dirty && x.flush_number <= newest_flushed_ && x.state.status != task_status::running;
    i = is_idle ? evict(i) : std::next(i);
  }
}

// -- queries -------------------------------------------------------------------

std::optional<task_entry> task_table::peek(const task_id& id) const {
  auto i = entries_.find(id);
  if (i == entries_.end())
    return load(id);
  return i->second.removed ? std::nullopt : std::optional{i->second};
}

std::optional<task_record> task_table::find(const task_id& id) const {
  auto record_of = [&](const task_entry& x) {
    auto result = result_of(x);
    task_record record{*x.spec, x.state, *payload_of(x), result ? *result : std::string{}};
    if (auto history = history_of(x))
      record.spec.further.set(past_attempts, *history);
    else
      record.spec.further.take(past_attempts); // a client may have sent the spec of another task
    return record;
  };
  if (auto i = entries_.find(id); i != entries_.end())
    return i->second.removed ? std::nullopt : std::optional{record_of(i->second)};
  if (auto stored = load(id))
    return record_of(*stored);
  return std::nullopt;
}

std::optional<saved_keys> task_table::find_saved(const task_id& id) const {
  if (auto i = entries_.find(id); i != entries_.end()) {
    const auto& x = i->second;
    if (x.saved)
      return *x.saved;
    auto kept = x.state.status == task_status::running || x.state.snapshot_until;
    if (x.removed || x.spec->snapshot.keys.empty() || !kept)
      return std::nullopt; // a stored value belongs to an earlier attempt or a removed task
  }
  return read_stored<saved_keys>(context_.base, keys::captured(context_.partition, id),
                                 "stored keys of a snapshot are readable");
}

std::shared_ptr<const std::string> task_table::payload_of(const task_entry& x) const {
  if (x.cached_payload)
    return x.cached_payload;
  return std::make_shared<const std::string>(read_payload(context_.base, context_.partition, x.spec->id));
}

std::shared_ptr<const std::string> task_table::result_of(const task_entry& x) const {
  if (x.result || !x.stored.spec)
    return x.result;
  return std::make_shared<const std::string>(
    context_.base.get(key_space::state, keys::result(context_.partition, x.spec->id)).value_or(std::string{}));
}

std::shared_ptr<const task_history> task_table::history_of(const task_entry& x) const {
  auto attempt = x.state.fence.attempt;
  auto may_be_stored = x.stored.spec && (attempt > 1 || (attempt == 1 && x.state.status != task_status::running));
  if (x.history || !may_be_stored)
    return x.history;
  auto stored = read_stored<task_history>(context_.base, keys::history(context_.partition, x.spec->id),
                                          "the stored history of a task is readable");
  return stored ? std::make_shared<const task_history>(std::move(*stored)) : nullptr;
}

task_statuses_reply task_table::statuses_of(const std::vector<task_id>& ids, uint32_t result_bytes) const {
  task_statuses_reply reply;
  size_t room = std::min(result_bytes, max_status_result_bytes);
  auto add = [&](const task_id& id, const task_state& state, const auto& read_result) {
    reply.tasks.push_back({id, state.status, true, {}});
    if (wait_of(state).cause == wait_cause::held)
      reply.held.push_back(id);
    if (room == 0 || state.status != task_status::completed)
      return;
    std::string result = read_result();
    const auto bytes = result.size();
    if (bytes <= room)
      reply.results.emplace(id, std::move(result));
    room -= std::min(bytes, room);
  };
  for (const auto& id : ids) {
    if (auto known = entries_.find(id); known != entries_.end()) {
      if (!known->second.removed)
        add(id, known->second.state, [&] {
          const auto result = result_of(known->second);
          return result ? *result : std::string{};
        });
    } else if (auto record = context_.base.get(key_space::state, keys::state(context_.partition, id))) {
      task_state state;
      decode_state(*record, state);
      add(id, state, [&] {
        return context_.base.get(key_space::state, keys::result(context_.partition, id)).value_or(std::string{});
      });
    }
  }
  return reply;
}

statuses_reply task_table::statuses(const std::vector<task_id>& ids) const {
  statuses_reply reply;
  size_t bytes = 0;
  for (size_t i = 0; i < std::min(ids.size(), max_statuses) && bytes < max_statuses_bytes; ++i) {
    task_spec spec;
    task_state state;
    std::shared_ptr<const std::string> result;
    if (auto known = entries_.find(ids[i]); known != entries_.end() && !known->second.removed) {
      spec.name = known->second.spec->name;
      state.status = known->second.state.status;
      result = is_terminal(state.status) ? result_of(known->second) : nullptr;
    } else if (known == entries_.end() && read_task(context_.base, context_.partition, ids[i], spec, state, nullptr)) {
      if (auto stored = is_terminal(state.status)
                          ? context_.base.get(key_space::state, keys::result(context_.partition, ids[i]))
                          : std::nullopt)
        result = std::make_shared<const std::string>(std::move(*stored));
    } else {
      reply.missing.push_back(ids[i]);
      continue;
    }
    if (const auto next = state.status == task_status::cancelled ? continuation_of(*peek(ids[i])) : std::nullopt) {
      state.status = next->state.status;
      result = result_of(*next);
    }
    if (!is_terminal(state.status))
      continue;
    if (result && result->empty())
      result = nullptr;
    bytes += result ? result->size() : 0;
    reply.ended.push_back({std::move(spec.name), ids[i], state.status, std::move(result)});
  }
  return reply;
}

std::optional<task_entry> task_table::continuation_of(const task_entry& x) const {
  constexpr int max_chains = 64; // each begins where a started task was cancelled; reused ids could form a cycle
  std::optional<task_entry> result;
  for (int chain = 0; chain < max_chains && context_.format >= replacement_format; ++chain) {
    const auto& last = result ? *result : x;
    if (last.state.status != task_status::cancelled || !last.spec->further.get(replaced_by))
      break;
    auto next = peek(replacements_.next_of(*last.spec));
    if (!next)
      break;
    result = std::move(next);
  }
  return result;
}

std::vector<const task_spec*> task_table::running() const {
  std::vector<const task_spec*> result;
  for (const auto& [id, x] : entries_)
    if (x.state.status == task_status::running)
      result.push_back(x.spec.get());
  return result;
}

std::map<std::string_view, uint64_t> task_table::running_by_worker() const {
  std::map<std::string_view, uint64_t> result;
  for (const auto& [id, x] : entries_)
    if (x.state.status == task_status::running)
      ++result[x.state.worker];
  return result;
}

std::vector<task_count> task_table::counts() const {
  std::vector<task_count> result;
  for (const auto& [task_type, table] : counts_)
    for (size_t status = 0; status < table.size(); ++status)
      for (size_t importance = 0; importance < table[status].size(); ++importance)
        if (auto n = table[status][importance])
          result.push_back({task_type, static_cast<task_status>(status), static_cast<priority>(importance), n});
  return result;
}

std::vector<std::string> task_table::queued_in(const std::string& first, const std::string& last, size_t limit,
                                               bool reverse) const {
  std::vector<std::string> found;
  const auto read_type = [&](const auto& counted) {
    const auto prefix = keys::index_prefix(context_.partition, counted.first, task_status::queued);
    const auto from = std::max(first, prefix);
    const auto to = std::min(last, keys::after_prefix(prefix));
    if (from >= to || found.size() == limit)
      return;
    for (auto i = context_.base.scan(key_space::state, from, to, reverse); i->valid() && found.size() < limit;
         i->next())
      if (entries_.count(keys::id_of(i->key())) == 0)
        found.emplace_back(i->key());
  };
  if (reverse)
    std::ranges::for_each(std::views::reverse(counts_), read_type);
  else
    std::ranges::for_each(counts_, read_type);
  for (const auto& [id, x] : entries_)
    if (!x.removed && x.state.status == task_status::queued)
      if (auto key = keys::index(context_.partition, id, x.spec->task_type, task_status::queued);
          key >= first && key < last)
        found.push_back(std::move(key));
  std::ranges::sort(found);
  if (reverse)
    std::ranges::reverse(found);
  found.resize(std::min(found.size(), limit));
  return found;
}

bool task_table::set_progress(const task_id& id, const fencing_token& fence, double percent,
                              const std::string& message) {
  auto i = entries_.find(id);
  if (i == entries_.end() || i->second.state.status != task_status::running || i->second.state.fence != fence)
    return false;
  if (is_driven(i->second.state))
    return true; // its progress comes from the Raft log
  i->second.state.percent = percent;
  i->second.state.message = message;
  return true;
}

void task_table::add_progress(task_page& page) const {
  for (auto& task : page.tasks) {
    auto i = task.state.status == task_status::running ? entries_.find(task.spec.id) : entries_.end();
    if (i == entries_.end() || i->second.state.fence != task.state.fence)
      continue;
    task.state.percent = i->second.state.percent;
    task.state.message = i->second.state.message;
  }
}

uint64_t task_table::begin_reading() {
  readings_[++newest_reading_];
  return newest_reading_;
}

void task_table::keep(uint64_t reading, const task_id& id, std::shared_ptr<const task_spec> spec,
                      std::shared_ptr<const std::string> payload, task_state state) {
  if (cached_bytes_ >= max_cached_bytes)
    evict_idle();
  const auto evicted = readings_.find(reading); // none: it began before a Raft snapshot replaced the state
  if (evicted == readings_.end() || evicted->second.contains(id))
    return;
  task_entry x;
  x.stored = stored_as(spec, state);
  x.spec_stored = !is_terminal(state.status); // as in `load`
  x.spec = std::move(spec);
  use_stored_payload(x, std::move(payload));
  x.state = std::move(state);
  if (auto [place, is_new] = entries_.emplace(id, std::move(x)); is_new) // an existing entry is newer
    charge(place->second);
}

// -- writing -------------------------------------------------------------------

bool task_table::has_all_indexes() const {
  return !outlines_.missing() && failures_.complete() && creations_.complete();
}

// Each incomplete index makes a pass of its own. Call it while the totals still have the stored counts.
void task_table::begin_indexing() {
  uint64_t most = 0;
  for (const auto& x : context_.totals.counts)
    for (const auto is_read : {outlines_.missing().has_value(), !creations_.complete(),
                               !failures_.complete() && x.status == task_status::failed})
      most += is_read ? x.count : 0;
  indexing_ = std::make_unique<long_work>("indexing partition " + std::to_string(context_.partition), most,
                                          long_work::effect::in_background);
}

void task_table::add_outlines(const outline_page& page) {
  if (indexing_)
    indexing_->advance(page.tasks.size());
  outlines_.add(page);
  context_.dirty = true;
}

bool task_table::extend_indexes() {
  if (failures_.complete() && creations_.complete())
    return false;
  failures_.extend();
  creations_.extend();
  context_.dirty = true;
  return true;
}

void task_table::flush(write_batch& batch, uint64_t number) {
  failures_.begin_flush(batch);
  creations_.begin_flush(batch);
  ready_.begin_flush(batch);
  has_local_logs_.reset();
  for (auto& x : std::exchange(replaced_, {}))
    write_entry(x, batch);
  for (auto* x : dirty_) {
    write_entry(*x, batch);
    x->dirty = false;
    x->flush_number = number;
  }
  ready_.end_flush(batch);
  outlines_.flush(batch, context_.totals.applied, number);
  auto examined = failures_.end_flush(batch, context_.totals.applied, [this](const task_id& id) {
    auto i = entries_.find(id);
    return i == entries_.end() ? std::nullopt : std::optional{i->second.stored.failure_entry};
  });
  examined += creations_.end_flush(batch, context_.totals.applied, [this](const task_id& id) {
    auto i = entries_.find(id);
    return i == entries_.end() ? std::nullopt : std::optional{i->second.stored.spec.get()};
  });
  if (indexing_)
    indexing_->advance(examined);
  if (indexing_ && has_all_indexes())
    std::exchange(indexing_, nullptr)->finish();
  unacknowledged_.emplace_back(number, std::exchange(dirty_, {}));
}

// Returns what belongs into the record of the spec. It is valid until the entry changes.
std::string_view task_table::write_payload(task_entry& x, write_batch& batch) {
  if (x.has_payload_key && !x.payload_changed)
    return {};
  x.payload_changed = false;
  x.cached_payload = payload_of(x);
  const auto is_apart = context_.format >= large_values_format && x.cached_payload->size() > max_inline_payload_bytes;
  if (is_apart)
    batch.put(key_space::state, keys::payload(context_.partition, x.spec->id), *x.cached_payload);
  else if (x.has_payload_key)
    batch.erase(key_space::state, keys::payload(context_.partition, x.spec->id));
  x.has_payload_key = is_apart;
  return is_apart ? std::string_view{} : *x.cached_payload;
}

// Only formats before `output_format` keep log lines outside the state. A range deletion for each removed task would
// cost more than the rest of its removal, and slow down all reads of that key space.
bool task_table::may_have_local_logs() {
  if (!has_local_logs_) {
    const auto all = keys::log_lines_of({}).substr(0, 1);
    has_local_logs_ =
      context_.format < output_format || context_.base.scan(key_space::series, all, keys::after_prefix(all))->valid();
  }
  return *has_local_logs_;
}

void task_table::write_entry(task_entry& x, write_batch& batch) {
  const auto& spec = *x.spec;
  const auto& id = spec.id;
  const auto& old = x.stored;
  const auto exists = !x.removed;
  const auto* old_spec = old.spec.get();
  const auto partition = context_.partition;
  auto next = stored_as(x.spec, x.state);
  // Replaces the task's key in one index. `key_of` returns an empty string if the task is not in that index.
  auto update = [&](auto key_of) {
    auto before = old_spec ? key_of(old) : std::string{};
    auto after = exists ? key_of(next) : std::string{};
    if (before == after)
      return;
    if (!before.empty())
      batch.erase(key_space::state, std::move(before));
    if (!after.empty())
      batch.put(key_space::state, std::move(after), {});
  };
  auto ready = [](const task_entry::stored_keys& y) {
    return ready_index::entry{y.status == task_status::queued && y.waits_for.empty() ? y.spec.get() : nullptr, y.order};
  };
  update([&](const auto& y) { return keys::index(partition, id, spec.task_type, y.status); });
  update([&](const auto& y) { return tells_time(id, y.spec->created_at) ? "" : keys::odd_time(partition, id); });
  update([&](const auto& y) { return creations_.key_of(*y.spec); });
  ready_.replace(batch, ready(old), exists ? ready(next) : ready_index::entry{});
  update([&](const auto& y) {
    return wait_reason::from_text(y.waits_for).parks() ? keys::parked(partition, id, y.waits_for, y.rank) : "";
  });
  update([&](const auto& y) { return y.due ? keys::timer(partition, id, *y.due, keys::timer_kind::eligible) : ""; });
  update([&](const auto& y) {
    const auto& deadline = y.spec->deadline;
    return deadline && !is_terminal(y.status) ? keys::timer(partition, id, *deadline, keys::timer_kind::deadline) : "";
  });
  update([&](const auto& y) { return y.finished_at ? keys::finished(partition, id, *y.finished_at) : ""; });
  update([&](const auto& y) { return y.rolling_back ? keys::rolling_back(partition, id) : ""; });
  if (!exists)
    next.failure_entry.clear();
  failures_.replace(batch, old.failure_entry, next.failure_entry);
  if (exists) {
    // A task that is first written in its final form has one key. Otherwise, its spec and payload have their own.
    auto whole = !x.spec_stored && is_terminal(x.state.status) && !old_spec;
    const auto payload = x.spec_stored ? std::string_view{} : write_payload(x, batch);
    if (!x.spec_stored && !whole)
      batch.put(key_space::state, keys::spec(partition, id), encode_spec(spec, payload));
    batch.put(key_space::state, keys::state(partition, id),
              whole ? encode_task(x.state, spec, payload) : encode_state(x.state));
    x.spec_stored |= !whole;
    if (!old_spec ||
        (old.spec != x.spec && (old_spec->created_at != spec.created_at || outline_of(*old_spec) != outline_of(spec))))
      outlines_.add(spec);
    if (x.result)
      batch.put(key_space::state, keys::result(partition, id), *x.result);
    write_saved(x, batch);
    if (x.history && !std::exchange(x.history_stored, true))
      batch.put(key_space::state, keys::history(partition, id), encode(*x.history));
    for (const auto& line : std::exchange(x.log, {}))
      batch.put(key_space::series, keys::log_line(id, line.attempt, keys::line_of_sequence(line.sequence)),
                encode(line));
  } else if (old_spec) {
    outlines_.removed();
    batch.erase(key_space::state, keys::spec(partition, id));
    batch.erase(key_space::state, keys::state(partition, id));
    if (x.has_payload_key)
      batch.erase(key_space::state, keys::payload(partition, id));
    batch.erase(key_space::state, keys::result(partition, id));
    if (!spec.snapshot.keys.empty())
      batch.erase(key_space::state, keys::captured(partition, id));
    if (x.state.fence.attempt > 0)
      batch.erase(key_space::state, keys::history(partition, id));
    if (const auto lines = keys::log_lines_of(id); may_have_local_logs())
      batch.erase_range(key_space::series, lines, keys::after_prefix(lines));
  }
  x.stored = std::move(next);
  if (!exists)
    x.stored.spec.reset();
}

void task_table::write_saved(task_entry& x, write_batch& batch) {
  if (x.spec->snapshot.keys.empty())
    return;
  auto wanted = x.state.status == task_status::running || x.state.snapshot_until;
  if (x.saved && wanted && !x.saved_stored) {
    batch.put(key_space::state, keys::captured(context_.partition, x.spec->id), encode(*x.saved));
    x.saved_stored = true;
  } else if (!wanted && x.stored.spec) {
    batch.erase(key_space::state, keys::captured(context_.partition, x.spec->id));
  }
}

void task_table::flushed(uint64_t number) {
  for (; !unacknowledged_.empty() && unacknowledged_.front().first <= number; unacknowledged_.pop_front())
    for (auto* x : unacknowledged_.front().second) {
      if (x->dirty || x->flush_number != unacknowledged_.front().first)
        continue; // a later flush includes it
      x->history.reset();
      if (x->cached_payload && x->cached_payload->size() > max_inline_payload_bytes)
        x->cached_payload.reset();
      charge(*x);
      auto finished = x->removed || is_terminal(x->state.status);
      auto is_full = entries_.size() > max_clean_tasks || cached_bytes_ > max_cached_bytes;
      if (finished || (x->state.status != task_status::running && is_full))
        evict(entries_.find(x->spec->id));
    }
  newest_flushed_ = number;
  outlines_.flushed(number);
}

} // namespace overwatch
