#pragma once

#include "http/compat/foreign_object.hpp"
#include "messages/import.hpp"

#include <array>
#include <optional>
#include <string_view>

/// Reads tasks as other systems show them in their APIs. `logs`, where a task has it, are the lines of its log.
namespace overwatch::http {

/// Overwatch is the one that this runtime succeeds as well as this one.
enum class import_source : uint8_t { heady, executor, overwatch };
inline constexpr std::array<std::string_view, 3> import_source_names{"heady", "executor", "overwatch"};
inline std::string_view name_of(import_source x) { return import_source_names[static_cast<size_t>(x)]; }

/// Whose task it is, by its fields; nothing when it is none.
std::optional<import_source> source_of(const json::value& x);

/// The task with what had happened to it. What is wrong goes to `in.errors`; nothing then. `now` is when it was created
/// if it does not say so.
std::optional<imported_task> read_imported_task(const input& in, import_source from, timestamp now);

// -- for the readers of the systems -----------------------------------------------------

/// A task while it is read.
struct import_draft {
  task_spec spec; ///< `created_at` is the epoch until it is known
  std::string payload = "{}";
  task_state state;
  std::string result;
  std::vector<log_entry> log;
};

void read_heady_task(const foreign_object& x, import_draft& out);
void read_executor_task(const foreign_object& x, import_draft& out);
void read_overwatch_task(const foreign_object& x, import_draft& out);

} // namespace overwatch::http
