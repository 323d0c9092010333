#include "runtime/monitoring/series/stored_series.hpp"

#include "actors/state/values/keys.hpp"
#include "runtime/monitoring/series/levels.hpp"
#include "runtime/monitoring/series/open_series.hpp"

#include <algorithm>
#include <cmath>

/// Opening, adding and reading.
namespace overwatch {

namespace {

constexpr uint64_t reserved_bytes = 16 * 1024 * 1024;        // of the disk, for tasks
constexpr int64_t last_time_us = 253402300800LL * 1'000'000; // the year 10000
constexpr double greatest_value = 1e300;                     // sums of larger values could overflow

// Samples in memory. A metric that reaches its limit is aggregated at once.
constexpr size_t max_metric_samples = 1'024;
constexpr size_t max_total_samples = 512 * 1024;
constexpr size_t reduced_metric_samples = 32; // the limit while the total is exceeded

struct journal_entry {
  std::string name;
  std::string unit;
  sample value;
};
template <class Inspector>
bool inspect(Inspector& f, journal_entry& x) {
  return f(x.name, x.unit, x.value);
}

/// Calls `f(rest of the key, value)` for each key that begins with `prefix`.
template <class Function>
void for_each_row(const store_reader& db, key_space space, const std::string& prefix, Function f) {
  for (auto i = db.scan(space, prefix, keys::after_prefix(prefix)); i->valid(); i->next())
    f(i->key().substr(prefix.size()), i->value());
}

/// Puts the blocks of a metric into the history of their source, in place of those that are there.
void read_blocks(const store_reader& db, key_space space, const series_keys& layout, const std::string& name,
                 std::map<uint64_t, metric_history>& sources) {
  for (uint8_t level = 0; level < series_level_count; ++level) {
    auto first = layout.level(level);
    for (auto i = db.scan(space, first, keys::after_prefix(first)); i->valid();) {
      auto end_ms = static_cast<int64_t>(keys::read_u64(i->key().substr(first.size())));
      auto wanted = layout.block(level, end_ms, name);
      for (i->seek(wanted); i->valid() && i->key().starts_with(wanted); i->next())
        if (auto source = sources.find(keys::read_u64(i->key().substr(wanted.size()))); source != sources.end())
          source->second.blocks[{level, end_ms}] = i->value();
      i->seek(layout.block(level, end_ms + 1));
    }
  }
}

void set_head(metric_history& history, const metric_head& head) {
  history.unit = head.unit;
  history.tail = decoded_points(head.tail);
}

} // namespace

stored_series::stored_series(store& db, uint64_t source)
  : db_{db}, replicated_{series_keys::replicated(control_partition)}, source_{source} {
  if (auto stored = db_.get(key_space::series, local_.prefix + 's'))
    invariant(decoder{*stored}(source_, sequence_), "the source id of the metric history is readable");
  for_each_row(db_, key_space::series, local_.head(), [this](std::string_view name, std::string_view value) {
    auto& x = metrics_[std::string{name}];
    invariant(decode(value, x.record), "the record of a metric is readable");
    x.unit = x.record.head.unit;
  });
  for_each_row(db_, key_space::series, local_.prefix + 'e', [this](std::string_view node, std::string_view value) {
    invariant(decode(value, marks_[std::string{node}]), "the newest batch of an edge node is readable");
  });
  for_each_row(db_, key_space::series, local_.prefix + 'j', [this](std::string_view key, std::string_view value) {
    auto row = keys::read_u64(key);
    std::vector<journal_entry> entries;
    invariant(decode(value, entries), "the journal of the metric history is readable");
    for (auto& entry : entries)
      if (auto& x = metrics_[entry.name]; row > x.record.version) {
        x.unit = std::move(entry.unit);
        insert(x, entry.value, row);
      }
  });
}

std::string stored_series::with_source(const std::string& name) const {
  auto result = name;
  keys::append_u64(result, source_);
  return result;
}

std::string stored_series::journal_key(uint64_t number) const {
  auto result = local_.prefix + 'j';
  keys::append_u64(result, number);
  return result;
}

std::optional<series_head> stored_series::replicated_head(const std::string& name) const {
  auto stored = db_.get(key_space::state, replicated_.head(with_source(name)));
  series_head result;
  return stored && decode(*stored, result) ? std::optional{result} : std::nullopt;
}

metric_head stored_series::current_head(const std::string& name) const {
  if (auto i = metrics_.find(name); i != metrics_.end() && i->second.record.version > 0)
    return i->second.record.head;
  metric_head result;
  if (auto stored = replicated_head(name))
    invariant(decode(stored->value, result), "the head of a metric is readable");
  return result;
}

// False when the disk is full.
bool stored_series::write(write_batch& batch) {
  std::string counters;
  encoder{counters}(source_, sequence_);
  batch.put(key_space::series, local_.prefix + 's', std::move(counters));
  return db_.free_bytes() >= reserved_bytes && db_.write(batch, false) == store_result::done;
}

// False for a duplicate.
bool stored_series::insert(metric& x, const sample& value, uint64_t row) {
  const auto& earlier = x.record.last_samples;
  auto at = std::ranges::lower_bound(x.samples, value, std::less{});
  if ((at != x.samples.end() && !(value < *at)) || std::ranges::binary_search(earlier, value, std::less{}))
    return false;
  if (x.samples.empty())
    x.first_row = row;
  x.samples.insert(at, value);
  ++samples_;
  return true;
}

bool stored_series::is_repeated(const edge_batch& x) const {
  auto i = marks_.find(x.node);
  return i != marks_.end() && i->second.stream == x.stream && x.number <= i->second.number;
}

// Null: the edge node has too many metrics.
stored_series::metric* stored_series::find_room(const std::string& name, const edge_batch* from) {
  auto i = metrics_.find(name);
  if (from == nullptr || (i != metrics_.end() && !i->second.edge.empty()))
    return i != metrics_.end() ? &i->second : &metrics_[name];
  auto& count = edge_metrics_[from->node];
  if (count >= max_edge_metrics)
    return nullptr;
  ++count;
  auto& result = metrics_[name];
  result.edge = from->node;
  return &result;
}

void stored_series::release(const metric& x) {
  if (auto i = edge_metrics_.find(x.edge); i != edge_metrics_.end() && --i->second == 0)
    edge_metrics_.erase(i);
}

caf::error stored_series::add(const std::vector<series_sample>& samples) {
  caf::error result;
  auto row = ++sequence_;
  std::vector<journal_entry> entries;
  std::vector<metric*> changed; // one for each entry
  std::map<std::string, batch_mark> marks;
  for (const auto& x : samples) {
    if (x.batch && is_repeated(*x.batch))
      continue;
    auto time_us = x.time.time_since_epoch().count();
    if (!std::isfinite(x.value) || time_us < 0 || time_us >= last_time_us) {
      result =
        make_error(ec::invalid, "a value of " + x.resource_type + "/" + x.resource_id + " " + x.metric +
                                  " is not finite, or its timestamp is out of range; the other values were stored");
      continue;
    }
    sample value{time_us, std::clamp(x.value, -greatest_value, greatest_value)};
    auto name = metric_key(x.resource_type, x.resource_id, x.metric);
    auto* target = find_room(name, x.batch.get());
    if (target == nullptr) {
      result = make_error(ec::invalid, "edge node " + x.batch->node + " has more than " +
                                         std::to_string(max_edge_metrics) + " metrics; the others were stored");
      continue;
    }
    if (x.batch)
      marks[x.batch->node] = {x.batch->stream, x.batch->number, time_us / 1000};
    target->unit = x.unit;
    if (insert(*target, value, row)) {
      entries.push_back({std::move(name), x.unit, value});
      changed.push_back(target);
    }
  }
  if (entries.empty())
    return result;
  std::string bytes;
  encoder{bytes}(entries);
  write_batch batch;
  batch.put(key_space::series, journal_key(row), std::move(bytes));
  for (const auto& [node, mark] : marks) {
    marks_[node] = mark;
    batch.put(key_space::series, local_.prefix + 'e' + node, encode(mark));
  }
  auto stored = write(batch);
  auto limit = samples_ > max_total_samples ? reduced_metric_samples : max_metric_samples;
  for (size_t i = 0; i < changed.size(); ++i) {
    auto& x = *changed[i];
    x.unjournaled = x.unjournaled || (!stored && !x.samples.empty());
    if (x.samples.size() < limit || aggregate(entries[i].name, x, x.samples.back().time_us / 1000))
      continue;
    stored = false;
    auto dropped = x.samples.size() - limit / 2;
    x.samples.erase(x.samples.begin(), x.samples.begin() + static_cast<std::ptrdiff_t>(dropped));
    samples_ -= dropped;
  }
  return stored ? result : make_error(ec::no_space, "the disk is full: only the newest values are kept, in memory");
}

caf::expected<series_reply> stored_series::read(const series_request& x) {
  return std::move(read_parts(x).front().series);
}

std::vector<series_part> stored_series::read_parts(const series_request& x) {
  if (x.resource_type == newest_batch_request({}).resource_type) {
    series_reply newest;
    if (auto i = marks_.find(x.resource_id); i != marks_.end() && std::to_string(i->second.stream) == x.metric)
      newest.points.push_back({i->second.number, 1});
    return {{source_, series_part::original, std::move(newest)}};
  }
  auto name = metric_key(x.resource_type, x.resource_id, x.metric);
  auto view = db_.view();
  std::map<uint64_t, metric_history> sources;
  std::vector<series_part> parts{{source_, series_part::original, {}}};
  for_each_row(*view, key_space::state, replicated_.head(name), [&](std::string_view key, std::string_view value) {
    series_head stored;
    metric_head head;
    invariant(decode(value, stored) && decode(stored.value, head), "the head of a metric is readable");
    auto source = keys::read_u64(key);
    set_head(sources[source], head);
    if (source != source_)
      parts.push_back({source, stored.version, {}});
  });
  auto& own = sources[source_];
  if (auto i = metrics_.find(name); i != metrics_.end()) {
    if (i->second.record.version > 0)
      set_head(own, i->second.record.head);
    own.unit = i->second.unit;
    own.recent = points_of(i->second.samples);
  }
  read_blocks(*view, key_space::state, replicated_, name, sources);
  read_blocks(*view, key_space::series, local_, name, sources);
  for (auto& part : parts)
    part.series = sources[part.source].query(x);
  return parts;
}

void stored_series::migrate(legacy_files& files) {
  auto marks = local_.prefix + 'i';
  auto import = [&](const legacy_metric& old) {
    auto mark = marks;
    keys::append_u64(mark, files.fingerprint());
    mark += old.name;
    if (db_.get(key_space::series, mark))
      return true;
    auto& x = metrics_[old.name];
    if (x.unit.empty())
      x.unit = old.unit;
    write_batch batch;
    batch.put(key_space::series, std::move(mark), {});
    return aggregate(old.name, x, 0, std::move(batch), old);
  };
  auto sync = [this] { return db_.write({}, true) == store_result::done; };
  if (!files.move_to(import, sync) || !db_.scan(key_space::series, marks, keys::after_prefix(marks))->valid())
    return;
  write_batch batch;
  batch.erase_range(key_space::series, marks, keys::after_prefix(marks));
  write(batch); // or at the next start
}

std::unique_ptr<series_store> open_series(store& db, const series_options& options) {
  auto result = std::make_unique<stored_series>(db, options.source);
  if (!options.legacy_directory.empty()) {
    legacy_files files{options.legacy_directory, options.report};
    result->migrate(files);
  }
  return result;
}

} // namespace overwatch
