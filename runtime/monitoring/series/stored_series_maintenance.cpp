#include "actors/state/values/keys.hpp"
#include "runtime/monitoring/series/levels.hpp"
#include "runtime/monitoring/series/stored_series.hpp"

#include <algorithm>
#include <utility>

/// Aggregation, replication and pruning.
namespace overwatch {

namespace {

// What one `maintain` does at most. One metric's update is never split, and may exceed the bytes.
constexpr size_t step_metrics = 64; // written or sent
constexpr size_t step_bytes = 128 * 1024;
constexpr size_t step_heads = 1'000; // checked for expiry

constexpr size_t remembered_samples = 16;
constexpr size_t block_overhead = 256; // bytes beside the points: the entropy coder starts untrained

constexpr milliseconds tail_span = std::chrono::hours{3};     // a longer tail moves into the blocks
constexpr milliseconds record_idle = std::chrono::hours{24};  // an unused record is deleted then
constexpr milliseconds edge_delay = std::chrono::seconds{45}; // until an online edge node has sent a sample
constexpr std::chrono::hours longest_leap{24};                // of a clock that is trusted
constexpr std::chrono::hours steady_for{1};                   // before anything is deleted by it

bool is_tail_due(int64_t first_slot, int64_t now_ms) {
  return now_ms - first_slot * series_levels[1].width.count() >= tail_span.count();
}

/// True when the metric's last block is past its retention.
bool has_expired(const metric_head& x, int64_t now_ms) {
  const auto& level = series_levels.back();
  return window_end_ms(slot_of(x.newest_ms, level), level) <= expired_ms(now_ms, level);
}

/// By level, as in `series_command`; empty when no stored block has expired.
std::vector<int64_t> expired_blocks(const store_reader& db, key_space space, const series_keys& layout,
                                    int64_t now_ms) {
  std::vector<int64_t> result;
  for (uint8_t level = 0; level < series_level_count; ++level)
    if (auto end_ms = expired_ms(now_ms, series_levels[level]);
        end_ms > 0 && db.scan(space, layout.level(level), layout.block(level, end_ms + 1))->valid()) {
      result.resize(level);
      result.push_back(end_ms);
    }
  return result;
}

void append_points(std::vector<point>& to, std::vector<point> more) { std::ranges::move(more, std::back_inserter(to)); }

} // namespace

// -- aggregation ---------------------------------------------------------------

// Writes the sum of the stored block, `block.points` and `points` to the local keys.
void stored_series::merge_block(const std::string& name, series_block block, std::vector<point> points,
                                metric_record& record, write_batch& batch) const {
  auto key = local_.block(block.level, block.end_ms, with_source(name));
  auto stored = db_.get(key_space::series, key);
  if (!stored && block.level > 0)
    stored = db_.get(key_space::state, replicated_.block(block.level, block.end_ms, with_source(name)));
  auto bytes = std::exchange(block.points, {});
  if (stored || !points.empty()) {
    append_points(points, decoded_points(bytes));
    append_points(points, decoded_points(stored.value_or("")));
    merge_points(points);
    if (points.empty())
      return;
    bytes = encode_points(points, points.size() * series_levels[block.level].most_bytes + block_overhead);
  }
  batch.put(key_space::series, std::move(key), std::move(bytes));
  auto is_same = [&](const series_block& x) { return x.level == block.level && x.end_ms == block.end_ms; };
  if (block.level > 0 && std::ranges::none_of(record.outbox, is_same))
    record.outbox.push_back(std::move(block));
}

// Moves the samples of a metric, and `imported`, into its blocks and its tail, atomically with `batch`. False when the
// disk is full; nothing changes then.
bool stored_series::aggregate(const std::string& name, metric& x, int64_t now_ms, write_batch batch,
                              const legacy_metric& imported) {
  auto next = x.record;
  next.head = current_head(name);
  next.head.unit = x.unit;
  next.version = ++sequence_;
  next.replicated = false;
  next.aggregated_ms = now_ms;

  std::map<std::pair<uint8_t, int64_t>, std::pair<std::string, std::vector<point>>> blocks;
  for (const auto& block : imported.blocks) {
    blocks[{block.level, block.end_ms}].first = block.points;
    next.head.newest_ms = std::max(next.head.newest_ms, block.end_ms - 1);
  }
  auto put = [&](uint8_t level, std::vector<point> points) {
    for (auto& one : points)
      blocks[{level, window_end_ms(one.slot, series_levels[level])}].second.push_back(std::move(one));
  };
  auto raw = points_of(x.samples);
  append_points(raw, imported.points);
  merge_points(raw);
  auto tail = decoded_points(next.head.tail);
  append_points(tail, downsample(raw, 0, 1));
  merge_points(tail);
  put(0, std::move(raw));
  next.head.tail.clear();
  if (!tail.empty()) {
    auto last_ms = tail.back().slot * series_levels[1].width.count();
    next.head.newest_ms = std::max(next.head.newest_ms, last_ms);
    if (is_tail_due(tail.front().slot, std::max(now_ms, last_ms))) {
      put(2, downsample(tail, 1, 2));
      put(1, std::move(tail));
    } else {
      next.head.tail = encode_points(tail, SIZE_MAX);
    }
  }
  for (auto& [id, content] : blocks)
    merge_block(name, {id.first, id.second, std::move(content.first)}, std::move(content.second), next, batch);
  auto is_pruned = [this](const series_block& block) {
    return trusted_ms_ && block.end_ms <= expired_ms(*trusted_ms_, series_levels[block.level]);
  };
  std::erase_if(next.outbox, is_pruned);

  auto& last = next.last_samples;
  last.insert(last.end(), x.samples.begin(), x.samples.end());
  last = {last.end() - static_cast<std::ptrdiff_t>(std::min(last.size(), remembered_samples)), last.end()};
  std::ranges::sort(last, std::less{});

  batch.put(key_space::series, local_.head(name), encode(next));
  if (!write(batch))
    return false;
  x.record = std::move(next);
  x.unjournaled = false;
  samples_ -= std::exchange(x.samples, {}).size();
  return true;
}

// -- replication ---------------------------------------------------------------

// The replica's state is not in the write-ahead log, so a crash can take it back to its last checkpoint. A block that
// is merged into such an old state would overwrite newer points.
bool stored_series::is_durable(const series_head& x) {
  if (x.index > durable_index_ && !std::exchange(checkpointed_, true)) {
    uint64_t applied = 0; // the first field of `partition_totals`
    auto totals = db_.get(key_space::state, keys::meta(control_partition));
    if (totals && decoder{*totals}(applied) && db_.checkpoint() == store_result::done)
      durable_index_ = applied;
  }
  return x.index <= durable_index_;
}

void stored_series::clear_outbox(const std::string& name, metric& x) {
  auto next = x.record;
  next.replicated = true;
  write_batch batch;
  for (const auto& block : std::exchange(next.outbox, {}))
    batch.erase(key_space::series, local_.block(block.level, block.end_ms, with_source(name)));
  batch.put(key_space::series, local_.head(name), encode(next));
  if (write(batch))
    x.record = std::move(next);
}

series_update stored_series::update_of(const std::string& name, const metric_record& x) const {
  series_update result{with_source(name), x.version, encode(x.head), {}};
  for (const auto& block : x.outbox)
    if (auto points = db_.get(key_space::series, local_.block(block.level, block.end_ms, result.name)))
      result.blocks.push_back({block.level, block.end_ms, std::move(*points)});
  return result;
}

series_step stored_series::maintain(timestamp now, series_role role) {
  auto now_ms = epoch_ms(now);
  // Without the delay, each slot of an edge node would be aggregated and replicated twice.
  auto is_past = [&](const metric& x) {
    auto slot = slot_of(x.samples.front().time_us / 1000, series_levels[1]);
    auto delay = x.edge.empty() ? 0 : edge_delay.count();
    return slot < slot_of(now_ms - delay, series_levels[1]) || slot > slot_of(now_ms + delay, series_levels[1]);
  };
  series_step step;
  size_t work = 0;
  auto i = metrics_.lower_bound(next_metric_);
  while (i != metrics_.end() && work < step_metrics && step.changes.bytes() < step_bytes) {
    auto& [name, x] = *i;
    const auto& record = x.record;
    auto stored = record.replicated || role == series_role::offline ? std::nullopt : replicated_head(name);
    auto arrived = stored && stored->version == record.version && is_durable(*stored);
    if (arrived)
      clear_outbox(name, x);
    auto tail = first_slot_of(record.head.tail);
    auto due = (tail && is_tail_due(*tail, now_ms)) || (!x.samples.empty() && (x.unjournaled || is_past(x)));
    if (due)
      aggregate(name, x, now_ms);
    auto sends = role != series_role::offline && !record.replicated &&
                 std::max(x.committed, stored ? stored->version : 0) < record.version;
    if (sends)
      step.changes.updates.push_back(update_of(name, record));
    auto is_idle = record.replicated && !tail && now_ms - record.aggregated_ms >= record_idle.count();
    auto unused = x.samples.empty() && record.version < journal_begin_ &&
                  (is_idle || (trusted_ms_ && has_expired(record.head, *trusted_ms_)));
    write_batch batch;
    if (unused)
      batch.erase(key_space::series, local_.head(name));
    auto is_erased = unused && write(batch);
    if (is_erased)
      release(x);
    i = is_erased ? metrics_.erase(i) : std::next(i);
    work += arrived || due || sends || unused ? 1 : 0;
  }
  // A version that leaves the node must survive a power failure here, or its samples would be aggregated again.
  if (!step.changes.empty() && db_.write({}, true) != store_result::done)
    step.changes = {};
  step.more = i != metrics_.end();
  next_metric_ = step.more ? i->first : std::string{};
  if (!step.more) {
    end_pass();
    if (role == series_role::leader && trusted_ms_ && !std::exchange(replicas_pruned_, true))
      prune_replicas(*trusted_ms_, step.changes);
  }
  return step;
}

void stored_series::acknowledge(const series_command& changes) {
  for (const auto& update : changes.updates)
    if (auto i = metrics_.find(update.name.substr(0, update.name.size() - sizeof(source_)));
        i != metrics_.end() && !update.head.empty())
      i->second.committed = update.version;
}

// -- pruning -------------------------------------------------------------------

void stored_series::end_pass() {
  checkpointed_ = false;
  auto needed = sequence_ + 1;
  for (const auto& [name, x] : metrics_)
    if (!x.samples.empty())
      needed = std::min(needed, x.first_row);
  write_batch batch;
  batch.erase_range(key_space::series, journal_key(journal_begin_), journal_key(needed));
  if (!db_.scan(key_space::series, journal_key(journal_begin_), journal_key(needed))->valid() || write(batch))
    journal_begin_ = needed;
}

caf::error stored_series::prune(timestamp now) {
  if (!pruned_at_ || now < *pruned_at_ || now - *pruned_at_ > longest_leap)
    steady_since_ = now;
  pruned_at_ = now;
  trusted_ms_ = now - steady_since_ >= steady_for ? std::optional{epoch_ms(now)} : std::nullopt;
  if (!trusted_ms_)
    return {};
  replicas_pruned_ = false;
  write_batch batch;
  uint8_t level = 0;
  for (auto end_ms : expired_blocks(db_, key_space::series, local_, *trusted_ms_)) {
    if (end_ms > 0)
      batch.erase_range(key_space::series, local_.level(level), local_.block(level, end_ms + 1));
    ++level;
  }
  for (auto i = marks_.begin(); i != marks_.end();) {
    auto is_expired = i->second.sample_ms < expired_ms(*trusted_ms_, series_levels.back());
    if (is_expired)
      batch.erase(key_space::series, local_.prefix + 'e' + i->first);
    i = is_expired ? marks_.erase(i) : std::next(i);
  }
  if (batch.empty() || db_.write(batch, false) == store_result::done)
    return {};
  return make_error(ec::no_space, "the disk is full: expired points cannot be deleted");
}

// Covers every source, also nodes that have left the cluster.
void stored_series::prune_replicas(int64_t now_ms, series_command& changes) {
  changes.expired_ms = expired_blocks(db_, key_space::state, replicated_, now_ms);
  auto prefix = replicated_.head();
  auto i = db_.scan(key_space::state, prefix + next_head_, keys::after_prefix(prefix));
  for (size_t seen = 0; i->valid() && seen < step_heads; i->next(), ++seen) {
    series_head stored;
    metric_head head;
    if (decode(i->value(), stored) && decode(stored.value, head) && has_expired(head, now_ms))
      changes.updates.push_back({std::string{i->key().substr(prefix.size())}, stored.version, {}, {}});
  }
  next_head_ = i->valid() ? i->key().substr(prefix.size()) : std::string_view{};
}

} // namespace overwatch
