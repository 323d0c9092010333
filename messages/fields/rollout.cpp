#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

constexpr double max_rollout_count = 1'000'000; // of `parallel` and `max_failures`

bool is_rollout_cancelled(const rollout_record& x) { return x.cancelled_by.has_value(); }
std::string_view canceller_of(const rollout_record& x) { return x.cancelled_by ? *x.cancelled_by : std::string_view{}; }
std::string_view obstacle_of(const rollout_node& x) { return x.obstacle ? name_of(*x.obstacle) : std::string_view{}; }

} // namespace

const table<rollout_definition>& rollout_fields() {
  using rollout = rollout_definition;
  static const auto rows = {
    field<&rollout::labels>("labels", "A node must have all of these labels.")
      .entries(0, max_edge_labels)
      .bytes(0, task_limits::label_bytes),
    field<&rollout::parallel>("parallel", "Maximum number of nodes at a time; null: all.")
      .between(1, max_rollout_count)
      .or_null(),
    field<&rollout::max_failures>("max_failures",
                                  "After this many failures the task starts on no further node; null: no limit.")
      .between(1, max_rollout_count)
      .or_null(),
    field<&rollout::wait_offline>("wait_offline", "Wait for offline and draining nodes instead of skipping them."),
    field<&rollout::wait_restart>(
      "wait_restart",
      "A node completes only when it has restarted after its task, and a server has caught up, within the timeout."),
  };
  static const table<rollout> all{"rollout", rows};
  return all;
}

const table<create_rollout_request>& new_rollout_fields() {
  static const auto rows = {
    field<&create_rollout_request::id>(
      "id", "With an id, the request can be repeated: an existing rollout is returned unchanged.")
      .takes_null(),
    author_field<&create_rollout_request::by>(),
  };
  static const table<create_rollout_request> all{"new_rollout", rows};
  return all;
}

const table<control_rollout_request>& rollout_change_fields() {
  static const table<control_rollout_request> all{"rollout_change", {author_field<&control_rollout_request::by>()}};
  return all;
}

const table<rollout_record>& rollout_state_fields() {
  static const auto rows = {
    field<&rollout_record::id>("id", "The rollout's id."),
    field<&rollout_record::status>("status", "`failed`: it has finished, and a node did not complete.")
      .one_of(rollout_status_names),
    field<&rollout_record::created_by>("created_by", "Who created it.").or_null(),
    field<&rollout_record::created_at>("created_at", "When it was created."),
    field<&rollout_record::finished_at>("finished_at", "Null while it is running.").or_null(),
    view<is_rollout_cancelled>("cancel_requested", "True from a cancel until the rollout is resumed."),
    view<canceller_of>("cancelled_by", "Who cancelled it.").or_null(),
    field<&rollout_record::resumes>("resumes", "How often it was resumed."),
  };
  static const table<rollout_record> all{"rollout_state", rows};
  return all;
}

const table<rollout_node>& rollout_node_fields() {
  static const auto rows = {
    field<&rollout_node::node>("node", "The node's name."),
    field<&rollout_node::status>(
      "status", "With `skipped`, `offline` and `draining`, the node has finished without running the task.")
      .one_of(rollout_node_status_names),
    view<obstacle_of>("obstacle", "Why an unfinished node cannot start tasks.").or_null(),
    field<&rollout_node::exit_code>("exit_code", "Of its command.").between(INT32_MIN, INT32_MAX).or_null(),
    field<&rollout_node::seconds>("seconds", "Execution time.").or_null(),
    field<&rollout_node::last_line>(
      "last_line", "The last line of output, or why the command did not run to its end; at most 512 bytes.")
      .or_null(),
    field<&rollout_node::task>("task", "Its newest task.").or_null(),
  };
  static const table<rollout_node> all{"rollout_node", rows};
  return all;
}

} // namespace overwatch::fields
