#include "runtime/importers/import/csv_reader.hpp"

#include "runtime/importers/import/import_records.hpp"
#include "runtime/cli/render/text.hpp"

namespace overwatch::cli {

bool read_csv_row(import_file& in, char separator, std::vector<csv_cell>& row) {
  row.clear();
  if (in.peek() == import_file::at_end)
    return false;
  const auto line = in.line();
  size_t bytes = 0; // of the cells that are complete, with their separators
  size_t read = 0;  // of the current cell, whose quotes may be doubled
  const auto check_size = [&](size_t size) {
    if (size > max_record_bytes)
      in.fail(line, "this row is larger than " + format_bytes(max_record_bytes));
  };
  int last = 0;
  const std::function<int()> next = [&] {
    check_size(bytes + (read++ / 2));
    return last = in.get();
  };
  for (auto end = csv_end::separator; end == csv_end::separator; read = 0) {
    const auto cell_line = in.line();
    auto& cell = row.emplace_back();
    end = read_csv_cell(next, separator, csv_quotes::enclose, cell);
    if (end == csv_end::unclosed_quote)
      in.fail(cell_line, "a quote opened here is never closed: is the file truncated?");
    if (end == csv_end::text_after_quote)
      end = read_csv_cell(next, separator, csv_quotes::literal, cell);
    bytes += cell.text.size() + (end == csv_end::separator ? 1 : 0);
    check_size(bytes);
  }
  if (last == '\r' && in.peek() == '\n')
    in.get();
  return true;
}

} // namespace overwatch::cli
