#pragma once

#include "runtime/importers/import/import_file.hpp"
#include "runtime/importers/import/import_records.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::cli {

/// Lines of logs, found by their tasks. They are kept in a temporary file, each with the place of the one before it in
/// the same slot of a table; so any number of them takes the memory of that table.
class log_shelf {
public:
  static constexpr size_t lines_kept = 100; ///< of each task, the newest: no more are kept of any task

  void add(const import_record& line);

  struct task_lines {
    std::string json;   ///< an array of the newest `lines_kept`, oldest first; empty when there are none
    uint64_t count = 0; ///< including those that are not kept
  };
  task_lines lines_of(std::string_view task) const;

  uint64_t count() const { return count_; }

private:
  std::vector<uint64_t> newest_; ///< by slot: the place behind the newest line; 0: there is none
  file_ptr file_;
  uint64_t end_ = 0;
  uint64_t count_ = 0;
};

} // namespace overwatch::cli
