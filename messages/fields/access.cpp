#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

constexpr double max_requests_per_minute = 1'000'000;

bool is_expired_key(const access_key& x) { return x.expires_at && *x.expires_at <= now(); }

} // namespace

const table<access_key>& access_key_fields() {
  static const auto rows = {
    field<&access_key::name>("name", "Shown as `by` in histories. Printable characters, except `/`.")
      .bytes(1, max_access_name_bytes)
      .required(),
    field<&access_key::role>("role", "What the key may do.").one_of(access_role_names).required(),
    field<&access_key::limits, &access_limits::task_types>(
      "task_types", "Task types that the key may submit, change, claim and finish; empty: any.")
      .entries(0, max_access_task_types)
      .bytes(1, task_limits::label_bytes),
    field<&access_key::limits, &access_limits::subsystem>("subsystem",
                                                          "Restricts the key to tasks of this subsystem; null: any.")
      .bytes(0, task_limits::label_bytes)
      .or_null(),
    field<&access_key::limits, &access_limits::fairness_key>("fairness_key", "Applied to tasks submitted with the key.")
      .bytes(0, task_limits::label_bytes)
      .or_null(),
    field<&access_key::requests_per_minute>("requests_per_minute", "Null: the node's default.")
      .between(1, max_requests_per_minute)
      .or_null(),
    field<&access_key::expires_at>("expires_at", "Null: never.").or_null(),
    field<&access_key::by>("by", "Who creates the key.").bytes(0, task_limits::label_bytes).with(trait::shows_null),
  };
  static const table<access_key> all{"access_key", rows};
  return all;
}

const table<access_key>& access_key_state_fields() {
  static const auto rows = {
    field<&access_key::created_at>("created_at", "When the key was created."),
    view<is_expired_key>("expired", "The key is no longer valid."),
  };
  static const table<access_key> all{"access_key_state", rows};
  return all;
}

const table<set_access_mode_request>& access_change_fields() {
  static const auto rows = {
    field<&set_access_mode_request::mode>("mode", "The new mode.").one_of(access_mode_names).required(),
    author_field<&set_access_mode_request::by>(),
  };
  static const table<set_access_mode_request> all{"access_change", rows};
  return all;
}

} // namespace overwatch::fields
