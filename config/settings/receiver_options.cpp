#include "config/settings/options.hpp"

/// Options of those who are told of alerts.
namespace overwatch {

const std::vector<receiver_option>& receiver_options() {
  using settings = receiver_settings;
  constexpr int64_t day = 86'400;
  static const std::vector<receiver_option> table{
    {"kind", "", [](settings& r) -> value_ref { return &r.kind; },
     one_of({"webhook", "alertmanager", "email", "command", "syslog", "ntfy", "slack", "discord", "teams"}),
     "how it is told. webhook: the body that Alertmanager sends (version 4); alertmanager: its API (version 2), which "
     "then groups and repeats by itself"},
    {"from", "", [](settings& r) -> value_ref { return &r.from; }, one_of({"degraded", "unhealthy", "critical"}),
     "minimum severity; critical includes unhealthy (a service that is down, a missed heartbeat, a failed run)"},
    {"monitors", "", [](settings& r) -> value_ref { return &r.monitors; }, any_text,
     "selects alerts by monitor name, with * and ?; without monitors, schedules and tags, all alerts are selected"},
    {"schedules", "", [](settings& r) -> value_ref { return &r.schedules; }, any_text,
     "selects alerts by schedule name, with * and ?"},
    {"tags", "", [](settings& r) -> value_ref { return &r.tags; }, any_text,
     "selects alerts by a tag of the monitor or of the schedule's task, with * and ?"},
    {"after", "", [](settings& r) -> value_ref { return &r.after; }, between(0, 30 * day),
     "only alerts that are open for so long while nobody takes care of them: for who is called next"},
    {"group-wait", "", [](settings& r) -> value_ref { return &r.group_wait; }, between(0, day),
     "the first message waits for more that belongs to it"},
    {"group-interval", "", [](settings& r) -> value_ref { return &r.group_interval; }, between(0, day),
     "time between two messages about what belongs together"},
    {"repeat", "", [](settings& r) -> value_ref { return &r.repeat; }, between(0, 30 * day),
     "an alert that stays open is told again after it; 0: never"},
    {"url", "", [](settings& r) -> value_ref { return &r.url; }, secret_text,
     "where it is reached: https://..., for ntfy with the topic, for alertmanager without /api; of email the server, "
     "smtp://host:587 or smtps://host:465, optionally with /NAME for the EHLO greeting. Never shown: whoever knows it "
     "may write there"},
    {"url-file", "", [](settings& r) -> value_ref { return &r.url_file; }, any_text,
     "file with the URL, instead; this and the files below are read for each message"},
    {"token", "", [](settings& r) -> value_ref { return &r.token; }, secret_text,
     "sent as Authorization: Bearer; never shown"},
    {"token-file", "", [](settings& r) -> value_ref { return &r.token_file; }, any_text,
     "file with the token, instead"},
    {"user", "", [](settings& r) -> value_ref { return &r.user; }, any_text, "name at the server"},
    {"password", "", [](settings& r) -> value_ref { return &r.password; }, secret_text,
     "password at the server; never shown"},
    {"password-file", "", [](settings& r) -> value_ref { return &r.password_file; }, any_text,
     "file with the password, instead"},
    {"ca-file", "", [](settings& r) -> value_ref { return &r.ca_file; }, any_text,
     "certificates (PEM) of who vouches for the server; empty: those that this machine trusts"},
    {"to", "", [](settings& r) -> value_ref { return &r.to; }, any_text, "of email: the addresses"},
    {"sender", "", [](settings& r) -> value_ref { return &r.sender; }, any_text,
     "of email: the address it comes from; empty: overwatch at this host"},
    {"encryption", "", [](settings& r) -> value_ref { return &r.encryption; }, one_of({"required", "none"}),
     "of email: none is for a server on this machine that has no certificate"},
    {"command", "", [](settings& r) -> value_ref { return &r.command; }, any_text,
     "of command: one of commands, which gets the message as JSON on standard input"},
  };
  return table;
}

} // namespace overwatch
