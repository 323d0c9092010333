#pragma once

#include "http/json/json_reader.hpp"
#include "messages/requests.hpp"
#include "messages/workflow.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::http {

/// Reads a task as a client sends it. Every field is checked against `task_limits`; what is wrong goes to
/// `in.errors`. Nothing then, and when the value is no object. `now` becomes `created_at`, and is where
/// relative times start.
std::optional<submission> read_task(const input& in, timestamp now);

/// Reads the task that is made again and again, by a schedule or to repair: without the fields that are set each time.
/// Its deadline is as far from `created_at` as that of each task will be.
std::optional<submission> read_template(const input& in, timestamp now);

/// Reads one task of a workflow. Its `name` is its name in the graph too, and `depends_on` has such names; whether they
/// fit together is for `check_graph`.
std::optional<workflow_task> read_workflow_task(const input& in, timestamp now);

/// Texts by name, of which Overwatch itself takes some.
void read_context(const input& in, std::map<std::string, std::string>& out);

/// A JSON object within `task_limits::payload_bytes`, as text.
void read_payload_object(const input& in, std::string& out);

/// An array of 1 to `most` ids.
void read_ids(const input& in, size_t most, std::vector<task_id>& out);

/// A name, or its number from 0, the most urgent.
bool read_priority(const input& in, priority& out);

/// Parses and reads one task from text, with memory on the stack for the usual sizes. Exactly one of the three
/// is set: the task, `syntax`, or entries in `errors`.
std::optional<submission> parse_task(std::string_view text, timestamp now, std::optional<syntax_error>& syntax,
                                     error_list& errors);

} // namespace overwatch::http
