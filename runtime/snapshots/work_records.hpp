#pragma once

#include "runtime/snapshots/work_record.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::snapshots {

/// The `work_record` of each snapshot that may still be undone automatically, by the snapshot's name.
///
/// Invariants: all records are in memory. A stored record is never older than the one in memory: if a change cannot be
/// written, the file is deleted, so that a restart finds no record instead of a wrong one.
///
/// Not thread-safe. It blocks, and only the constructor throws `trouble`.
class work_records {
public:
  /// A record that grows beyond this is dropped.
  static constexpr size_t max_record_bytes = size_t{64} << 20U;

  /// Reads the records in the store's directory.
  explicit work_records(const std::string& store);

  /// Whether a record is stored, without reading any. Thread-safe.
  static bool is_stored(const std::string& store, const std::string& name);

  work_record* find(const std::string& name); ///< null: there is none; call `save` after a change
  void put(const std::string& name, work_record x);
  void save(const std::string& name);
  void erase(const std::string& name);

  /// The names of the records for which `is_wanted` is true.
  std::vector<std::string> select(const std::function<bool(const work_record&)>& is_wanted) const;

private:
  std::string directory_;
  std::map<std::string, work_record> records_;
};

} // namespace overwatch::snapshots
