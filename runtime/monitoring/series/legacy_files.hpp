#pragma once

#include "runtime/monitoring/series/metric_history.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// Everything that the files have of one metric.
struct legacy_metric {
  std::string name; ///< see `metric_key`
  std::string unit;
  std::vector<series_block> blocks;
  std::vector<point> points; ///< of level 0, in any order, and in no block
};

/// Reads the directory in which releases up to storage format 7 kept metric history:
///
///     recent/<n>, recent/<n>.stored   journals of samples; a metric's file lists the journals that it includes
///     <xx>/<digest>                   one metric: a head, blocks of each level, then raw points
///
/// Each file is a sequence of frames: kind (1 byte), length (3 bytes), CRC-32 (4 bytes), payload.
class legacy_files {
public:
  using reporter = std::function<void(const std::string& problem)>;

  /// Reads the journals. The directory may be missing, and `report` may be empty.
  legacy_files(std::filesystem::path directory, reporter report);

  /// Identifies the directory. It stays the same until `move_to` has deleted all of it.
  uint64_t fingerprint() const { return fingerprint_; }

  /// Passes each metric to `import`, and deletes its file after a later `sync`. Stops when one of them returns false.
  /// After a crash or a stop the next run passes some metrics again, whole or in part; `import` must skip those.
  /// Damaged frames are reported and skipped. Returns true when the directory is gone.
  bool move_to(const std::function<bool(const legacy_metric&)>& import, const std::function<bool()>& sync);

private:
  struct journaled_metric {
    std::string unit;
    std::map<uint64_t, std::vector<sample>> samples; // by the number of their journal
  };

  using frame_reader = std::function<bool(uint8_t kind, std::string_view payload)>;

  void read_frames(const std::filesystem::path& file, const frame_reader& read);
  void read_journal(const std::filesystem::path& file);
  legacy_metric read_metric(const std::filesystem::path& file);
  void add_journaled(legacy_metric& x, const std::set<uint64_t>& included);
  std::vector<std::filesystem::path> list(const std::filesystem::path& directory);
  void report(const std::string& problem) const;

  std::filesystem::path directory_;
  reporter report_;
  std::map<std::string, journaled_metric> journaled_;
  uint64_t fingerprint_ = 0;
  bool unreadable_ = false; // a file or directory could not be read: nothing more is deleted
};

} // namespace overwatch
