#pragma once

#include "actors/seams/series_store.hpp"
#include "actors/seams/store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace overwatch {

struct series_options {
  uint64_t source = 1;          ///< a random id for this data directory; used if the store has none yet
  std::string legacy_directory; ///< files of an earlier release to migrate; may be empty or missing
  /// Receives one sentence for each problem of the migration, on the calling thread.
  std::function<void(const std::string& problem)> report;
};

/// Opens the metric history in a node's store, which must outlive it. Only one may be open per store.
///
/// Moves the content of `legacy_directory` into the store and deletes the directory. A migration that a crash or a full
/// disk interrupts continues at the next call.
std::unique_ptr<series_store> open_series(store& db, const series_options& options = {});

} // namespace overwatch
