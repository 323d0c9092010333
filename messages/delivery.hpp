#pragma once

#include "messages/alert.hpp"
#include "messages/envelope.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What each receiver has accepted of an alert, and which receivers fail.
namespace overwatch {

/// The alert about a failing receiver has this resource type, and the receiver's name as its resource id.
inline constexpr std::string_view receiver_resource_type = "receiver";

/// Append only.
enum class delivery_state : uint8_t {
  not_routed, ///< the receiver's routing excludes the alert, or the alert ended before it was sent
  waiting,    ///< a notification is due later
  sending,    ///< a notification is in progress, and no attempt has failed
  retrying,   ///< an attempt has failed, and another one follows
  delivered,  ///< the receiver has accepted the alert's current state
  muted       ///< a silence, an acknowledgement, a repair or another alert suppresses the notification
};
inline constexpr std::array<std::string_view, 6> delivery_state_names{"not_routed", "waiting",   "sending",
                                                                      "retrying",   "delivered", "muted"};
inline std::string_view name_of(delivery_state x) { return delivery_state_names.at(static_cast<size_t>(x)); }

/// The state of one alert at one receiver.
struct receiver_delivery {
  std::string receiver;
  delivery_state state = delivery_state::not_routed;
  std::string muted_by{}; ///< `silence NAME`, `alert ID`, `repair TASK` or `acknowledgement by WHO`; only if `muted`
  std::string error{};    ///< of the newest failed attempt; only if `retrying`
  std::optional<health_status> accepted{}; ///< the severity that it accepted last; `healthy`: the resolution
  std::optional<timestamp> accepted_at{};
  std::optional<timestamp> due_at{}; ///< of the next notification, if the time is known
  task_id task{};                    ///< the notification in progress; nil: none
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_delivery& x) {
  return in_envelope(f, {}, x.receiver, x.state, x.muted_by, x.error, x.accepted, x.accepted_at, x.due_at, x.task);
}

struct alert_deliveries {
  task_id alert;
  std::vector<receiver_delivery> receivers{}; ///< one for each receiver of the leader
  std::optional<timestamp> reopens_at{};      ///< when a manual resolve ends, if the resource is still failing then
  std::string description{};                  ///< of its monitor or schedule, as notifications have it
  std::vector<std::string> tags{};            ///< likewise
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, alert_deliveries& x) {
  return in_envelope(f, {2, 1}, x.alert, x.receivers, x.reopens_at, x.description, x.tags);
}

struct receiver_status {
  std::string name;
  std::optional<timestamp> failing_since{}; ///< none: it is not known to fail
  std::string error{};                      ///< why it fails
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_status& x) {
  return in_envelope(f, {}, x.name, x.failing_since, x.error);
}

inline constexpr size_t max_delivery_alerts = 1'000;

/// Reads the status of all receivers, and the deliveries of up to `max_delivery_alerts` alerts.
struct deliveries_request {
  static constexpr bool only_reads = true;
  std::vector<task_id> alerts;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, deliveries_request& x) {
  return in_envelope(f, {}, x.alerts);
}

struct deliveries_reply {
  std::vector<receiver_status> receivers; ///< those in the leader's configuration
  std::vector<alert_deliveries> alerts;   ///< in the order of the request; unknown alerts are left out
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, deliveries_reply& x) {
  return in_envelope(f, {}, x.receivers, x.alerts);
}

/// Reports the outcome of repeating the alerts that a receiver has already accepted. It counts like an attempt of a
/// notification. The reply has the status of all receivers.
struct report_repetition_request {
  std::string receiver;
  std::string error; ///< empty: the receiver accepted them
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, report_repetition_request& x) {
  return in_envelope(f, {}, x.receiver, x.error);
}

/// Ends the pause that follows a receiver's failed attempts. Notifications that wait for a retry are cancelled, and the
/// current state of their alerts is sent at once. The reply has the status of all receivers.
struct retry_deliveries_request {
  std::string receiver; ///< empty: all
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_deliveries_request& x) {
  return in_envelope(f, {}, x.receiver);
}

inline constexpr milliseconds default_resolve_time{24 * 3'600'000LL};
inline constexpr milliseconds min_resolve_time{1'000};
inline constexpr milliseconds max_resolve_time{366 * 24 * 3'600'000LL};

/// Resolves an alert manually. It is raised again by a worse measurement, or by any bad one after `lasting`.
/// A `change_alert_request` does the same for `default_resolve_time`. Fails with `not_found`, `conflict` or `invalid`.
struct resolve_alert_request {
  task_id id;
  std::string by;
  std::string reason;
  milliseconds lasting = default_resolve_time; ///< from `min_resolve_time` to `max_resolve_time`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, resolve_alert_request& x) {
  return in_envelope(f, {}, x.id, x.by, x.reason, x.lasting);
}

} // namespace overwatch
