#include "messages/fields/tables.hpp"

namespace overwatch::fields {

using namespace std::chrono_literals;

namespace {

const table<stated_limit>& stated_limit_fields() {
  static const auto rows = {
    field<&stated_limit::limit>("limit", "Running tasks, or starts per period."),
    field<&stated_limit::per>("per", "The period of a rate.").or_null(),
    field<&stated_limit::waiting>("waiting", "Queued tasks that state this number."),
    field<&stated_limit::running>("running", "Running tasks that state this number."),
  };
  static const table<stated_limit> all{"stated_limit", rows};
  return all;
}

} // namespace

const table<change_limit_request>& limit_change_fields() {
  using change = change_limit_request;
  static const auto rows = {
    field<&change::limit>("limit",
                          "Replaces the tasks' own limit; at most 1,000,000 for a rate. Not for an exclusive name.")
      .between(1, UINT32_MAX),
    field<&change::per>("per", "Required with the `limit` of a rate.").between(1ms, task_limits::max_timeout),
    field<&change::paused>("paused", "True starts no task. False ends a pause and a hold."),
    field<&change::hold>("hold", "Starts no task for this long. It never shortens a hold.")
      .between(1ms, task_limits::max_timeout),
  };
  static const table<change> all{"limit_change", rows};
  return all;
}

const table<limit_record>& limit_state_fields() {
  static const auto rows = {
    field<&limit_record::kind>("kind", "Each kind has its own keys.").one_of(limit_kind_names),
    field<&limit_record::key>("key", "The key that the tasks name."),
    field<&limit_record::limit>("limit",
                                "The override, or else the highest limit that a task states; null without either.")
      .or_null(),
    field<&limit_record::per>("per", "The period of a rate.").or_null(),
    field<&limit_record::overridden>("overridden", "Whether `limit` and `per` replace the tasks' own."),
    field<&limit_record::paused>("paused", "Whether its tasks are kept from starting until it is resumed."),
    field<&limit_record::held_until>("held_until", "No task starts before this time.").or_null(),
    field<&limit_record::waiting>("waiting", "Queued tasks, whatever they wait for."),
    field<&limit_record::running>("running", "Running tasks."),
    field<&limit_record::stated>(
      "stated", "The different numbers that its waiting and running tasks state: the lowest 16, ascending.")
      .of(stated_limit_fields()),
  };
  static const table<limit_record> all{"limit_state", rows};
  return all;
}

} // namespace overwatch::fields
