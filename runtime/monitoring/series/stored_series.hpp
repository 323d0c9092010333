#pragma once

#include "actors/seams/series_store.hpp"
#include "actors/state/documents/series_table.hpp"
#include "runtime/monitoring/series/legacy_files.hpp"
#include "runtime/monitoring/series/metric_history.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// What every update of a metric replicates.
struct metric_head {
  std::string unit;
  int64_t newest_ms = 0; ///< time of the newest point
  std::string tail;      ///< encoded; see `metric_history::tail`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, metric_head& x) {
  return f(x.unit, x.newest_ms, x.tail);
}

/// The local state of a metric that was written recently or is not replicated yet.
struct metric_record {
  metric_head head;
  uint64_t version = 0;             ///< includes every journal row with a lower number; 0: not stored yet
  bool replicated = true;           ///< the local replica has this version, durably
  std::vector<series_block> outbox; ///< the blocks that are newer than the replica's, without their points
  std::vector<sample> last_samples; ///< the newest aggregated ones, to recognize a retry
  int64_t aggregated_ms = 0;        ///< when that last happened
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, metric_record& x) {
  return f(x.head, x.version, x.replicated, x.outbox, x.last_samples, x.aggregated_ms);
}

/// The newest batch of an edge node that this source has stored.
struct batch_mark {
  uint64_t stream = 0;
  timestamp number;
  int64_t sample_ms = 0; ///< the time of one of its samples; the mark expires with it
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, batch_mark& x) {
  return f(x.stream, x.number, x.sample_ms);
}

/// Metric history in a node's store; see README.md. Its local keys are in `key_space::series`, below `m`:
///
///     s                           source id, last sequence number
///     j number                    journal: the samples of one `add`
///     h metric                    metric_record
///     b level end metric source   level 0: points; other levels: outbox
///     e node                      batch_mark
///     i directory metric          marks a metric that an unfinished migration has imported
class stored_series final : public series_store {
public:
  /// `source` is used if the store has none yet.
  stored_series(store& db, uint64_t source);

  caf::error add(const std::vector<series_sample>& samples) override;
  caf::expected<series_reply> read(const series_request& x) override;
  std::vector<series_part> read_parts(const series_request& x) override;
  caf::error prune(timestamp now) override;
  series_step maintain(timestamp now, series_role role) override;
  void acknowledge(const series_command& changes) override;

  /// Imports the files and deletes them.
  void migrate(legacy_files& files);

private:
  struct metric {
    metric_record record;
    std::string unit;
    std::vector<sample> samples; // sorted; not aggregated yet
    uint64_t first_row = 0;      // of the journal that has one of them
    bool unjournaled = false;    // some are only in memory
    uint64_t committed = 0;      // the newest acknowledged version
    std::string edge;            // the edge node whose limit it counts for; empty: none
  };

  std::string with_source(const std::string& name) const;
  std::string journal_key(uint64_t number) const;
  std::optional<series_head> replicated_head(const std::string& name) const;
  metric_head current_head(const std::string& name) const;
  bool write(write_batch& batch);
  bool is_repeated(const edge_batch& x) const;
  metric* find_room(const std::string& name, const edge_batch* from);
  void release(const metric& x);
  bool insert(metric& x, const sample& value, uint64_t row);

  bool aggregate(const std::string& name, metric& x, int64_t now_ms, write_batch batch = {},
                 const legacy_metric& imported = {});
  void merge_block(const std::string& name, series_block block, std::vector<point> points, metric_record& record,
                   write_batch& batch) const;
  bool is_durable(const series_head& x);
  void clear_outbox(const std::string& name, metric& x);
  series_update update_of(const std::string& name, const metric_record& x) const;
  void end_pass();
  void prune_replicas(int64_t now_ms, series_command& changes);

  store& db_;
  const series_keys local_{"m"};
  const series_keys replicated_;
  uint64_t source_ = 0;
  uint64_t sequence_ = 0; // numbers journal rows and versions
  std::map<std::string, metric> metrics_;
  std::map<std::string, batch_mark> marks_;    // by edge node
  std::map<std::string, size_t> edge_metrics_; // how many of `metrics_` each edge node has
  size_t samples_ = 0;                         // in `metrics_`
  uint64_t journal_begin_ = 0;                 // rows before it are deleted

  std::string next_metric_;    // of the current pass
  bool checkpointed_ = false;  // in the current pass
  uint64_t durable_index_ = 0; // the replica's state up to this log entry survives a crash

  std::optional<timestamp> pruned_at_;
  timestamp steady_since_;            // the clock has not jumped since then
  std::optional<int64_t> trusted_ms_; // the time of the last `prune`, if the clock was steady
  bool replicas_pruned_ = true;       // since the last `prune`
  std::string next_head_;             // that `prune_replicas` checks
};

} // namespace overwatch
