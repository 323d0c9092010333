#include "http/json/task_template.hpp"

#include "http/json/described_json.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "messages/edge.hpp"
#include "messages/fields/tables.hpp"
#include "messages/task_fields.hpp"

namespace overwatch::http {

namespace {

// Up to 0.5.0, the deadline of a schedule's template lost the time that it took to store the schedule.
constexpr auto max_deadline_loss = std::chrono::seconds{1};

std::optional<milliseconds> time_to_deadline(const task_spec& spec) {
  if (!spec.deadline)
    return std::nullopt;
  return std::chrono::ceil<milliseconds>(*spec.deadline - spec.created_at);
}

std::string derived_template(const submission& task, std::optional<milliseconds> deadline) {
  const auto& spec = *task.spec;
  std::string out;
  object_writer json{out};
  for (const auto& field : task_fields())
    if (const auto* row = field.is(taken_by::templates) ? fields::task_spec_fields().find(field.name) : nullptr)
      if (const auto* value = row->member.in(&spec); !row->is_absent(value))
        append_field(json.member(row->name), *row, value);
  if (deadline)
    json.text("deadline", '+' + std::to_string(deadline->count()) + "ms");
  if (const auto limits = concurrency_limits_of(spec); !limits.empty())
    append_one_or_many(json.member("concurrency"), fields::concurrency_fields(), limits);
  if (const auto limits = rate_limits_of(spec); !limits.empty())
    append_one_or_many(json.member("rate"), fields::rate_fields(), limits);
  if (task.payload && !task.payload->empty())
    json.raw("payload", checked_json(*task.payload));
  json.close();
  return out;
}

bool is_spelling_of(const submission& task, const std::string& spelling) {
  json::value value;
  error_list errors;
  const auto spelled = parse_json(spelling, {}, value) ? std::nullopt : read_template({value, place{}, errors}, now());
  if (!spelled)
    return false;
  auto deadline = time_to_deadline(*task.spec);
  const auto spelled_deadline = time_to_deadline(*spelled->spec);
  if (deadline && spelled_deadline && *deadline < *spelled_deadline &&
      *spelled_deadline - *deadline < max_deadline_loss)
    deadline = spelled_deadline;
  return derived_template(task, deadline) == derived_template(*spelled, spelled_deadline);
}

} // namespace

void read_spelled_template(const input& in, submission& task, std::string& spelling) {
  auto read = read_template(in, now());
  if (!read)
    return;
  if (task.spec && task.spec->further.get(on_each_node)) {
    auto spec = std::make_shared<task_spec>(*read->spec);
    spec->further.set(on_each_node, true);
    read->spec = std::move(spec);
  }
  task = std::move(*read);
  spelling = json_of(in.value);
}

std::string template_json(const submission& task, const std::string& spelling) {
  if (!task.spec)
    return checked_json(spelling);
  return is_spelling_of(task, spelling) ? spelling : derived_template(task, time_to_deadline(*task.spec));
}

} // namespace overwatch::http
