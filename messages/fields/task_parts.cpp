#include "messages/fields/tables.hpp"

namespace overwatch::fields {

using namespace std::chrono_literals;

namespace {

template <auto Member>
row key_field(std::string_view text) {
  return field<Member>("key", text).bytes(1, task_limits::label_bytes).store_key().required();
}

} // namespace

const table<retry_policy>& retry_policy_fields() {
  static const auto rows = {
    field<&retry_policy::max_attempts>("max_attempts", "Number of failed attempts after which the task fails.")
      .between(1, task_limits::max_attempts),
    field<&retry_policy::backoff>("backoff", "Whether the delay stays at `base` or doubles with each retry.")
      .one_of(backoff_kind_names),
    field<&retry_policy::base>("base", "Delay before the second attempt.").between(0s, task_limits::max_timeout),
    field<&retry_policy::max>("max", "Maximum delay.").between(0s, task_limits::max_timeout),
    field<&retry_policy::jitter>("jitter", "Scales the delay by a random factor from 1 - jitter to 1 + jitter.")
      .between(0, 1),
  };
  static const table<retry_policy> all{"retry", rows};
  return all;
}

const table<resource_request>& reservation_fields() {
  static const auto rows = {
    field<&resource_request::cpu>("cpu", "Share of the node's capacity.").between(0, 1),
    field<&resource_request::memory_mb>("memory_mb", "MiB.").between(0, UINT32_MAX),
    field<&resource_request::io>("io", "Share of the node's capacity.").between(0, 1),
    field<&resource_request::exclusive>("exclusive", "Names of locks that one task holds at a time.")
      .entries(0, task_limits::list_entries)
      .bytes(1, task_limits::label_bytes)
      .store_key(),
  };
  static const table<resource_request> all{"reservation", rows};
  return all;
}

const table<concurrency_limit>& concurrency_fields() {
  static const auto rows = {
    key_field<&concurrency_limit::key>("Tasks with the same key share the limit."),
    field<&concurrency_limit::limit>("limit", "Maximum number of running tasks.").between(1, UINT32_MAX),
  };
  static const table<concurrency_limit> all{"concurrency", rows};
  return all;
}

const table<rate_limit>& rate_fields() {
  static const auto rows = {
    key_field<&rate_limit::key>("Tasks with the same key share the rate."),
    field<&rate_limit::limit>("limit", "Maximum number of starts.").between(1, task_limits::max_rate),
    field<&rate_limit::per>("per", "The length of the window.").between(1ms, task_limits::max_timeout),
  };
  static const table<rate_limit> all{"rate", rows};
  return all;
}

const table<type_constraints>& type_constraint_fields() {
  constexpr size_t entries = task_limits::list_entries;
  static const auto rows = {
    field<&type_constraints::gates>("required_gates", "Every task requires these gates in addition to its own.")
      .entries(0, entries)
      .bytes(1, task_limits::label_bytes)
      .store_key(),
    field<&type_constraints::on_closed_gate>("on_closed_gate", "`wait` applies to a task that gets one of the gates.")
      .one_of(gate_policy_names),
    field<&type_constraints::cancel_on_gate_close>("cancel_on_gate_close",
                                                   "True applies to a task that gets one of the gates."),
    field<&type_constraints::exclusive>("exclusive", "The exclusive names of a task that has none.")
      .entries(0, entries)
      .bytes(1, task_limits::label_bytes)
      .store_key(),
    field<&type_constraints::concurrency>("concurrency", "The concurrency limits of a task that has none.")
      .of(concurrency_fields())
      .entries(0, max_limits_of_a_kind),
    field<&type_constraints::rates>("rate", "The rates of a task that has none.")
      .of(rate_fields())
      .entries(0, max_limits_of_a_kind),
    field<&type_constraints::keep_locks>("keep_locks", "True applies to a task that gets a name or a concurrency key."),
    field<&type_constraints::keep_order>("keep_order", "True applies to a task that gets a name or a concurrency key."),
  };
  static const table<type_constraints> all{"type_constraints", rows};
  return all;
}

const table<result_cache>& cache_fields() {
  static const auto rows = {
    key_field<&result_cache::key>("Tasks with the same key share the result."),
    field<&result_cache::ttl>("ttl", "The maximum age of the result.")
      .between(1ms, task_limits::max_timeout)
      .required(),
  };
  static const table<result_cache> all{"cache", rows};
  return all;
}

const table<task_placement>& placement_fields() {
  static const auto rows = {
    field<&task_placement::node>("node", "Node name.").bytes(0, task_limits::label_bytes).or_null(),
    field<&task_placement::labels>("labels", "Labels that the node must all have.")
      .entries(0, task_limits::list_entries)
      .bytes(0, task_limits::label_bytes),
  };
  static const table<task_placement> all{"placement", rows};
  return all;
}

const table<snapshot_scope>& snapshot_fields() {
  static const auto rows = {
    field<&snapshot_scope::keys>("keys", "KV key prefixes.")
      .entries(0, task_limits::list_entries)
      .bytes(1, task_limits::label_bytes)
      .store_key(),
    field<&snapshot_scope::files>("files", "Paths on the executing node.")
      .entries(0, task_limits::list_entries)
      .bytes(1, task_limits::path_bytes),
  };
  static const table<snapshot_scope> all{"snapshot", rows};
  return all;
}

const table<task_origin>& origin_fields() {
  static const auto rows = {
    field<&task_origin::kind>("kind", "The kind of source.").one_of(origin_kind_names),
    field<&task_origin::id>("id", "Id of the rule, schedule, alert or task.")
      .bytes(0, task_limits::label_bytes)
      .or_null(),
  };
  static const table<task_origin> all{"origin", rows};
  return all;
}

const table<submitted_signal>& signal_fields() {
  static const auto rows = {
    field<&submitted_signal::name>("name", "The signal's name.").bytes(1, step_limits::name_bytes).required(),
    field<&submitted_signal::data>("data", "Any JSON up to 1 MiB.")
      .spelled_as(notation::json)
      .bytes(0, task_limits::result_bytes),
    field<&submitted_signal::message_id>("message_id",
                                         "A repeat within 24 hours has no effect. Default: the `id` of the submit.")
      .bytes(0, step_limits::name_bytes)
      .takes_null(),
  };
  static const table<submitted_signal> all{"signal", rows};
  return all;
}

} // namespace overwatch::fields
