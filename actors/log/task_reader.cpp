#include "actors/log/task_reader.hpp"

#include "actors/log/output_reader.hpp"
#include "actors/log/ready_reader.hpp"
#include "actors/seams/actor_list.hpp"
#include "actors/seams/invariant.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/values/task_codec.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <map>

namespace overwatch {

namespace {

using reader_pointer = task_reader_interface::stateful_pointer<task_reader_state>;

// A search looks at so many tasks, then others have a turn: a few milliseconds.
constexpr size_t tasks_in_a_turn = 256;

// Bounds the memory of a page of finished tasks. A larger one is read when it is needed.
constexpr size_t max_finished_task_bytes = 8 << 10;

bool read_record(const store_reader& db, partition_id partition, const task_id& id, task_record& record) {
  return read_task(db, partition, id, record.spec, record.state, nullptr);
}

// -- lists ---------------------------------------------------------------------

// A turn of the oldest search; it is the last one then.
void search(reader_pointer self) {
  auto& searches = self->state.searches;
  auto one = std::move(searches.front());
  searches.pop_front();
  auto complete = one.search.look_at(tasks_in_a_turn);
  auto cut_short = !complete && std::chrono::steady_clock::now() > one.until;
  if (complete || cut_short) {
    auto page = one.search.take();
    page.cut_short = cut_short;
    one.promise.deliver(std::move(page));
  } else {
    searches.push_back(std::move(one));
  }
  if (!searches.empty())
    self->send(self, caf::tick_atom::value);
}

caf::result<task_page> list(reader_pointer self, const list_request& x) {
  auto& state = self->state;
  task_search search{*state.db, state.options.partition, x};
  if (search.look_at(tasks_in_a_turn))
    return search.take();
  auto promise = self->make_response_promise<task_page>();
  state.searches.push_back({std::move(search), promise, std::chrono::steady_clock::now() + state.options.list_limit});
  if (state.searches.size() == 1)
    self->send(self, caf::tick_atom::value);
  return promise;
}

// -- failures ------------------------------------------------------------------

// A turn of the oldest search; it is the last one then.
void search_failures(reader_pointer self) {
  constexpr milliseconds turn{2};
  auto& searches = self->state.failure_searches;
  auto one = std::move(searches.front());
  searches.pop_front();
  auto end_of_turn = std::chrono::steady_clock::now() + turn;
  auto more = one.search->step();
  while (more && std::chrono::steady_clock::now() < end_of_turn)
    more = one.search->step();
  if (more && (std::chrono::steady_clock::now() < one.until || !one.search->may_stop()))
    searches.push_back(std::move(one));
  else
    one.promise.deliver(one.search->take());
  if (!searches.empty())
    self->send(self, caf::update_atom::value);
}

caf::result<failure_page> list_failures(reader_pointer self, const failures_request& x) {
  constexpr size_t max_searches = 64;
  auto& state = self->state;
  if (state.failure_searches.size() >= max_searches)
    return make_error(ec::overloaded, "too many failure searches are in progress; try again in a second");
  auto promise = self->make_response_promise<failure_page>();
  auto until = std::chrono::steady_clock::now() + x.scan_time;
  state.failure_searches.push_back(
    {std::make_unique<failure_search>(*state.db, state.options.partition, x), promise, until});
  if (state.failure_searches.size() == 1)
    self->send(self, caf::update_atom::value);
  return promise;
}

// -- logs ----------------------------------------------------------------------

// The lines that only this node has, from a release that did not replicate output.
log_page read_log(const store_reader& db, const log_request& x) {
  log_page page;
  auto first = keys::log_lines_of(x.id);
  for (auto i = db.scan(key_space::series, first, keys::after_prefix(first)); i->valid(); i->next()) {
    log_entry line;
    invariant(decode(i->value(), line), "a stored log line is readable");
    if (line.sequence > x.after)
      page.entries.push_back(std::move(line));
  }
  auto& lines = page.entries;
  std::sort(lines.begin(), lines.end(), [](const auto& a, const auto& b) { return a.sequence < b.sequence; });
  size_t limit = x.limit;
  if (lines.size() > limit)
    lines.erase(lines.begin(), lines.end() - static_cast<std::ptrdiff_t>(limit));
  return page;
}

// -- pages for the scheduler ---------------------------------------------------

// Reads single keys of one kind. Where they lie close together and ascend, a walk is several times cheaper than a
// look-up for each.
class nearby_values {
public:
  /// `first` is the smallest key that will be asked for: the keys before it may be many deleted ones.
  nearby_values(const store_reader& db, const std::string& first)
    : cursor_{db.scan(key_space::state, first, keys::after_prefix(first.substr(0, prefix_bytes)))} {}

