#include "messages/fields/tables.hpp"

namespace overwatch::fields {

using namespace std::chrono_literals;

namespace {

void check_rule_source(const rule_definition& x, faults& out) {
  if (!x.make.empty() && !x.task_json.empty())
    out.push_back({"task", "expected exactly one of make and task"});
}

} // namespace

const table<rule_definition>& rule_fields() {
  using rule = rule_definition;
  static const auto rows = {
    field<&rule::description>("description", "Free text.").bytes(0, task_limits::description_bytes),
    field<&rule::enabled>("enabled", "False: the rule is not evaluated. If omitted, it stays as it is.").takes_null(),
    field<&rule::condition>("condition",
                            "A Lua expression, or a script that returns true or false. Empty or null: always true.")
      .bytes(0, max_chunk_bytes)
      .or_null(),
    field<&rule::make>("make", "A Lua script that returns a task or a list of tasks.")
      .bytes(1, max_chunk_bytes)
      .or_null(),
    field<&rule::task_json>("task", "A fixed task.").with_own_json(),
    field<&rule::holds_for>("for", "How long the condition must be true before the rule fires.")
      .between(0s, task_limits::max_timeout),
    field<&rule::cooldown>("cooldown", "Minimum time between firings.").between(0s, task_limits::max_timeout),
    field<&rule::on>("on", "The rule is evaluated only for events of these kinds. Empty: periodically.")
      .one_of(event_kind_names)
      .entries(0, event_kind_names.size()),
  };
  static const table<rule> all{"rule", rows, check_rule_source};
  return all;
}

const table<rule_record>& rule_state_fields() {
  static const auto rows = {
    field<&rule_record::name>("name", "The rule's name."),
    field<&rule_record::built_in>("built_in", "A built-in rule can be disabled but not deleted."),
    field<&rule_record::judged_at>("judged_at", "When the rule was last evaluated.").or_null(),
    field<&rule_record::holds_since>("holds_since", "The condition has been true since this time.").or_null(),
    field<&rule_record::fired_at>("fired_at", "When the rule last fired.").or_null(),
    field<&rule_record::fired>("fired", "Number of times the rule has fired."),
    field<&rule_record::created>("created", "Number of tasks that it has created."),
    field<&rule_record::error>("error", "Error of the latest evaluation. With `on`, it stays until an event succeeds.")
      .or_null(),
    field<&rule_record::failed_at>("failed_at", "Time of that error.").or_null(),
    field<&rule_record::tasks>("tasks", "The most recent tasks that the rule created, at most 10."),
  };
  static const table<rule_record> all{"rule_state", rows};
  return all;
}

const table<test_rule_reply>& rule_trial_fields() {
  static const auto rows = {
    field<&test_rule_reply::holds>("holds", "Whether the condition is true."),
    field<&test_rule_reply::would_fire>("would_fire", "Also considers `for`, the cooldown and `enabled`."),
    field<&test_rule_reply::why>("why", "Human-readable text."),
    field<&test_rule_reply::tasks>("tasks", "The tasks that it would create, in the format of POST /tasks.")
      .spelled_as(notation::json),
    field<&test_rule_reply::error>("error", "The evaluation error.").or_null(),
    field<&test_rule_reply::printed>("printed", "Output of the scripts' `print` calls."),
  };
  static const table<test_rule_reply> all{"rule_trial", rows};
  return all;
}

} // namespace overwatch::fields
