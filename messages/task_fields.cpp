#include "messages/task_fields.hpp"

#include "messages/compensation.hpp"
#include "messages/declarations.hpp"
#include "messages/earlier_failures.hpp"
#include "messages/edge.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/fields/tables.hpp"
#include "messages/flow_control.hpp"
#include "messages/held_tasks.hpp"
#include "messages/hold_choices.hpp"
#include "messages/lock_order.hpp"
#include "messages/owed_database.hpp"
#include "messages/owed_undo.hpp"
#include "messages/receiving_server.hpp"
#include "messages/replacement.hpp"
#include "messages/required_gates.hpp"
#include "messages/retry.hpp"
#include "messages/retry_obstacle.hpp"
#include "messages/schedule_home.hpp"
#include "messages/settlement.hpp"
#include "messages/shared_keys.hpp"
#include "messages/task_history.hpp"
#include "messages/task_rank.hpp"
#include "messages/task_waits.hpp"
#include "messages/type_constraints.hpp"
#include "messages/undo_start.hpp"
#include "messages/worker_versions.hpp"
#include "messages/workflow_ancestor.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <type_traits>
#include <utility>

namespace overwatch {

namespace {

// Reserved: a leader of 0.9.0 sets these in the spec of an attempt, and nothing reads them.
constexpr further_field<bool> has_step_extensions{52};
constexpr further_field<bool> accepts_step_reports{82};
constexpr further_field<bool> accepts_settlement{131};
constexpr further_field<bool> accepts_step_keys{150};

// A row of the table. `described` gives the field's JSON, its check and its schema, unless it has code of its own.
struct task_row : task_field {
  std::optional<fields::row> described{};
  bool is_checked_only_in_requests = false;
};

field_type type_of_task_row(const fields::row& x) {
  using fields::value_type;
  switch (x.access->type) {
  case value_type::text:
    return field_type::string;
  case value_type::choice:
    return field_type::choice;
  case value_type::boolean:
    return field_type::boolean;
  case value_type::duration:
    return field_type::duration;
  case value_type::time:
    return field_type::time;
  case value_type::id:
    return field_type::id;
  case value_type::list:
    return x.access->entries->type == value_type::id ? field_type::ids : field_type::strings;
  default:
    return field_type::object;
  }
}

// A field that clients set. `uses` are bits of `taken_by`, and `number` is that of its extension field.
task_row described(unsigned uses, const fields::row& x, uint32_t number = 0) {
  task_row row{{x.name, number, type_of_task_row(x), uses, x.text}, x};
  row.choices = x.choices;
  if (x.access->type >= fields::value_type::list) {
    row.max = static_cast<int64_t>(x.max_entries);
  } else if (row.type == field_type::string || row.type == field_type::duration) {
    row.min = static_cast<int64_t>(x.min);
    row.max = static_cast<int64_t>(x.max);
  }
  if (const task_spec usual{}; row.type == field_type::choice || row.type == field_type::duration)
    row.usual = x.access->get(x.member.in(&usual)).integer;
  return row;
}

// See `task_request_fields`.
task_row in_requests(unsigned uses, const fields::row& x) {
  auto row = described(uses, x);
  row.is_checked_only_in_requests = true;
  return row;
}

// An object that clients set, and that has no row of `messages/fields`.
task_row with_own_code(unsigned uses, std::string_view name, std::string_view text, uint32_t number = 0) {
  return {{name, number, field_type::object, uses, text}};
}

// An extension field that REST clients cannot set.
task_row internal(std::string_view name, uint32_t number, unsigned uses = 0) {
  return {{name, number, field_type::binary, uses}};
}

template <const auto& Field>
using extension_type = std::decay_t<decltype(Field)>::type;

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

template <const auto& Field, auto Set = set_extension<Field>>
fields::row extension_field(std::string_view name, std::string_view text) {
  return fields::view<get_extension<Field>, Set>(name, text);
}

template <auto Member>
auto get_conflict_option(const task_spec& spec) -> fields::member_path<Member>::type {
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
fields::row conflict_field(std::string_view name, std::string_view text) {
  return fields::view<get_conflict_option<Member>, set_conflict_option<Member>>(name, text).takes_null().if_set();
}

std::vector<task_row> make_task_rows() {
  using namespace std::chrono_literals;
  using namespace taken_by;
  using fields::field;
  using spec = task_spec;
  constexpr auto once = submits | clients | imports; // describes one run
  constexpr auto option = once | retries | templates;
  constexpr auto carried = submits | retries;
  constexpr size_t label = task_limits::label_bytes;
  constexpr size_t entries = task_limits::list_entries;
  constexpr milliseconds month = task_limits::max_timeout;
  return {
    described(submits | clients,
              field<&spec::id>("id", "A client-chosen UUID that makes the submit idempotent.").takes_null()),
    described(option, field<&spec::name>("name", "A short display name.").bytes(1, task_limits::name_bytes).required()),
    described(option, field<&spec::description>("description", "A longer, human-readable description.")
                        .bytes(0, task_limits::description_bytes)),
    described(option | filters,
              field<&spec::task_type>("task_type", "Selects the handler.").bytes(1, task_limits::type_bytes)),
    with_own_code(option, "payload", "Input for the handler. Its fields depend on the task type."),
    described(option | filters,
              field<&spec::importance>("priority", "Critical tasks run before all others.").one_of(priority_names)),
    described(option | filters,
              field<&spec::subsystem>("subsystem", "A label for routing and filtering.").bytes(0, label)),
    described(option | filters,
              field<&spec::tags>("tags", "Labels for filtering.").entries(0, entries).bytes(0, label)),
    described(option | filters, field<&spec::assigned_to>("assigned_to", "The assignee.").bytes(0, label).takes_null()),
    described(option,
              field<&spec::context>("context", "Named strings, such as a session id, that are added to every log line.")
                .entries(0, entries)
                .bytes(0, label)
                .empty_names()),
    in_requests(submits | clients | filters,
                field<&spec::origin>("origin", "The task that submits this one: kind task, and its id.")
                  .of(fields::origin_fields())),
    in_requests(once, field<&spec::scheduled_at>("scheduled_at", "Earliest start time.").or_null()),
    in_requests(once | templates,
                field<&spec::deadline>("deadline", "The task fails if it has not finished by this time.").or_null()),
    described(option, field<&spec::timeout>("timeout", "Timeout per attempt.").between(1ms, month)),
    described(option,
              field<&spec::retry>("retry", "Retry policy for failed attempts.").of(fields::retry_policy_fields())),
    described(option,
              extension_field<on_exhausted, set_exhaustion_policy>(
                "on_exhausted", "After the last attempt: fail, or hold the task until it is retried or cancelled.")
                .one_of(exhaustion_policy_names)
                .read_last(),
              on_exhausted.number),
    described(option, field<&spec::required_gates>("required_gates",
                                                   "Gates that must be open for the task to start. An approval gate "
                                                   "opens for this task when a person approves it.")
                        .entries(0, entries)
                        .bytes(1, label)
                        .store_key()),
    described(option, field<&spec::on_closed_gate>("on_closed_gate", "What to do if a required gate is closed.")
                        .one_of(gate_policy_names)),
    described(option, field<&spec::cancel_on_gate_close>("cancel_on_gate_close",
                                                         "Cancel the task if a required gate closes while it runs.")),
    described(option, field<&spec::depends_on>("depends_on", "Ids of tasks that must finish first.")
                        .entries(0, task_limits::workflow_tasks)
                        .bytes(0, label)),
    described(option, field<&spec::on_dependency_failure>("on_dependency_failure", "What to do if a dependency fails.")
                        .one_of(dependency_policy_names)),
    described(once | retries | filters,
              field<&spec::unique_key>("unique_key",
                                       "Deduplication key: while a task holds it, another submit returns that task.")
                .bytes(0, label)
                .or_null()
                .store_key()),
    in_requests(once | retries, field<&spec::unique_for>(
                                  "unique_for", "How long the unique key is held; by default, until the task finishes.")
                                  .between(1ms, month)
                                  .or_null()),
    // A retry must not displace newer work.
    described(once | templates,
              conflict_field<&conflict_rule::policy>("on_conflict", "What to do if another task holds the unique key.")
                .one_of(conflict_policy_names),
              on_conflict.number),
    described(once | templates, conflict_field<&conflict_rule::max_delay>(
                                  "max_delay", "How long replacements can postpone the start in total.")
                                  .between(0ms, month)),
    described(
      option,
      extension_field<share_keys>("share_keys", "The unique key and the cache key also match tasks of other types.")
        .if_set(),
      share_keys.number),
    with_own_code(submits | clients, "signal",
                  "A signal (name, data, message_id) for the holder of the unique key, or else for the new task.",
                  submit_signal.number),
    described(option, field<&spec::resources>(
                        "resources", "What an attempt reserves: cpu and io (0 to 1), memory_mb, and exclusive names.")
                        .of(fields::reservation_fields())),
    with_own_code(option, "concurrency", "At most limit running tasks share key.", more_concurrency.number),
    described(option,
              extension_field<keep_locks>(
                "keep_locks", "Keep exclusive names and concurrency keys with limit 1 while the task waits."),
              keep_locks.number),
    described(option,
              extension_field<keep_order>("keep_order",
                                          "Stay in front at its locks, however long another task holds one of them."),
              keep_order.number),
    with_own_code(option, "rate", "At most limit tasks with key start in each period per.", more_rates.number),
    described(option | filters,
              field<&spec::fairness_key>("fairness_key", "The tenant. Tenants take turns within a priority.")
                .bytes(0, label)
                .or_null()
                .store_key()),
    described(option, field<&spec::cache>(
                        "cache", "Completes at once with the result of an earlier task with key, if younger than ttl.")
                        .of(fields::cache_fields())
                        .or_null()),
    described(option,
              field<&spec::placement>("placement", "Runs only on the given node, or on nodes with the given labels.")
                .of(fields::placement_fields())
                .or_null()),
    described(option, field<&spec::snapshot>("snapshot", "The KV keys and files that are restored if an attempt fails.")
                        .of(fields::snapshot_fields())
                        .or_null()),
    described(option, field<&spec::keep_snapshot>("keep_snapshot", "How long a completed task can be rolled back.")
                        .between(0ms, month)),

    internal("relative_times", relative_times.number, carried),
    internal("imported_at", imported_at.number, submits),
    internal("past_attempts", past_attempts.number),
    internal("task_rank", task_rank.number, carried),
    internal("parent_task", parent_task.number, submits),
    internal("rollback_of", rollback_of.number),
    internal("task_generation", task_generation.number),
    internal("resumed_from", resumed_from.number),
    internal("earlier_children", earlier_children.number, carried),
    internal("skipped_undos", skipped_undos.number),
    internal("unreached_steps", unreached_steps.number),
    internal("retry_of", retry_of.number),
    internal("retried_by", retried_by.number),
    internal("retry_ancestors", retry_ancestors.number),
    internal("kept_since", kept_since.number),
    internal("compensating_task", compensating_task.number, submits),
    internal("compensates", compensates.number),
    internal("compensated_by", compensated_by.number),
    internal("on_each_node", on_each_node.number, carried),
    internal("home_of_schedule", home_of_schedule.number),
    internal("held_task", held_task.number),
    internal("several_signals", several_signals.number),
    internal("succession_of_key", succession_of_key.number),
    internal("unsettled", unsettled.number),
    internal("undo_owed", undo_owed.number),
    internal("kept_for_workflow", kept_for_workflow.number),
    internal("later_changes", later_changes.number),
    internal("restores_automatically", restores_automatically.number),
    internal("records_paths", records_paths.number),
    internal("cause_of_undo", cause_of_undo.number),
    internal("has_restored_keys", has_restored_keys.number),
    internal("latest_undo", latest_undo.number),
    internal("workflow_ancestor", workflow_ancestor.number),
    internal("works_for_ancestor", works_for_ancestor.number),
    internal("may_owe", may_owe.number, retries),
    internal("signal_successor", signal_successor.number),
    internal("has_kept_locks", has_kept_locks.number),
    internal("earlier_failures", earlier_failures.number),
    internal("running_steps", running_steps.number),
    internal("cancel_discards", cancel_discards.number),
    internal("retry_obstacle", retry_obstacle.number),
    internal("precedes_restores", precedes_restores.number),
    internal("unfit_signal", unfit_signal.number),
    internal("restarts_children", restarts_children.number, submits),
    internal("outdated_attempt", outdated_attempt.number),
    internal("uncounted_attempts", uncounted_attempts.number),
    internal("dropped_by", dropped_by.number),
    internal("pinned_version", pinned_version.number, filters),
    internal("completed_on_version", completed_on_version.number),
    internal("database_overtaken_by", database_overtaken_by.number),
    internal("placed_by_receiver", placed_by_receiver.number, submits),
    internal("pin_is_due", pin_is_due.number),
    internal("accepts_pins", accepts_pins.number),
    internal("checks_gates", checks_gates.number, submits),
    internal("added_gates", added_gates.number, retries),
    internal("undeclared_since", undeclared_since.number),
    internal("limited_submitter", limited_submitter.number, carried),
    internal("resumes_locks", resumes_locks.number),
    internal("cancel_requested_at", cancel_requested_at.number),

    // The state machine removes these itself, from storage format 13 on.
    internal("replaced_by", replaced_by.number, carried),
    internal("first_replaced", first_replaced.number, carried),
    internal("key_version", key_version.number, carried),

    internal("selected_waits", 241), // only in filters

    internal("has_step_extensions", has_step_extensions.number),
    internal("accepts_step_reports", accepts_step_reports.number),
    internal("accepts_settlement", accepts_settlement.number),
    internal("accepts_step_keys", accepts_step_keys.number),

    // These are declared in `actors/state`.
    internal("submitting_key", 58, carried),
    internal("forced_retry", 59),
    internal("starts_once", 85, carried),
    internal("started_in_incarnation", 86, carried),
    internal("reached_gate_at", 137),
    internal("has_counted_turn", 138),
    internal("was_interrupted", 139),
    internal("strict_retry", 160),
    internal("strict_parent", 161, carried),
    internal("may_drop_children", 162),
    internal("retried_run", 180),
    internal("gate_place", 205),
    internal("kept_arrival", 250),
    internal("precedes_all_until", 251),
    internal("borrowed_names", 252),
    internal("has_lost_keys", 253),
  };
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

template <auto Member>
option_access access_to_member() {
  using type = fields::member_path<Member>::type;
  return {[](const task_spec& spec) { return to_option(spec.*Member); },
          [](task_spec& spec, option_value x) { spec.*Member = from_option<type>(std::move(x)); }};
}

template <const auto& Field, auto Set = set_extension<Field>>
option_access access_to_extension() {
  return {[](const task_spec& spec) { return to_option(get_extension<Field>(spec)); },
          [](task_spec& spec, option_value x) { Set(spec, from_option<extension_type<Field>>(std::move(x))); }};
}

// Empty for a field that is no plain option.
option_access plain_access_to(std::string_view name) {
  static const std::map<std::string_view, option_access> all{
    {"timeout", access_to_member<&task_spec::timeout>()},
    {"on_exhausted", access_to_extension<on_exhausted, set_exhaustion_policy>()},
    {"on_closed_gate", access_to_member<&task_spec::on_closed_gate>()},
    {"cancel_on_gate_close", access_to_member<&task_spec::cancel_on_gate_close>()},
    {"on_dependency_failure", access_to_member<&task_spec::on_dependency_failure>()},
    {"keep_locks", access_to_extension<keep_locks>()},
    {"keep_order", access_to_extension<keep_order>()},
    {"share_keys", access_to_extension<share_keys>()},
    {"fairness_key", access_to_member<&task_spec::fairness_key>()},
    {"keep_snapshot", access_to_member<&task_spec::keep_snapshot>()},
  };
  const auto found = all.find(name);
  return found != all.end() ? found->second : option_access{};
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
    std::vector<task_field> result{rows.begin(), rows.end()};
    for (auto& x : result)
      x.plain = plain_access_to(x.name);
    return result;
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