  /// Valid until the next call.
  std::optional<std::string_view> find(const std::string& key) {
    constexpr int steps_before_a_seek = 4;
    for (int step = 0; step < steps_before_a_seek && cursor_->valid() && cursor_->key() < key; ++step)
      cursor_->next();
    if (!is_at(key))
      cursor_->seek(key);
    return is_at(key) ? std::optional{cursor_->value()} : std::nullopt;
  }

private:
  static constexpr size_t prefix_bytes = 3; // partition and kind

  bool is_at(const std::string& key) const { return cursor_->valid() && cursor_->key() == key; }

  std::unique_ptr<store_cursor> cursor_;
};

// Reads the tasks, without the payloads that have their own keys, until it has read enough bytes. The rest is removed.
// Tasks that were queued one after the other mostly have ascending ids.
void load_tasks(const store_reader& db, std::vector<ready_page::item>& items, const task_reader_options& options) {
  if (items.empty())
    return;
  auto by_id = [](const auto& x, const auto& y) { return x.id < y.id; };
  const auto first = std::min_element(items.begin(), items.end(), by_id)->id;
  nearby_values specs{db, keys::spec(options.partition, first)};
  nearby_values states{db, keys::state(options.partition, first)};
  auto item = items.begin();
  for (size_t bytes = 0; item != items.end() && bytes < options.page_bytes; ++item) {
    const auto spec_record = specs.find(keys::spec(options.partition, item->id));
    const auto state_record = states.find(keys::state(options.partition, item->id));
    if (!spec_record || !state_record)
      continue; // it ended while we read
    auto spec = std::make_shared<task_spec>();
    auto payload = std::make_shared<std::string>();
    decode_spec(*spec_record, *spec, payload.get());
    decode_state(*state_record, item->state);
    bytes += spec_record->size();
    item->task = {std::move(spec), std::move(payload)};
  }
  items.erase(item, items.end());
}

ready_page read_ready(const store_reader& db, const ready_request& x, const task_reader_options& options) {
  auto page = read_ready_positions(db, options.partition, x);
  load_tasks(db, page.items, options);
  auto left = page.items.size();
  for (auto& part : page.parts) {
    if (part.positions.size() > left) {
      part.positions.resize(left);
      part.exhausted = false;
    }
    left -= part.positions.size();
  }
  return page;
}

parked_page read_parked(const store_reader& db, const parked_request& x, partition_id partition) {
  parked_page page;
  page.reason = x.reason;
  auto prefix = keys::parked_prefix(partition, x.reason);
  auto first = prefix;
  if (x.after) {
    keys::append_u64(first, x.after->first);
    keys::append_id(first, x.after->second);
    first.push_back('\0');
  }
  auto cursor = db.scan(key_space::state, first, keys::after_prefix(prefix));
  for (; cursor->valid() && page.tasks.size() < x.limit; cursor->next())
    page.tasks.emplace_back(keys::order_of(cursor->key()), keys::id_of(cursor->key()));
  page.exhausted = !cursor->valid();
  return page;
}

workflow_page list_workflows(const store_reader& db, const list_workflows_request& x, partition_id partition) {
  workflow_page page;
  auto prefix = keys::prefix(partition, 'v');
  auto last = x.before ? keys::workflow(partition, *x.before) : keys::after_prefix(prefix);
  auto cursor = db.scan(key_space::state, prefix, last, true);
  for (; cursor->valid() && page.workflows.size() < x.limit; cursor->next()) {
    workflow_state one;
    invariant(decode(cursor->value(), one), "a stored workflow is readable");
    one.record.tasks.clear();
    page.workflows.push_back(std::move(one.record));
  }
  if (cursor->valid() && !page.workflows.empty())
    page.next = page.workflows.back().id;
  return page;
}

timer_page read_timers(const store_reader& db, const timer_request& x, partition_id partition) {
  timer_page page;
  auto prefix = keys::prefix(partition, 'w');
  auto first = x.after ? *x.after + '\0' : prefix;
  auto cursor = db.scan(key_space::state, first, keys::after_prefix(prefix));
  for (; cursor->valid() && page.keys.size() < x.limit; cursor->next())
    page.keys.emplace_back(cursor->key());
  page.exhausted = !cursor->valid();
  return page;
}

running_page read_running(const store_reader& db, partition_id partition) {
  running_page page;
  auto add_all = [&](const std::string& first) {
    for (auto i = db.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next()) {
      task_record record;
      if (read_record(db, partition, keys::id_of(i->key()), record))
        page.tasks.emplace_back(submission{std::make_shared<task_spec>(std::move(record.spec)), nullptr},
                                std::move(record.state));
    }
  };
  for (const auto& task_type : indexed_types(db, partition))
    add_all(keys::index_prefix(partition, task_type, task_status::running));
  add_all(keys::prefix(partition, 'x'));
  return page;
}

// `is_old`: it may be removed even if it has failed.
void add_finished(const store_reader& db, partition_id partition, const task_id& id, std::string_view record,
                  bool is_old, id_page& page) {
  task_state state;
  auto spec_record = decode_state(record, state);
  if (!is_old && state.status == task_status::failed)
    return;
  page.ids.push_back(id);
  const auto apart = spec_record.empty() ? db.get(key_space::state, keys::spec(partition, id)) : std::nullopt;
  if (apart)
    spec_record = *apart;
  if (spec_record.empty() || record.size() + spec_record.size() > max_finished_task_bytes)
    return;
  auto spec = std::make_shared<task_spec>();
  auto payload = std::make_shared<std::string>();
  decode_spec(spec_record, *spec, payload.get());
  page.tasks.push_back({id, {std::move(spec), std::move(payload)}, std::move(state)});
}

// It reads the tasks in batches, so that neither their choice nor their removal has to read them singly.
id_page read_finished(const store_reader& db, const finished_request& x, partition_id partition) {
  constexpr size_t tasks_in_a_batch = 64;
  id_page page;
  auto first = keys::finished_at(partition, x.from);
  auto last = keys::finished_at(partition, x.before);
  auto i = db.scan(key_space::state, x.after < last ? std::max(first, x.after) : first, last);
  auto keep_failed_from = x.failed_before ? keys::finished_at(partition, *x.failed_before) : last;
  for (uint32_t examined = 0; i->valid() && examined < x.limit;) {
    std::map<task_id, bool> batch; // whether each is old
    for (; i->valid() && examined < x.limit && batch.size() < tasks_in_a_batch; i->next(), ++examined)
      batch.emplace(keys::id_of(i->key()), i->key() < keep_failed_from);
    std::vector<std::string> state_keys;
    state_keys.reserve(batch.size());
    for (const auto& [id, is_old] : batch)
      state_keys.push_back(keys::state(partition, id));
    auto task = batch.begin();
    for (const auto& record : db.get_many(key_space::state, state_keys))
      if (const auto& [id, is_old] = *task++; record)
        add_finished(db, partition, id, *record, is_old, page);
  }
  if (i->valid())
    page.next = i->key();
  return page;
}

// Until when a value of this kind counts; none: its task decides.
std::optional<timestamp> end_of(keys::expiring_kind kind, std::string_view value) {
  auto read = [&](auto x) {
    invariant(decode(value, x), "a stored value is readable");
    return x;
  };
  switch (kind) {
  case keys::expiring_kind::unique_key:
    return read(unique_holder{}).until;
  case keys::expiring_kind::cached_result:
    return read(cached_result{}).until;
  case keys::expiring_kind::rate:
    break;
  }
  return read(rate_bucket{}).expires_at();
}

expired_page read_expired(const store_reader& db, const expired_request& x, partition_id partition) {
  using keys::expiring_kind;
  expired_page page;
  uint32_t looked = 0;
  for (auto kind : {expiring_kind::cached_result, expiring_kind::rate, expiring_kind::unique_key}) { // as they sort
    auto prefix = keys::expiring(partition, kind);
    auto last = keys::after_prefix(prefix);
    for (auto i = db.scan(key_space::state, std::max(prefix, x.after), last); i->valid(); i->next()) {
      if (looked++ == x.limit) {
        page.next = i->key();
        return page;
      }
      if (auto until = end_of(kind, i->value()); until && *until <= x.before)
        page.names.emplace_back(kind, i->key().substr(prefix.size()));
    }
  }
  return page;
}

outline_page read_outlines(const store_reader& db, const outline_request& x, partition_id partition) {
  outline_page page;
  nearby_values specs{db, keys::spec(partition, x.first)};
  auto add = [&](std::string_view spec_record) {
    task_spec spec;
    decode_spec(spec_record, spec, nullptr);
    page.tasks.push_back({spec.id, spec.created_at, outline_of(spec)});
  };
  auto cursor =
    db.scan(key_space::state, keys::state(partition, x.first), keys::after_prefix(keys::prefix(partition, 't')));
  for (uint32_t looked = 0; cursor->valid(); cursor->next()) {
    auto id = keys::read_id(cursor->key().substr(3));
    if (looked++ == x.limit) {
      page.next = id;
      break;
    }
    task_state state;
    if (auto whole = decode_state(cursor->value(), state); !whole.empty())
      add(whole);
    else if (auto record = specs.find(keys::spec(partition, id)))
      add(*record);
  }
  return page;
}

} // namespace

task_reader_interface::behavior_type task_reader(reader_pointer self, const store_reader* db,
                                                 task_reader_options options) {
  name_own_thread(self, "task-reader");
  self->state.db = db;
  self->state.options = options;
  return {
    [=](const list_request& x) { return list(self, x); },
    [=](const log_request& x) { return read_log(*db, x); },
    [=](const output_request& x) {
      auto page = read_output(*db, self->state.options.partition, x);
      page.missing_attempts = attempts_without_output(*db, self->state.options.partition, x.id);
      return page;
    },
    [=](const ready_request& x) { return read_ready(*db, x, self->state.options); },
    [=](const runnable_request&) { return read_runnable(*db, self->state.options.partition); },
    [=](const timer_request& x) { return read_timers(*db, x, self->state.options.partition); },
    [=](const parked_request& x) { return read_parked(*db, x, self->state.options.partition); },
    [=](const running_request&) { return read_running(*db, self->state.options.partition); },
    [=](const finished_request& x) { return read_finished(*db, x, self->state.options.partition); },
    [=](const expired_request& x) { return read_expired(*db, x, self->state.options.partition); },
    [=](const list_workflows_request& x) { return list_workflows(*db, x, self->state.options.partition); },
    [=](const outline_request& x) { return read_outlines(*db, x, self->state.options.partition); },
    [=](const failures_request& x) { return list_failures(self, x); },
    [=](caf::tick_atom) { search(self); },
    [=](caf::update_atom) { search_failures(self); },
  };
}

task_reader_actor spawn_task_reader(caf::actor_system& system, bool own_thread, const store_reader* db,
                                    task_reader_options options) {
  return own_thread ? system.spawn<caf::detached>(task_reader, db, std::move(options))
                    : system.spawn(task_reader, db, std::move(options));
}

} // namespace overwatch
