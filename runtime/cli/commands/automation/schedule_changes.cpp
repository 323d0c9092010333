#include "runtime/cli/commands/automation/schedule_changes.hpp"

#include "config/text/json_member.hpp"
#include "messages/fields/tables.hpp"
#include "messages/front_bytes.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

// A stored template keeps the aliases that its client used, and the node refuses an alias beside its field.
void resolve_task_aliases(json::object& task) {
  auto take = [&](const char* alias) {
    auto value = std::move(task[alias]);
    task.erase(alias);
    return value;
  };
  if (auto payload = take("metadata"); !payload.is_null())
    task["payload"] = std::move(payload);
  for (const auto& [alias, member] :
       {std::pair{"cpu_requirement", "cpu"}, {"memory_requirement", "memory_mb"}, {"io_requirement", "io"}})
    if (auto value = take(alias); !value.is_null())
      object_at(task, "resources")[member] = std::move(value);
}

json::object without_aliases(json::object body) {
  if (auto* task = body.if_contains("task"); task != nullptr && task->is_object())
    resolve_task_aliases(task->get_object());
  return body;
}

bool is_default_setting(const fields::row& row, const json::value& x) {
  if (x.is_null() || row.is(fields::trait::shows_null | fields::trait::own_json))
    return x.is_null();
  const auto usual = row.access->get(row.usual);
  if (x.is_bool())
    return x.get_bool() == (usual.integer != 0);
  return x == json::value(row.choices.empty() ? usual.text : row.choices.at(static_cast<size_t>(usual.integer)));
}

// The body that creates `stored`, without defaults, and without the timing if `next` has one.
json::object settings_to_keep(const json::value& stored, const json::object& next) {
  json::object body;
  for (const auto& row : fields::schedule_fields().rows)
    if (const auto* value = find_field(stored, row.name); value != nullptr && !is_default_setting(row, *value))
      body[row.name] = *value;
  body.erase("paused"); // the node keeps it
  if (next.contains("cron") || next.contains("interval")) {
    body.erase("cron");
    body.erase("interval");
  }
  return without_aliases(std::move(body));
}

bool has_settings(const json::key_value_pair& x) { return x.value().is_object() && x.key() != "payload"; }

void add_dropped(const std::string& prefix, const json::object& before, const json::object& after,
                 std::vector<std::string>& out) {
  constexpr size_t shown_bytes = 200;
  for (const auto& setting : before) {
    const auto name = prefix + std::string{setting.key()};
    const auto* kept = after.if_contains(setting.key());
    if (kept == nullptr && !setting.value().is_null()) {
      const auto text = json_of(setting.value());
      out.push_back(name + " = " + std::string{front_bytes(text, shown_bytes)} +
                    (text.size() > shown_bytes ? "..." : ""));
    } else if (kept != nullptr && kept->is_object() && has_settings(setting)) {
      add_dropped(name + '.', setting.value().get_object(), kept->get_object(), out);
    }
  }
}

void merge_settings(json::object& body, const json::object& changes) {
  for (const auto& setting : changes)
    if (auto& own = body[setting.key()]; own.is_object() && has_settings(setting))
      merge_settings(own.get_object(), setting.value().get_object());
    else
      own = setting.value();
}

} // namespace

std::vector<std::string> dropped_settings(const json::value& stored, const json::object& body) {
  std::vector<std::string> result;
  add_dropped({}, settings_to_keep(stored, body), without_aliases(body), result);
  return result;
}

json::object updated_schedule(const json::value& stored, const json::object& changes) {
  auto body = settings_to_keep(stored, changes);
  merge_settings(body, without_aliases(changes));
  return body;
}

} // namespace overwatch::cli
