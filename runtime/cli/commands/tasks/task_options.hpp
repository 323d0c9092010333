#pragma once

#include "runtime/cli/client/body_flags.hpp"

/// The options that describe a task: of `create-task`, and of the tasks that a schedule creates.
namespace overwatch::cli {

/// The options that any task can have.
void add_task_options(body_flags& task);

/// Those of a task that is created once: its times, parents and unique key.
void add_single_task_options(body_flags& task);

void add_payload_option(body_flags& task, const char* meaning);

/// Adds the value of `--backoff` to the `retry` object of the API.
void add_backoff(boost::json::object& retry, const std::string& text);

} // namespace overwatch::cli
