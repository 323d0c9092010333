#pragma once

#include "config/text/csv.hpp"
#include "runtime/importers/import/import_file.hpp"

#include <vector>

namespace overwatch::cli {

/// Reads the next row (RFC 4180: line breaks and doubled quotes in quotes) from where `in` is. False at the end. A row
/// that is too large or ends in quotes throws `command_failure`.
bool read_csv_row(import_file& in, char separator, std::vector<csv_cell>& row);

} // namespace overwatch::cli
