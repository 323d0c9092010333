#pragma once

#include "http/json/json_reader.hpp"
#include "messages/requests.hpp"

#include <string>

/// The task template of a schedule or a repair. The task alone says what runs. The JSON that is stored beside it only
/// preserves a client's spelling, such as `"10m"` for 600 seconds. `messages/fields/README.md` explains why it stays.
namespace overwatch::http {

/// Reads the template and its spelling. The mark `on_each_node` of `task` stays, because it is no member of a template.
void read_spelled_template(const input& in, submission& task, std::string& spelling);

/// The template as `read_template` takes it: `spelling` if that describes `task`, or else the fields of `task` that
/// differ from their defaults. Empty if there is no task.
std::string template_json(const submission& task, const std::string& spelling);

} // namespace overwatch::http
