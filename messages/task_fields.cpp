#include "messages/task_fields.hpp"

#include "messages/compensation.hpp"
#include "messages/earlier_failures.hpp"
#include "messages/edge.hpp"
#include "messages/fields/tables.hpp"
#include "messages/flow_control.hpp"
#include "messages/held_tasks.hpp"
#include "messages/owed_undo.hpp"
#include "messages/retry.hpp"
#include "messages/settlement.hpp"
#include "messages/task_history.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <utility>

namespace overwatch {

namespace {

// A row, and its description if the row alone gives its JSON, its check and its schema.
struct task_row : task_field {
  std::optional<fields::row> described;
  bool is_checked_only_in_requests = false;

  task_row(std::string_view field_name, uint32_t field_number, field_type field_kind = field_type::binary,
           unsigned field_uses = 0, std::string_view text = {}, int64_t low = 0, int64_t high = 0)
    : task_field{field_name, field_number, field_kind, field_uses, text, low, high} {}

  task_row(task_field listed) : task_field{std::move(listed)} {}

  task_row(task_field listed, fields::row x) : task_field{std::move(listed)} {
    x.name = name;
    x.text = summary;
    x.choices = choices;
    if (x.access->type >= fields::value_type::list)
      x.entries(0, static_cast<size_t>(max)).bytes(x.is(fields::trait::store_key) ? 1 : 0, task_limits::label_bytes);
    else if (max > 0)
      x.between(static_cast<double>(min), static_cast<double>(max));
    described = std::move(x);
  }
};

// See `task_request_fields`.
task_row in_requests(task_row row) {
  row.is_checked_only_in_requests = true;
  return row;
}

// A field that is a member of the spec. `traits` are bits of `fields::trait`.
template <auto Member>
task_row spec_member(task_field row, unsigned traits = 0) {
  return {std::move(row), fields::field<Member>({}, {}).with(traits)};
}

template <auto Member>
task_row spec_member(task_field row, const fields::any_table& parts, unsigned traits = 0) {
  return {std::move(row), fields::field<Member>({}, {}).of(parts).with(traits)};
}

template <size_t N>
task_field choice_field(std::string_view name, uint32_t number, unsigned uses, std::string_view summary,
                        const std::array<std::string_view, N>& names, int64_t usual = 0) {
  return {name, number, field_type::choice, uses, summary, 0, 0, usual, {names.begin(), names.end()}};
}

template <class T>
option_value to_option(const T& x) {
  if constexpr (std::is_same_v<T, std::string>)
    return {0, x};
  else if constexpr (std::is_same_v<T, milliseconds>)
    return {x.count()};
  else
    return {static_cast<int64_t>(x)};
}

template <class T>
T from_option(option_value x) {
  if constexpr (std::is_same_v<T, std::string>)
    return std::move(x.text);
  else
    return static_cast<T>(x.number);
}

// A plain option that is a member of the spec.
template <auto Member>
task_row plain_member(task_field row, unsigned traits = 0) {
  row.plain.get = [](const task_spec& spec) { return to_option(spec.*Member); };
  row.plain.set = [](task_spec& spec, option_value x) {
    spec.*Member = from_option<std::decay_t<decltype(spec.*Member)>>(std::move(x));
  };
  return spec_member<Member>(std::move(row), traits);
}

template <const auto& Field>
using extension_type = typename std::decay_t<decltype(Field)>::type;

template <const auto& Field>
extension_type<Field> get_extension(const task_spec& spec) {
  return spec.further.get(Field).value_or(extension_type<Field>{});
}

// The default is zero or empty and is not stored, so nodes of earlier releases accept a task that names the default.
template <const auto& Field>
void set_extension(task_spec& spec, extension_type<Field> x) {
  if (x != extension_type<Field>{})
    spec.further.set(Field, x);
}

// For an entity, `fail` differs from making no choice, so it is stored although it is the default.
void set_exhaustion_policy(task_spec& spec, exhaustion_policy x) {
  if (x != exhaustion_policy::fail || spec.further.get(submit_signal))
    spec.further.set(on_exhausted, x);
}

// A plain option that is an extension field.
template <const auto& Field, auto Set = set_extension<Field>>
task_row plain_extension(task_field row, unsigned traits = 0) {
  row.number = Field.number;
  row.plain.get = [](const task_spec& spec) { return to_option(get_extension<Field>(spec)); };
  row.plain.set = [](task_spec& spec, option_value x) { Set(spec, from_option<extension_type<Field>>(std::move(x))); };
  return {std::move(row), fields::view<get_extension<Field>, Set>({}, {}).with(traits)};
}

template <auto Member>
auto get_conflict_option(const task_spec& spec) -> typename fields::member_path<Member>::type {
  return get_extension<on_conflict>(spec).*Member;
}

// As with any extension field, the default is not stored.
template <auto Member>
void set_conflict_option(task_spec& spec, typename fields::member_path<Member>::type x) {
  auto rule = get_extension<on_conflict>(spec);
  if (std::exchange(rule.*Member, x) != x)
    spec.further.set(on_conflict, rule);
}

// A member of the extension field `on_conflict`.
template <auto Member>
task_row conflict_option(task_field row) {
  return {std::move(row),
          fields::view<get_conflict_option<Member>, set_conflict_option<Member>>({}, {}).takes_null().if_set()};
}

std::vector<task_row> make_task_rows() {
  using type = field_type;
  namespace trait = fields::trait;
  using namespace taken_by;
  constexpr auto once = submits | clients | imports; // describes one run
  constexpr auto option = once | retries | templates;
  constexpr auto carried = submits | retries;
  constexpr int64_t label = task_limits::label_bytes;
  constexpr int64_t entries = task_limits::list_entries;
  constexpr int64_t month = task_limits::max_timeout.count();
  return {
    spec_member<&task_spec::id>(
      {"id", 0, type::id, submits | clients, "A client-chosen UUID that makes the submit idempotent."},
      trait::takes_null),
    spec_member<&task_spec::name>(
      {"name", 0, type::string, option, "A short display name.", 1, task_limits::name_bytes}, trait::required),
    spec_member<&task_spec::description>({"description", 0, type::string, option,
                                          "A longer, human-readable description.", 0, task_limits::description_bytes}),
    spec_member<&task_spec::task_type>(
      {"task_type", 0, type::string, option | filters, "Selects the handler.", 1, task_limits::type_bytes}),
    {"payload", 0, type::object, option, "Input for the handler. Its fields depend on the task type."},
    spec_member<&task_spec::importance>(
      choice_field("priority", 0, option | filters, "Critical tasks run before all others.", priority_names, 2)),
    spec_member<&task_spec::subsystem>(
      {"subsystem", 0, type::string, option | filters, "A label for routing and filtering.", 0, label}),
    spec_member<&task_spec::tags>({"tags", 0, type::strings, option | filters, "Labels for filtering.", 0, entries}),
    spec_member<&task_spec::assigned_to>({"assigned_to", 0, type::string, option | filters, "The assignee.", 0, label},
                                         trait::takes_null),
    spec_member<&task_spec::context>({"context", 0, type::object, option,
                                      "Named strings, such as a session id, that are added to every log line.", 0,
                                      entries},
                                     trait::empty_names),
    in_requests(spec_member<&task_spec::origin>({"origin", 0, type::object, submits | clients | filters,
                                                 "The task that submits this one: kind task, and its id."},
                                                fields::origin_fields())),
    in_requests(spec_member<&task_spec::scheduled_at>({"scheduled_at", 0, type::time, once, "Earliest start time."},
                                                      trait::nullable)),
    in_requests(spec_member<&task_spec::deadline>(
      {"deadline", 0, type::time, once | templates, "The task fails if it has not finished by this time."},
      trait::nullable)),
    plain_member<&task_spec::timeout>(
      {"timeout", 0, type::duration, option, "Timeout per attempt.", 1, month, task_spec{}.timeout.count()}),
    spec_member<&task_spec::retry>({"retry", 0, type::object, option, "Retry policy for failed attempts."},
                                   fields::retry_policy_fields()),
    plain_extension<on_exhausted, set_exhaustion_policy>(
      choice_field("on_exhausted", 0, option,
                   "After the last attempt: fail, or hold the task until it is retried or cancelled.",
                   exhaustion_policy_names),
      trait::read_last),
    spec_member<&task_spec::required_gates>(
      {"required_gates", 0, type::strings, option,
       "Gates that must be open for the task to start. An approval gate opens for this task when a person approves it.",
       0, entries},
      trait::store_key),
    plain_member<&task_spec::on_closed_gate>(
      choice_field("on_closed_gate", 0, option, "What to do if a required gate is closed.", gate_policy_names)),
    plain_member<&task_spec::cancel_on_gate_close>(
      {"cancel_on_gate_close", 0, type::boolean, option, "Cancel the task if a required gate closes while it runs."}),
    spec_member<&task_spec::depends_on>(
      {"depends_on", 0, type::ids, option, "Ids of tasks that must finish first.", 0, task_limits::workflow_tasks}),
    plain_member<&task_spec::on_dependency_failure>(
      choice_field("on_dependency_failure", 0, option, "What to do if a dependency fails.", dependency_policy_names)),
    spec_member<&task_spec::unique_key>({"unique_key", 0, type::string, once | retries | filters,
                                         "Deduplication key: while a task holds it, another submit returns that task.",
                                         0, label},
                                        trait::nullable | trait::store_key),
    in_requests(spec_member<&task_spec::unique_for>(
      {"unique_for", 0, type::duration, once | retries,
       "How long the unique key is held; by default, until the task finishes.", 1, month},
      trait::nullable)),
    // A retry must not displace newer work.
    conflict_option<&conflict_rule::policy>(choice_field("on_conflict", on_conflict.number, once | templates,
                                                         "What to do if another task holds the unique key.",
                                                         conflict_policy_names)),
    conflict_option<&conflict_rule::max_delay>({"max_delay", 0, type::duration, once | templates,
                                                "How long replacements can postpone the start in total.", 0, month}),
    {"signal", submit_signal.number, type::object, submits | clients,
     "A signal (name, data, message_id) for the holder of the unique key, or else for the new task."},
    spec_member<&task_spec::resources>(
      {"resources", 0, type::object, option,
       "What an attempt reserves: cpu and io (0 to 1), memory_mb, and exclusive names."},
      fields::reservation_fields()),
    {"concurrency", more_concurrency.number, type::object, option, "At most limit running tasks share key."},
    plain_extension<keep_locks>({"keep_locks", 0, type::boolean, option,
                                 "Keep exclusive names and concurrency keys with limit 1 while the task waits."}),
    {"rate", more_rates.number, type::object, option, "At most limit tasks with key start in each period per."},
    plain_member<&task_spec::fairness_key>({"fairness_key", 0, type::string, option | filters,
                                            "The tenant. Tenants take turns within a priority.", 0, label},
                                           trait::nullable | trait::store_key),
    spec_member<&task_spec::cache>(
      {"cache", 0, type::object, option,
       "Completes at once with the result of an earlier task with key, if younger than ttl."},
      fields::cache_fields(), trait::nullable),
    spec_member<&task_spec::placement>(
      {"placement", 0, type::object, option, "Runs only on the given node, or on nodes with the given labels."},
      fields::placement_fields(), trait::nullable),
    spec_member<&task_spec::snapshot>(
      {"snapshot", 0, type::object, option, "The KV keys and files that are restored if an attempt fails."},
      fields::snapshot_fields(), trait::nullable),
    plain_member<&task_spec::keep_snapshot>(
      {"keep_snapshot", 0, type::duration, option, "How long a completed task can be rolled back.", 0, month}),

    // Extension fields that REST clients cannot set.
    {"relative_times", relative_times.number, type::binary, carried},
    {"imported_at", imported_at.number, type::binary, submits},
    {"past_attempts", past_attempts.number},
    {"task_rank", task_rank.number, type::binary, carried},
    {"parent_task", parent_task.number, type::binary, submits},
    {"rollback_of", rollback_of.number},
    {"has_step_extensions", has_step_extensions.number},
    {"task_generation", task_generation.number},
    {"resumed_from", resumed_from.number},
    {"earlier_children", earlier_children.number, type::binary, carried},
    {"skipped_undos", skipped_undos.number},
    {"unreached_steps", unreached_steps.number},
    {"retry_of", retry_of.number},
    {"retried_by", retried_by.number},
    {"retry_ancestors", retry_ancestors.number},
    {"kept_since", kept_since.number},
    {"compensating_task", compensating_task.number, type::binary, submits},
    {"compensates", compensates.number},
    {"compensated_by", compensated_by.number},
    {"on_each_node", on_each_node.number, type::binary, carried},
    {"held_task", held_task.number},
    {"accepts_step_reports", accepts_step_reports.number},
    {"succession_of_key", succession_of_key.number},
    {"unsettled", unsettled.number},
    {"accepts_settlement", accepts_settlement.number},
    {"undo_owed", undo_owed.number},
    {"kept_for_workflow", kept_for_workflow.number},
    {"later_changes", later_changes.number},
    {"restores_automatically", restores_automatically.number},
    {"may_owe", may_owe.number, type::binary, retries},
    {"signal_successor", signal_successor.number},
    {"has_kept_locks", has_kept_locks.number},
    {"earlier_failures", earlier_failures.number},

    // The state machine removes these itself, from storage format 13 on.
    {"replaced_by", 120, type::binary, carried},
    {"first_replaced", 121, type::binary, carried},
    {"key_version", 122, type::binary, carried},

    // These are declared in `actors/state`.
    {"submitting_key", 58, type::binary, carried},
    {"forced_retry", 59},
    {"starts_once", 85, type::binary, carried},
    {"started_in_incarnation", 86, type::binary, carried},
    {"reached_gate_at", 137},
    {"has_counted_turn", 138},
    {"was_interrupted", 139},
  };
}

std::vector<fields::row> described_task_rows(bool checked_only_in_requests) {
  std::vector<fields::row> rows;
  for (const auto& x : make_task_rows())
    if (x.described && x.is_checked_only_in_requests == checked_only_in_requests)
      rows.push_back(*x.described);
  return rows;
}

} // namespace

const std::vector<task_field>& task_fields() {
  static const auto table = [] {
    const auto rows = make_task_rows();
    return std::vector<task_field>{rows.begin(), rows.end()};
  }();
  return table;
}

const fields::table<task_spec>& fields::task_spec_fields() {
  static const table<task_spec> all{"task", described_task_rows(false)};
  return all;
}

const fields::table<task_spec>& fields::task_request_fields() {
  static const table<task_spec> all{"task_request", described_task_rows(true)};
  return all;
}

const std::vector<task_field>& plain_options() {
  static const auto rows = [] {
    std::vector<task_field> result;
    std::copy_if(task_fields().begin(), task_fields().end(), std::back_inserter(result),
                 [](const task_field& x) { return x.plain.get != nullptr; });
    return result;
  }();
  return rows;
}

void keep_fields(unsigned use, task_spec& spec) {
  if (spec.further.empty())
    return;
  for (const auto& field : task_fields())
    if (field.number != 0 && !field.is(use))
      spec.further.erase(field.number);
}

} // namespace overwatch
