#include "runtime/importers/import/csv_reader.hpp"

#include "runtime/importers/import/import_records.hpp"
#include "runtime/cli/render/text.hpp"

namespace overwatch::cli {

namespace {

// From the opening quote to behind the closing one.
void read_quoted(import_file& in, std::string& out) {
  const auto line = in.line();
  in.get();
  while (true) {
    const int c = in.get();
    if (c == import_file::at_end)
      in.fail(line, "a quote opened here is never closed: is the file truncated?");
    if (c == '"' && in.peek() != '"')
      return;
    if (c == '"')
      in.get();
    out += static_cast<char>(c);
    if (out.size() > max_record_bytes)
      in.fail(line, "this value is larger than " + format_bytes(max_record_bytes));
  }
}

} // namespace

bool read_csv_row(import_file& in, char separator, std::vector<csv_cell>& row) {
  row.clear();
  if (in.peek() == import_file::at_end)
    return false;
  const auto line = in.line();
  size_t bytes = 0;
  row.emplace_back();
  while (true) {
    const int c = in.peek();
    auto& cell = row.back();
    if (c == '"' && !cell.quoted && cell.text.find_first_not_of(' ') == std::string::npos) {
      cell = {{}, true}; // spaces around the quotes are not part of the value
      read_quoted(in, cell.text);
      while (in.peek() == ' ')
        in.get();
      bytes += cell.text.size();
      continue;
    }
    if (c == import_file::at_end || in.skip_line_ending())
      return true;
    in.get();
    if (c == separator)
      row.emplace_back();
    else
      cell.text += static_cast<char>(c);
    if (++bytes > max_record_bytes)
      in.fail(line, "this row is larger than " + format_bytes(max_record_bytes));
  }
}

} // namespace overwatch::cli
