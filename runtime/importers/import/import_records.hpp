#pragma once

#include "runtime/importers/import/import_file.hpp"

#include <functional>
#include <string>

namespace overwatch::cli {

/// A task, or a line of a task's log, as the system that it is from shows it in its API.
struct import_record {
  bool is_line = false;
  std::string id;   ///< of the task; of a line: of the task that it belongs to
  std::string time; ///< of a line
  std::string text; ///< a JSON object
  size_t line = 0;  ///< where it begins in its file
};

using record_taker = std::function<void(import_record&&)>;

/// The largest record: what the limits of a task allow, however it is escaped.
inline constexpr size_t max_record_bytes = 16 * 1024 * 1024;

/// Finds the records in any number of JSON texts behind each other, with one of them in memory at a time. They may
/// stand alone, in lists, and in answers that have a list (`tasks`, `logs`, `entries`). Throws `command_failure`.
void read_json_records(import_file& in, const record_taker& take);

/// The rows of the table `tasks` or `task_logs` of a Task Executor's database, as CSV. With or without names of the
/// columns, and as spreadsheets save it: other separators, lines above, empty rows, days before months.
void read_csv_records(import_file& in, const record_taker& take);

/// The rows of these tables in a dump that `pg_dump` wrote as text; what else it has is passed over.
void read_dump_records(import_file& in, const record_taker& take);

/// Whichever of these the file is.
void read_records(import_file& in, const record_taker& take);

} // namespace overwatch::cli
