#include "runtime/importers/import/database_table.hpp"

#include <algorithm>

namespace overwatch::cli {

namespace {

constexpr size_t rows_before_names = 20; // titles and notes that people put there
constexpr const char* truncated_row = "the file is truncated in the middle of this row. If the row is complete, give "
                                      "it a cell for each column and a line ending";

struct table_layout {
  char separator;
  size_t rows_before; // with that of the names
  database_table table;
};

bool is_empty_row(const std::vector<csv_cell>& row) {
  return std::all_of(row.begin(), row.end(), [](const csv_cell& x) { return trimmed_cell(x.text).empty(); });
}

table_layout find_layout(import_file& in) {
  std::vector<csv_cell> row;
  for (const char separator : {',', ';', '\t', '|'}) {
    in.rewind();
    for (size_t before = 0; before < rows_before_names && read_csv_row(in, separator, row); ++before) {
      if (auto table = database_table::ordered(row))
        return {separator, before, std::move(*table)};
      if (auto table = database_table::named(row))
        return {separator, before + 1, std::move(*table)};
    }
  }
  in.fail(1, "expected JSON, or a table with the columns id and problem_id (tasks) or task_id and message (task_logs)");
}

} // namespace

void read_csv_records(import_file& in, const record_taker& take) {
  auto layout = find_layout(in);
  in.rewind();
  std::vector<csv_cell> row;
  for (size_t i = 0; i < layout.rows_before; ++i)
    read_csv_row(in, layout.separator, row);
  size_t short_rows = 0;
  size_t last_short_line = 0; // 0: the last row so far is complete
  for (auto line = in.line(); read_csv_row(in, layout.separator, row); line = in.line()) {
    if (is_empty_row(row))
      continue;
    if (auto next = database_table::named(row)) { // files were concatenated, and their columns may differ
      layout.table = std::move(*next);
      continue;
    }
    const bool is_short = layout.table.lacks_cells(row);
    if (in.peek() == import_file::at_end && !in.ends_with_line_ending() &&
        (is_short || layout.table.ends_in_partial_time(row)))
      in.fail(line, truncated_row);
    short_rows += is_short ? 1 : 0;
    last_short_line = is_short ? line : 0;
    take(layout.table.record_of(row, in, line));
  }
  // Some programs omit empty cells at the end of rows. If only the last row is short, the file was truncated instead.
  if (short_rows == 1 && last_short_line != 0)
    in.fail(last_short_line, truncated_row);
}

} // namespace overwatch::cli
