#include "config/settings/options.hpp"

/// Options of those who are told of alerts.
namespace overwatch {

const std::vector<receiver_option>& receiver_options() {
  using settings = receiver_settings;
  constexpr int64_t day = 86'400;
  static const std::vector<receiver_option> table{
    {"kind", "", [](settings& r) -> value_ref { return &r.kind; },
     one_of({"webhook", "alertmanager", "email", "command", "syslog", "ntfy", "slack", "discord", "teams", "telegram",
             "apprise"}),
     "delivery method. webhook: Alertmanager's webhook body (version 4); alertmanager: its API (version 2), and "
     "Alertmanager does the grouping and repeating; apprise: runs the program apprise for one of its services"},
    {"from", "", [](settings& r) -> value_ref { return &r.from; }, one_of({"degraded", "unhealthy", "critical"}),
     "minimum severity; critical includes unhealthy (a service that is down, a missed heartbeat, a failed run)"},
    {"monitors", "", [](settings& r) -> value_ref { return &r.monitors; }, any_text,
     "selects alerts by monitor name, with * and ?; without monitors, schedules and tags, all alerts are selected"},
    {"schedules", "", [](settings& r) -> value_ref { return &r.schedules; }, any_text,
     "selects alerts by schedule name, with * and ?"},
    {"tags", "", [](settings& r) -> value_ref { return &r.tags; }, any_text,
     "selects alerts by a tag of the monitor or of the schedule's task, with * and ?"},
    {"after", "", [](settings& r) -> value_ref { return &r.after; }, between(0, 30 * day),
     "notify only of alerts that stay open and unacknowledged for this long; use it for escalation"},
    {"group-wait", "", [](settings& r) -> value_ref { return &r.group_wait; }, between(0, day),
     "delay of a group's first notification, to collect related alerts"},
    {"group-interval", "", [](settings& r) -> value_ref { return &r.group_interval; }, between(0, day),
     "minimum time between notifications about one group"},
    {"repeat", "", [](settings& r) -> value_ref { return &r.repeat; }, between(0, 30 * day),
     "interval at which the notification of an open alert is repeated; 0: never"},
    {"url", "", [](settings& r) -> value_ref { return &r.url; }, secret_text,
     "receiver URL: https://..., including the topic for ntfy and without /api for alertmanager; for email, "
     "smtp://host:587 or smtps://host:465, optionally with /NAME for the EHLO greeting; for apprise, one Apprise URL. "
     "Never displayed, because it may contain a secret"},
    {"url-file", "", [](settings& r) -> value_ref { return &r.url_file; }, any_text,
     "file that contains the URL, instead of url; this and the following files are read for each notification"},
    {"token", "", [](settings& r) -> value_ref { return &r.token; }, secret_text,
     "token sent as Authorization: Bearer, or the token of a Telegram bot; never displayed"},
    {"token-file", "", [](settings& r) -> value_ref { return &r.token_file; }, any_text,
     "file that contains the token, instead of token"},
    {"user", "", [](settings& r) -> value_ref { return &r.user; }, any_text, "user name for the server"},
    {"password", "", [](settings& r) -> value_ref { return &r.password; }, secret_text,
     "password for the server; never displayed"},
    {"password-file", "", [](settings& r) -> value_ref { return &r.password_file; }, any_text,
     "file that contains the password, instead of password"},
    {"ca-file", "", [](settings& r) -> value_ref { return &r.ca_file; }, any_text,
     "CA certificates (PEM) for verifying the server; empty: the system trust store"},
    {"to", "", [](settings& r) -> value_ref { return &r.to; }, any_text,
     "email: recipient addresses; telegram: one chat id or @channel"},
    {"sender", "", [](settings& r) -> value_ref { return &r.sender; }, any_text,
     "email: sender address; empty: overwatch at this host"},
    {"encryption", "", [](settings& r) -> value_ref { return &r.encryption; }, one_of({"required", "none"}),
     "email: whether TLS is required; use none for a local server without a certificate"},
    {"command", "", [](settings& r) -> value_ref { return &r.command; }, any_text,
     "command: the named command to run; it gets the notification as JSON on standard input"},
    {"standard-severities", "", [](settings& r) -> value_ref { return &r.standard_severities; },
     one_of({"true", "false"}),
     "alertmanager, webhook, command: the label severity is critical, also for an outage, or warning; false: it is "
     "critical, unhealthy or degraded"},
    {"header", "", [](settings& r) -> value_ref { return &r.headers; }, secret_text,
     "webhook: request headers, each written as header.NAME; the values are never displayed"},
    {"body", "", [](settings& r) -> value_ref { return &r.body; }, any_text,
     "webhook: template of the request body, with {{title}}, {{text}}, {{severity}}, {{status}}, {{link}}, {{group}}, "
     "{{receiver}}, {{id}} and {{token}}; empty: Alertmanager's webhook body"},
  };
  return table;
}

} // namespace overwatch
