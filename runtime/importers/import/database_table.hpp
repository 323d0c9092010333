#pragma once

#include "runtime/importers/import/csv_reader.hpp"
#include "runtime/importers/import/import_records.hpp"

#include <optional>
#include <vector>

namespace overwatch::cli {

struct database_column;

/// The table `tasks` or `task_logs` of a Task Executor's database, however its rows were saved.
class database_table {
public:
  /// By the names of its columns; nothing when they are those of another table, or no names.
  static std::optional<database_table> named(const std::vector<csv_cell>& names);

  /// By a row, when its columns have the order of the database; nothing when it is one of another table.
  static std::optional<database_table> ordered(const std::vector<csv_cell>& row);

  /// `line`: where the row begins in `in`. Throws `command_failure` for a value that its column cannot have.
  import_record record_of(const std::vector<csv_cell>& row, const import_file& in, size_t line) const;

  /// Whether `row` ends before the last column that is imported.
  bool lacks_cells(const std::vector<csv_cell>& row) const;

  /// Whether the last cell of `row` is a time that the rest of the row shows to be cut short: it has fewer fields than
  /// the other times, or it is the empty `completed_at` of a task that started and finished.
  bool ends_in_partial_time(const std::vector<csv_cell>& row) const;

private:
  database_table(bool is_log, std::vector<const database_column*> columns)
    : is_log_{is_log}, columns_{std::move(columns)} {}

  bool is_log_;
  std::vector<const database_column*> columns_; ///< null: one that nobody asks for
};

/// Without the blanks around it.
std::string_view trimmed_cell(std::string_view text);

} // namespace overwatch::cli
