#include "runtime/importers/import/database_table.hpp"

#include "config/text/json.hpp"
#include "config/text/text_file.hpp"
#include "messages/task_id.hpp"
#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>

namespace overwatch::cli {

enum class column_kind : uint8_t { text, json, time };

struct database_column {
  std::string_view name;
  column_kind kind = column_kind::text;
};

namespace {

constexpr size_t max_shown = 40; // of a value that is wrong
constexpr size_t max_json_depth = 64;

// In the order of the database, which is that of a dump without names.
constexpr std::array<database_column, 11> task_columns{{{"id"},
                                                        {"problem_id"},
                                                        {"status"},
                                                        {"parameters", column_kind::json},
                                                        {"worker_id"},
                                                        {"result", column_kind::json},
                                                        {"error_details"},
                                                        {"created_at", column_kind::time},
                                                        {"updated_at", column_kind::time},
                                                        {"started_at", column_kind::time},
                                                        {"completed_at", column_kind::time}}};
constexpr std::array<database_column, 6> line_columns{
  {{"id"}, {"task_id"}, {"timestamp", column_kind::time}, {"level"}, {"message"}, {"context", column_kind::json}}};

// `Problem ID` is problem_id.
std::string column_name(std::string_view text) {
  std::string result{trimmed_cell(text)};
  for (auto& c : result)
    c = c == ' ' || c == '-' ? '_' : c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return result;
}

template <size_t N>
const database_column* find_column(const std::array<database_column, N>& columns, std::string_view name) {
  const auto found =
    std::find_if(columns.begin(), columns.end(), [&](const database_column& x) { return x.name == name; });
  return found == columns.end() ? nullptr : found;
}

// A value that is not there, as databases and spreadsheets write it where quotes or blanks stand around it.
bool is_missing(const database_column& in, const csv_cell& cell) {
  const auto text = trimmed_cell(cell.text);
  return cell.is_null() || (in.kind != column_kind::text && (text.empty() || text == "NULL" || text == "\\N"));
}

// `20.09.2025 10:12:13`, as spreadsheets write it where the day comes first, in the order of ISO 8601.
std::string sorted_date(std::string_view text) {
  const auto first = text.find('.');
  const auto second = first == std::string_view::npos ? first : text.find('.', first + 1);
  if (first == 0 || first > 2 || second == std::string_view::npos || second - first < 2 || second - first > 3 ||
      text.find_first_not_of("0123456789", second + 1) < second + 5 || text.size() < second + 5)
    return std::string{text};
  const auto two_digits = [](std::string_view number) { return (number.size() < 2 ? "0" : "") + std::string{number}; };
  auto clock = std::string{text.substr(second + 5)};
  if (clock.size() > 2 && clock[2] == ':') // ` 9:05`
    clock.insert(1, "0");
  return std::string{text.substr(second + 1, 4)} + '-' + two_digits(text.substr(first + 1, second - first - 1)) + '-' +
         two_digits(text.substr(0, first)) + clock;
}

// The database's times have their offset; without one they are in UTC.
std::optional<timestamp> read_database_time(std::string_view text) {
  const auto date = sorted_date(trimmed_cell(text));
  const auto time = read_local_time(date + 'Z');
  return time ? time : read_local_time(date);
}

// The numbers in a time, without its fraction of a second. A last one with a single digit is incomplete.
size_t count_time_fields(std::string_view text) {
  size_t count = 0;
  bool in_clock = false;
  for (size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find_first_not_of("0123456789", at), text.size());
    const bool is_fraction = in_clock && text[at - 1] == '.';
    count += end > at && !is_fraction && (end < text.size() || end - at > 1) ? 1 : 0;
    in_clock = in_clock || text.substr(end, 1) == ":";
    at = end + 1;
  }
  return count;
}

std::string value_of(const database_column& column, const csv_cell& cell, const import_file& in, size_t line) {
  const auto text = trimmed_cell(cell.text);
  std::string result;
  if (column.kind == column_kind::json) {
    boost::json::value value;
    if (const auto error = overwatch::parse_json(text, {}, value, max_json_depth))
      in.fail(line, "the column " + std::string{column.name} + " is not JSON (" + error->message +
                      "): spreadsheets truncate values at 32,767 characters, so use the original database export");
    return json_of(value);
  }
  if (column.kind == column_kind::time) {
    const auto time = read_database_time(cell.text);
    if (!time)
      in.fail(line, "the column " + std::string{column.name} + " has '" + printable(cut(cell.text, max_shown)) +
                      "', but a time such as 2025-09-20 10:12:13+00 is expected: use the original database export");
    append_quoted(result, format_time(*time));
    return result;
  }
  append_quoted(result,
                column.name == "message" || column.name == "error_details" ? std::string_view{cell.text} : text);
  return result;
}

} // namespace

