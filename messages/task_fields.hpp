#pragma once

#include "messages/task.hpp"

#include <string_view>
#include <vector>

/// One row for each field of a task. Submits, retries, templates, the import, `overwatch show` and MCP read it.
namespace overwatch {

enum class field_type : uint8_t { string, strings, choice, boolean, duration, time, id, ids, object, binary };

/// What takes a field, as bits.
namespace taken_by {
inline constexpr unsigned submits = 1; ///< without it, the field is removed from a spec that a client submits
inline constexpr unsigned clients = 2; ///< it is a member of `POST /tasks`
inline constexpr unsigned retries = 4; ///< log entries depend on this bit, so it never changes for a released field
inline constexpr unsigned templates = 8;
inline constexpr unsigned imports = 16;
inline constexpr unsigned filters = 32; ///< `GET /tasks` has a parameter of this name
} // namespace taken_by

/// The value of a plain option.
struct option_value {
  int64_t number = 0; ///< 0 or 1, the index of a choice, or milliseconds
  std::string text{};
};

/// Where a spec keeps a plain option: a string, choice, boolean or duration that no other field constrains.
struct option_access {
  option_value (*get)(const task_spec&) = nullptr;
  void (*set)(task_spec&, option_value) = nullptr;
};

struct task_field {
  std::string_view name;
  uint32_t number = 0; ///< of its `further_field`; 0: it has none of its own
  field_type type = field_type::binary;
  unsigned uses = 0;          ///< bits of `taken_by`
  std::string_view summary{}; ///< of a field that clients set
  int64_t min = 0;            ///< bytes of a string, entries of a list, or milliseconds
  int64_t max = 0;
  int64_t usual = 0; ///< the default of a duration in milliseconds, or the index of the default choice
  std::vector<std::string_view> choices{};
  option_access plain{}; ///< set for a plain option

  bool is(unsigned use) const { return (uses & use) != 0; }
};

/// The table. Thread-safe.
const std::vector<task_field>& task_fields();

/// The rows that REST reads and writes, and that the gateway checks, from the row alone. Those with a number also get
/// their flag of `create-task` from it. Thread-safe.
const std::vector<task_field>& plain_options();

/// Removes the extension fields that `use` does not take. Those of a later release stay.
void keep_fields(unsigned use, task_spec& spec);

} // namespace overwatch
