#include "runtime/importers/import/database_table.hpp"
#include "runtime/cli/render/text.hpp"

namespace overwatch::cli {

namespace {

constexpr size_t shown_of_statement = 64 * 1024; // more than the names of all columns have

// The front of a line; what is behind it is passed over.
std::string read_statement(import_file& in) {
  std::string result;
  while (in.peek() != import_file::at_end && !in.skip_line_ending())
    if (const int c = in.get(); result.size() < shown_of_statement)
      result += static_cast<char>(c);
  return result;
}

// The columns of `COPY public.task_logs (id, "timestamp") FROM stdin;`
std::vector<csv_cell> copied_columns(std::string_view statement) {
  std::vector<csv_cell> result;
  const auto first = statement.find('(');
  const auto last = statement.rfind(')');
  if (first == std::string_view::npos || last == std::string_view::npos || last < first)
    return result;
  result.emplace_back();
  for (const char c : statement.substr(first + 1, last - first - 1))
    if (c == ',')
      result.emplace_back();
    else if (c != '"')
      result.back().text += c;
  return result;
}

char meant_by(int escaped) {
  constexpr std::string_view letters = "bfnrtv";
  constexpr std::string_view meanings = "\b\f\n\r\t\v";
  const auto found = letters.find(static_cast<char>(escaped));
  return found == std::string_view::npos ? static_cast<char>(escaped) : meanings[found];
}

// The next row; false at `\.`, which ends the table.
bool read_copied_row(import_file& in, std::vector<csv_cell>& row) {
  const auto line = in.line();
  size_t bytes = 0;
  row.assign(1, {{}, true});
  while (!in.skip_line_ending()) { // those of a value are escaped
    const int c = in.get();
    auto& cell = row.back();
    if (c == import_file::at_end)
      in.fail(line, "the file is truncated in the middle of a table");
    if (c == '\t') {
      row.push_back({{}, true});
    } else if (c == '\\') {
      const int escaped = in.get();
      if (escaped == '.' && row.size() == 1 && cell.text.empty()) {
        read_statement(in);
        return false;
      }
      if (escaped == 'N')
        cell.quoted = false; // null
      else
        cell.text += meant_by(escaped);
    } else {
      cell.text += static_cast<char>(c);
    }
    if (++bytes > max_record_bytes)
      in.fail(line, "this row is larger than " + format_bytes(max_record_bytes));
  }
  return true;
}

} // namespace

void read_dump_records(import_file& in, const record_taker& take) {
  in.rewind();
  bool has_table = false;
  size_t first_insert = 0;
  std::vector<csv_cell> row;
  while (in.peek() != import_file::at_end) {
    auto line = in.line();
    const auto statement = read_statement(in);
    if (statement.rfind("INSERT INTO ", 0) == 0 && first_insert == 0)
      first_insert = line;
    if (statement.rfind("COPY ", 0) != 0 || statement.find(" FROM stdin") == std::string::npos)
      continue;
    const auto table = database_table::named(copied_columns(statement));
    has_table = has_table || table;
    for (line = in.line(); read_copied_row(in, row); line = in.line()) {
      if (!table || (row.size() == 1 && trimmed_cell(row[0].text).empty()))
        continue;
      if (table->lacks_cells(row))
        in.fail(line, "this row has fewer values than there are columns: it is truncated, or its tabs were lost");
      take(table->record_of(row, in, line));
    }
  }
  if (!has_table && first_insert > 0)
    in.fail(first_insert, "the dump uses INSERT statements: run pg_dump without --inserts and --column-inserts");
  if (!has_table)
    in.fail(1, "this dump has no rows for the tables tasks and task_logs");
}

} // namespace overwatch::cli