std::string_view trimmed_cell(std::string_view text) { return trim_whitespace(text); }

std::optional<database_table> database_table::named(const std::vector<csv_cell>& names) {
  std::vector<std::string> found;
  for (const auto& cell : names)
    found.push_back(column_name(cell.text));
  const auto has = [&](const char* name) { return std::find(found.begin(), found.end(), name) != found.end(); };
  const auto is_log = has("task_id") && has("message");
  if (!is_log && !(has("id") && has("problem_id")))
    return std::nullopt;
  std::vector<const database_column*> columns;
  for (const auto& name : found)
    columns.push_back(is_log ? find_column(line_columns, name) : find_column(task_columns, name));
  return database_table{is_log, std::move(columns)};
}

std::optional<database_table> database_table::ordered(const std::vector<csv_cell>& row) {
  const auto is_id = [&](size_t i) { return parse_task_id(trimmed_cell(row[i].text)).has_value(); };
  if (row.size() != task_columns.size() && row.size() != line_columns.size())
    return std::nullopt;
  const auto is_log = row.size() == line_columns.size();
  if (!is_id(0) || is_id(1) != is_log)
    return std::nullopt;
  std::vector<const database_column*> columns;
  for (size_t i = 0; i < row.size(); ++i)
    columns.push_back(is_log ? &line_columns[i] : &task_columns[i]);
  return database_table{is_log, std::move(columns)};
}

bool database_table::lacks_cells(const std::vector<csv_cell>& row) const {
  const auto present = static_cast<std::ptrdiff_t>(std::min(row.size(), columns_.size()));
  return std::any_of(columns_.begin() + present, columns_.end(), [](const auto* column) { return column != nullptr; });
}

bool database_table::ends_in_partial_time(const std::vector<csv_cell>& row) const {
  const auto* last = row.size() <= columns_.size() ? columns_[row.size() - 1] : nullptr;
  if (last == nullptr || last->kind != column_kind::time || row.back().quoted)
    return false;
  const auto cell_of = [&](std::string_view name) {
    for (size_t i = 0; i + 1 < row.size(); ++i)
      if (columns_[i] != nullptr && columns_[i]->name == name && !is_missing(*columns_[i], row[i]))
        return trimmed_cell(row[i].text);
    return std::string_view{};
  };
  if (is_missing(*last, row.back()))
    return row.back().is_null() && last->name == "completed_at" && !cell_of("started_at").empty() &&
           column_name(cell_of("status")) != "running" && column_name(cell_of("status")) != "pending";
  return count_time_fields(trimmed_cell(row.back().text)) < count_time_fields(cell_of("created_at"));
}

import_record database_table::record_of(const std::vector<csv_cell>& row, const import_file& in, size_t line) const {
  import_record result;
  result.is_line = is_log_;
  result.line = line;
  result.text = "{";
  for (size_t i = 0; i < row.size(); ++i) {
    if (i >= columns_.size() && !row[i].is_null())
      in.fail(line, "this row has more values than there are columns: was it saved with another separator?");
    const auto* column = i < columns_.size() ? columns_[i] : nullptr;
    if (column == nullptr || is_missing(*column, row[i]))
      continue;
    append_quoted(result.text += result.text.size() > 1 ? "," : "", column->name);
    const auto value = value_of(*column, row[i], in, line);
    result.text += ':' + value;
    if (column->name == (is_log_ ? "task_id" : "id"))
      result.id = trimmed_cell(row[i].text);
    if (column->name == "timestamp")
      result.time = value.substr(1, value.size() - 2); // without quotes
  }
  result.text += '}';
  return result;
}

} // namespace overwatch::cli
