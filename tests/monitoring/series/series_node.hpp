#pragma once

#include "actors/state/machine/partition_state.hpp"
#include "runtime/monitoring/series/open_series.hpp"

#include <memory>
#include <stdexcept>
#include <vector>

namespace overwatch::test {

/// The metric history of a node and its replica of the control partition, in one store. The caller acts as the log.
class series_node {
public:
  explicit series_node(store& db, const series_options& options = {})
    : db_{db}, replica_{db, control_partition}, series_{open_series(db, options)} {}

  series_store& series() { return *series_; }

  /// Applies a committed command and writes the state.
  void apply(const series_command& x) {
    replica_.apply({timestamp{}, {x}}, replica_.applied() + 1);
    write_batch batch;
    auto number = replica_.flush(batch);
    if (db_.write(batch, false) != store_result::done)
      throw std::runtime_error{"the replica's disk is full"};
    replica_.flushed(number);
  }

  /// Runs one pass and returns its proposals, without committing them.
  std::vector<series_command> propose(timestamp now, series_role role = series_role::leader) {
    std::vector<series_command> result;
    for (auto more = true; more;) {
      auto step = series_->maintain(now, role);
      more = step.more;
      if (!step.changes.empty())
        result.push_back(std::move(step.changes));
    }
    return result;
  }

  /// Runs one pass and commits its proposals here and on `others`.
  std::vector<series_command> replicate(timestamp now, const std::vector<series_node*>& others = {},
                                        series_role role = series_role::leader) {
    auto commands = propose(now, role);
    for (const auto& x : commands) {
      apply(x);
      for (auto* other : others)
        other->apply(x);
      series_->acknowledge(x);
    }
    return commands;
  }

private:
  store& db_;
  partition_state replica_;
  std::unique_ptr<series_store> series_;
};

/// The number of keys that metric history has in a store, and the bytes of their keys and values.
inline std::pair<size_t, size_t> series_rows(const store_reader& db, key_space space) {
  auto prefix = space == key_space::state ? series_keys::replicated(control_partition).prefix : "m";
  std::pair<size_t, size_t> result;
  for (auto i = db.scan(space, prefix, keys::after_prefix(prefix)); i->valid(); i->next()) {
    ++result.first;
    result.second += i->key().size() + i->value().size();
  }
  return result;
}

} // namespace overwatch::test
