#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

std::string_view accepted_severity(const receiver_delivery& x) {
  if (!x.accepted)
    return {};
  return *x.accepted == health_status::healthy ? name_of(alert_state::resolved) : name_of(*x.accepted);
}

std::string_view output_of_failed_run(const alert_record& x) {
  return x.metric.empty() ? std::string_view{x.reading.note} : std::string_view{};
}

} // namespace

const table<alert_record>& alert_fields() {
  static const auto rows = {
    field<&alert_record::id>("id", "The alert's id."),
    field<&alert_record::state>("state", "Whether it still needs attention.").one_of(alert_state_names),
    field<&alert_record::severity>("severity", "The status of the resource.").one_of(health_status_names),
    field<&alert_record::message>("message", "A human-readable sentence."),
    field<&alert_record::monitor>("monitor", "Null: the values were pushed.").or_null(),
    field<&alert_record::resource_type>("resource_type", "The type of the resource."),
    field<&alert_record::resource_id>("resource_id", "The id of the resource."),
    field<&alert_record::metric>("metric", "Null if the check failed or no data arrived.").or_null(),
    field<&alert_record::node>("node", "The node that reported it.").or_null(),
    view<output_of_failed_run>("output",
                               "The end of a failed run's output, or of the body of its ping. Absent if there is none.")
      .if_set(),
    field<&alert_record::no_data>("no_data", "No data is arriving for the resource."),
    field<&alert_record::flapping>("flapping",
                                   "The alert fires and resolves too often to send a notification each time."),
    field<&alert_record::held_by>("held_by",
                                  "The silence, window or alert that suppresses its notifications to all receivers.")
      .or_null(),
    field<&alert_record::acknowledged_by>("acknowledged_by", "Who acknowledged the alert.").or_null(),
    field<&alert_record::started_at>("started_at", "When it was raised."),
    field<&alert_record::changed_at>("changed_at", "Time of the latest change."),
    field<&alert_record::resolved_at>("resolved_at", "Null until it is resolved.").or_null(),
  };
  static const table<alert_record> all{"alert", rows};
  return all;
}

const table<alert_entry>& alert_entry_fields() {
  static const auto rows = {
    field<&alert_entry::time>("time", "Time of the event."),
    field<&alert_entry::step>("step", "The kind of event.").one_of(alert_step_names),
    field<&alert_entry::text>("text", "Human-readable text."),
    field<&alert_entry::by>("by", "Who acted; null for Overwatch itself.").or_null(),
    field<&alert_entry::task>("task", "The task that performed the action.").or_null(),
  };
  static const table<alert_entry> all{"alert_entry", rows};
  return all;
}

const table<receiver_delivery>& delivery_fields() {
  using delivery = receiver_delivery;
  static const auto rows = {
    field<&delivery::receiver>("receiver", "The receiver's name."),
    field<&delivery::state>("state", "How far its notification is.").one_of(delivery_state_names),
    field<&delivery::muted_by>(
      "muted_by", "`silence NAME`, `alert ID`, `repair TASK`, `pause of receiver NAME` or `acknowledgement by WHO`.")
      .or_null(),
    field<&delivery::error>("error", "Why the newest attempt failed.").or_null(),
    view<accepted_severity>("accepted", "The severity that the receiver accepted last, or `resolved`.").or_null(),
    field<&delivery::accepted_at>("accepted_at", "When it accepted that.").or_null(),
    field<&delivery::due_at>("due_at", "When the next notification is due.").or_null(),
    field<&delivery::task>("task", "The notification in progress.").or_null(),
  };
  static const table<delivery> all{"delivery", rows};
  return all;
}

const table<change_alert_request>& alert_change_fields() {
  static const auto rows = {
    author_field<&change_alert_request::by>(),
    reason_field<&change_alert_request::reason>(),
  };
  static const table<change_alert_request> all{"alert_change", rows};
  return all;
}

const table<resolve_alert_request>& alert_resolution_fields() {
  static const auto rows = {
    field<&resolve_alert_request::lasting>(
      "for", "A bad measurement raises the alert again after this time, and a worse one at once.")
      .between(min_resolve_time, max_resolve_time),
  };
  static const table<resolve_alert_request> all{"alert_resolution", rows};
  return all;
}

} // namespace overwatch::fields
