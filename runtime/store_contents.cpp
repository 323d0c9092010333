#include "runtime/store_contents.hpp"

#include "actors/cluster/identity.hpp"
#include "actors/health/checks/pushed_resources.hpp"
#include "actors/log/stored_log.hpp"
#include "actors/seams/log_codec.hpp"
#include "actors/state/documents/access_setting.hpp"
#include "actors/state/documents/document_table.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/log/partition_context.hpp"
#include "actors/state/documents/server_document.hpp"
#include "actors/state/tasks/task_table.hpp"
#include "config/text/strings.hpp"
#include "messages/machine_tasks.hpp"
#include "messages/rule.hpp"

#include <map>

namespace overwatch {

namespace {

constexpr std::chrono::seconds description_lifetime{5};

// A partition with more tasks is not searched for those of the built-in rules, which are some hundred a day.
constexpr uint64_t max_examined_tasks = 5'000;

constexpr uint64_t max_exact_count = 100;

bool is_users_document(document_kind kind, std::string_view name, const std::string& value) {
  const auto begins_with = [&](std::string_view prefix) { return name.starts_with(prefix); };
  switch (kind) {
  case document_kind::key:
    return !begins_with(machine_report_prefix);
  case document_kind::alert:
  case document_kind::declarations:
    return false;
  case document_kind::monitor:
    return !begins_with("/") || begins_with(pushed_document_prefix);
  case document_kind::edge:
    return !begins_with(server_document_prefix) && !begins_with(edge_server_prefix) && name != edge_certificate_name;
  case document_kind::rule: {
    rule_record rule;
    return !decode(value, rule) || !rule.built_in || !rule.definition.enabled;
  }
  default:
    return true;
  }
}

/// Counts by the singular of each thing's name.
class user_data_count {
public:
  void add_state(const store_reader& view, partition_id partition, uint32_t partitions) {
    partition_context context{view, partition, partitions};
    add_tasks(context);
    if (partition != control_partition) // the others mirror its settings and documents
      return;
    const document_table documents{view, partition};
    for (const auto& [key, row] : documents.all())
      add_document(key.first, key.second, *row.value);
    const auto first = keys::setting(partition, {});
    for (auto i = view.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next())
      add_setting(i->key().substr(first.size()));
  }

  void add_entry(const log_append& entry) {
    command_batch batch;
    if (entry.kind == entry_kind::command && !decode_batch(entry.bytes, batch))
      add_unreadable();
    for (const auto& x : batch.commands)
      add_command(x);
  }

  void add_unreadable() { ++counts_["unreadable record"]; }

  // Large counts are rounded, so that the phrase rarely changes while the node is in use.
  std::string text() const {
    return strings::join(counts_, ", ", [](const auto& entry) {
      auto [name, count] = entry;
      uint64_t unit = 1;
      while (count > max_exact_count && count / unit >= 10)
        unit *= 10;
      const auto number = std::to_string((count + unit / 2) / unit * unit);
      return (unit > 1 ? "about " : "") + number + ' ' + name + (count == 1 ? "" : "s");
    });
  }

private:
  void add_tasks(partition_context& context) {
    const auto stored = context.totals.counts;
    uint64_t total = 0;
    for (const auto& x : stored)
      total += x.count;
    if (total > max_examined_tasks) {
      counts_["task"] += total;
      return;
    }
    const task_table tasks{context};
    for (const auto& id : context.ids_with(keys::prefix(context.partition, 'i')))
      if (const auto task = tasks.find(id))
        add_task(task->spec);
  }

  // A user's rule or monitor is counted itself.
  void add_task(const task_spec& x) {
    if (x.origin.kind != origin_kind::rule && x.origin.kind != origin_kind::alert)
      ++counts_["task"];
  }

  void add_document(document_kind kind, std::string_view name, const std::string& value) {
    if (is_users_document(kind, name, value))
      ++counts_[std::string{document_kind_names.at(static_cast<size_t>(kind))}];
  }

  void add_setting(std::string_view key) {
    if (key != format_setting && key != access_setting)
      ++counts_["setting"];
  }

  void add_command(const command& x) {
    if (const auto* submit = std::get_if<submit_command>(&x))
      add_task(*submit->task.spec);
    else if (const auto* workflow = std::get_if<workflow_command>(&x))
      counts_["task"] += workflow->tasks.size();
    else if (std::holds_alternative<import_command>(x))
      ++counts_["task"];
    else if (const auto* setting = std::get_if<setting_command>(&x))
      add_setting(setting->key);
    else if (std::holds_alternative<change_limit_request>(x))
      ++counts_["setting"];
    else if (const auto* put = std::get_if<put_command>(&x); put != nullptr && put->value)
      add_document(put->kind, put->name, *put->value);
  }

  std::map<std::string, uint64_t> counts_;
};

} // namespace

std::string describe_user_data(const store& db) {
  const auto identity = read_identity(db);
  const auto partitions = identity ? identity->partitions : 1;
  user_data_count count;
  for (uint32_t i = 0; i < partitions; ++i) {
    const auto partition = static_cast<partition_id>(i);
    const auto view = db.view();
    count.add_state(*view, partition, partitions);
    const auto add_entry = [&](const log_append& entry) {
      count.add_entry(entry);
      return caf::error{};
    };
    if (each_entry(db, partition, partition_context{*view, partition}.totals.applied + 1, add_entry))
      count.add_unreadable();
  }
  return count.text();
}

std::string store_contents::describe() {
  const std::lock_guard guard{mutex_};
  const auto time = std::chrono::steady_clock::now();
  if (next_.valid() && next_.wait_for(std::chrono::seconds{0}) == std::future_status::ready)
    latest_ = next_.get();
  if (!next_.valid() && time >= due_) {
    due_ = time + description_lifetime;
    next_ = std::async(std::launch::async, [&db = db_] {
      auto text = describe_user_data(db);
      return text.empty() ? "no tasks or definitions" : text;
    });
  }
  return latest_;
}

} // namespace overwatch
