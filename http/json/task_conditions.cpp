#include "http/json/task_conditions.hpp"

#include "messages/held_tasks.hpp"
#include "messages/task_waits.hpp"
#include "messages/worker.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

// What is no value is reported. In a query an empty one means no condition; here that would mean more tasks than
// somebody thought of.
query query_of(const input& in, error_list& of_parameters) {
  query out;
  auto add = [&](const place& at, std::string_view name, const json::value& value, query::form how) {
    const std::string_view separators = how == query::form::literal ? "" : ",";
    if (auto text = if_text(value); text && text->find_first_not_of(separators) != std::string_view::npos)
      out.add(name, *text, how, of_parameters);
    else if (value.is_bool() && name == "held")
      out.add(name, value.get_bool() ? "true" : "false", how, of_parameters);
    else
      input{value, at, in.errors}.refuse("a non-empty string, or an array of non-empty strings");
  };
  for (const auto& member : in.value.get_object()) {
    std::string_view name{member.key().data(), member.key().size()};
    auto at = in.at.child(name);
    const auto* list = member.value().if_array();
    if (list == nullptr || list->empty())
      add(at, name, member.value(), query::form::comma_list);
    else
      for (size_t i = 0; i < list->size(); ++i)
        add(at.child(i), name, (*list)[i], query::form::literal);
  }
  return out;
}

void read_waits(const std::vector<std::string>& waits, task_filter& filter, error_list& errors) {
  const place root{place::document::query};
  const auto wrong = std::ranges::find_if_not(waits, is_selectable_wait);
  if (wrong != waits.end())
    input{json::value(*wrong), root.child("waits_for"), errors}.refuse(
      "approval, gate, gate:NAME, signal or signal:NAME");
  else if (waits.size() > max_selected_waits)
    errors.add(root.child("waits_for"), "value_error",
               "expected at most " + std::to_string(max_selected_waits) + " values, not " +
                 std::to_string(waits.size()));
  else if (!waits.empty())
    select_waits(filter, waits);
}

} // namespace

bool read_conditions(const query& parameters, task_filter& filter, error_list& errors) {
  parameters.read_names("status", task_status_names, filter.statuses, errors);
  parameters.read_names("priority", priority_names, filter.priorities, errors);
  filter.task_types = parameters.list("task_type");
  filter.tags = parameters.list("tags");
  filter.assigned_to = parameters.list("assigned_to");
  filter.subsystems = parameters.list("subsystem");
  for (auto& [key, value] : parameters.with_prefix("context."))
    filter.context[key] = value;
  read_waits(parameters.list("waits_for"), filter, errors);
  std::vector<origin_kind> origins;
  parameters.read_names("origin", origin_kind_names, origins, errors);
  place root{place::document::query};
  if (origins.size() > 1)
    errors.add(root.child("origin"), "value_error", "expected exactly one origin kind");
  else if (origins.size() == 1)
    filter.origin = origins.front();
  if (bool held = false; parameters.find("held") != nullptr && parameters.read_boolean("held", held, errors)) {
    if (held)
      select_held(filter);
    else
      errors.add(root.child("held"), "value_error",
                 "expected true; omit it to match tasks whether or not they are held");
  }
  if (const auto* id = parameters.find("origin_id"))
    filter.origin_id = *id;
  if (const auto* text = parameters.find("q"))
    filter.text = *text;
  filter.unique_key = parameters.text("unique_key");
  filter.fairness_key = parameters.text("fairness_key");
  filter.required_gate = parameters.text("required_gate");
  if (const auto* version = parameters.find("pinned_version"))
    read_text({json::value(*version), root.child("pinned_version"), errors}, 1, worker_limits::version_bytes,
              filter.pinned_version);
  read_text({json::value(parameters.text("search")), root.child("search"), errors}, 0, max_search_text_bytes,
            filter.search);
  if (const auto* workflow = parameters.find("workflow")) {
    filter.workflow = parse_task_id(*workflow);
    if (!filter.workflow)
      errors.add(root.child("workflow"), "value_error", "expected a workflow id (a UUID)");
  }
  parameters.read_time("created_from", filter.created_from, errors);
  parameters.read_time("created_to", filter.created_to, errors);
  return errors.empty();
}

bool read_conditions(const input& in, task_filter& filter) {
  const auto* object = in.value.if_object();
  if (object == nullptr) {
    in.refuse("an object with the filters of GET /tasks");
    return false;
  }
  auto before = in.errors.count();
  error_list wrong;
  const auto conditions = query_of(in, wrong);
  conditions.check(task_conditions, wrong);
  read_conditions(conditions, filter, wrong);
  for (const auto& x : wrong.errors()) // of parameters: here they are members
    in.errors.add(in.at.child(x.field), x.kind, x.message, object->if_contains(x.field), x.allowed);
  return in.errors.count() == before;
}

} // namespace overwatch::http
