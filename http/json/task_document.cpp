#include "http/json/task_document.hpp"

#include "http/json/task_reader.hpp"

namespace overwatch {

caf::expected<submission> task_of_json(const std::string& json) {
  std::optional<syntax_error> syntax;
  http::error_list errors;
  auto task = http::parse_task(json, now(), syntax, errors);
  if (task) { // rules are judged where the task is stored: there is no other clock
    auto spec = std::make_shared<task_spec>(*task->spec);
    spec->further.take(relative_times);
    return submission{std::move(spec), std::move(task->payload)};
  }
  if (syntax)
    return make_error(ec::invalid, syntax->message);
  const auto& first = errors.errors().front();
  return make_error(ec::invalid, first.message, first.field);
}

} // namespace overwatch
