#pragma once

#include "runtime/importers/import/import_file.hpp"

#include <string>
#include <vector>

namespace overwatch::cli {

/// A cell. Databases write nothing at all for null, and quotes for an empty text.
struct csv_cell {
  std::string text;
  bool quoted = false;

  bool is_null() const { return text.empty() && !quoted; }
};

/// Reads the next row (RFC 4180: line breaks and doubled quotes in quotes) from where `in` is. False at the end. A row
/// that is too large or ends in quotes throws `command_failure`.
bool read_csv_row(import_file& in, char separator, std::vector<csv_cell>& row);

} // namespace overwatch::cli
