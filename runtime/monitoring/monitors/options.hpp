#pragma once

#include "messages/monitor.hpp"

#include <caf/expected.hpp>

#include <map>
#include <string>
#include <string_view>
#include <vector>

/// The options of monitors: one table for the checks and for the manual.
namespace overwatch::monitors {

enum class option_type : uint8_t { text, whole_number, yes_or_no, duration, choice };

struct option {
  monitor_kind kind;
  std::string_view name; ///< with a dot at its end: the prefix of a family of options
  option_type type;
  std::string_view fallback; ///< what holds when it is not set; empty: none
  std::string_view allowed;  ///< a choice: the words, with blanks between; a number: `least most`
  std::string_view meaning;
};

inline constexpr option all_options[]{
  {monitor_kind::disk, "except", option_type::text, "", "", "mount points to exclude, as comma-separated patterns"},

  {monitor_kind::filesystem, "writable", option_type::yes_or_no, "yes", "", "whether the path must be writable"},
  {monitor_kind::filesystem, "require-mount", option_type::yes_or_no, "yes", "",
   "whether the mount that held the path must stay mounted"},

  {monitor_kind::file, "mode", option_type::text, "", "", "the permissions that the file must have, in octal"},
  {monitor_kind::file, "owner", option_type::text, "", "", "the name or id of the user who must own the file"},
  {monitor_kind::file, "group", option_type::text, "", "", "the name or id of the group that must own the file"},
  {monitor_kind::file, "sha256", option_type::text, "", "", "the checksum that the file must have, in hexadecimal"},
  {monitor_kind::file, "absent-text", option_type::text, "", "", "text that new lines must not contain"},

  {monitor_kind::process, "by", option_type::choice, "name", "name command-line pid-file unit",
   "the type of target: a program name, a pattern for the whole command line, a PID file or a systemd unit"},
  {monitor_kind::process, "least", option_type::whole_number, "1", "0 100000", "minimum number of processes"},

  {monitor_kind::agent, "git", option_type::choice, "found", "found needed ignored",
   "when to check the Git repository: if it exists, always or never"},
  {monitor_kind::agent, "database", option_type::text, "", "",
   "the agent's database: an SQLite file relative to its directory, or postgresql://..."},
  {monitor_kind::agent, "size-every", option_type::duration, "5m", "", "interval between size measurements; 0: never"},

  {monitor_kind::workspace, "git", option_type::choice, "needed", "found needed ignored",
   "when to check the Git repository: if it exists, always or never"},
  {monitor_kind::workspace, "database", option_type::text, "", "",
   "the workspace's database: an SQLite file relative to its directory, or postgresql://..."},
  {monitor_kind::workspace, "size-every", option_type::duration, "5m", "",
   "interval between size measurements; 0: never"},

  {monitor_kind::database, "check-every", option_type::duration, "1d", "",
   "SQLite: interval between integrity checks, which read the whole file; 0: never"},
  {monitor_kind::database, "system-user", option_type::text, "", "",
   "PostgreSQL: the system user that runs psql, such as postgres; requires root"},

  {monitor_kind::service, "status", option_type::text, "200-399", "",
   "HTTP: accepted status codes, comma-separated: 200-299,401"},
  {monitor_kind::service, "text", option_type::text, "", "",
   "HTTP: text that the first MiB of the response must contain; DNS: text that a record must contain"},
  {monitor_kind::service, "method", option_type::choice, "GET", "GET HEAD POST PUT PATCH DELETE OPTIONS",
   "HTTP: the request method; with a body the default is POST"},
  {monitor_kind::service, "header.", option_type::text, "", "", "HTTP: a request header"},
  {monitor_kind::service, "body", option_type::text, "", "", "HTTP: the request body"},
  {monitor_kind::service, "absent-text", option_type::text, "", "", "HTTP: text that the response must not contain"},
  {monitor_kind::service, "response-header.", option_type::text, "", "",
   "HTTP: a header that the response must have, and text that its value must contain"},
  {monitor_kind::service, "json.", option_type::text, "", "",
   "HTTP: the path of a JSON field, and the value that it must have; empty: anything but null"},
  {monitor_kind::service, "metric.", option_type::text, "", "",
   "HTTP: a metric, and the path of the JSON field that has its value; an array gives its length"},
  {monitor_kind::service, "redirects", option_type::whole_number, "5", "0 20",
   "HTTP: maximum number of redirects to follow"},
  {monitor_kind::service, "verify", option_type::yes_or_no, "yes", "",
   "HTTPS, TLS: whether to verify the certificate; its expiry is reported either way"},
  {monitor_kind::service, "ca-file", option_type::text, "", "", "HTTPS, TLS: a PEM file with CA certificates to trust"},
  {monitor_kind::service, "address", option_type::text, "", "", "DNS: an address that the name must resolve to"},
  {monitor_kind::service, "lookup", option_type::choice, "", "dns system",
   "DNS: ask name servers, or resolve the name as programs do; the REST API sets dns for a new monitor"},
  {monitor_kind::service, "record", option_type::choice, "", "A AAAA CAA CNAME MX NS PTR SOA SRV TXT",
   "DNS: the record type; the default is A and AAAA"},
  {monitor_kind::service, "resolver", option_type::text, "", "",
   "DNS: the name server's IP address, with optional port"},
  {monitor_kind::service, "server-name", option_type::text, "", "",
   "TLS: the name to request and verify; empty: the target's host"},
  {monitor_kind::service, "send", option_type::text, "", "", "TCP, TLS, Unix socket: text to send after connecting"},
  {monitor_kind::service, "expect", option_type::text, "", "",
   "TCP, TLS, Unix socket: text that the response must contain"},
  {monitor_kind::service, "proxy", option_type::text, "", "", "HTTP, TCP, TLS: the URL of an HTTP or SOCKS proxy"},
  {monitor_kind::service, "count", option_type::whole_number, "3", "1 20", "ping: echo requests per check"},

  {monitor_kind::vehicle, "values", option_type::text, "", "",
   "values to read, comma-separated, named as in a report's `live_data`; empty: the default set"},
  {monitor_kind::vehicle, "codes-every", option_type::duration, "10m", "",
   "maximum interval between reads of the trouble codes; 0: only when their count changes"},
  {monitor_kind::vehicle, "may-be-away", option_type::yes_or_no, "no", "",
   "yes: an unreachable adapter is not a failure, because the vehicle may be away"},

  {monitor_kind::heartbeat, "cron", option_type::text, "", "",
   "the job's cron expression, in the monitor's time zone; replaces the interval"},
  {monitor_kind::heartbeat, "grace", option_type::duration, "", "",
   "how late a report may be; the default is 1h with a cron expression, and 0s otherwise"},
  {monitor_kind::heartbeat, "max-runtime", option_type::duration, "", "",
   "how long after its start ping a run must have ended; 0: no limit"},

  {monitor_kind::custom, "command", option_type::text, "", "",
   "a named command whose last line of output has the values as JSON; empty: the values are pushed"},
  {monitor_kind::custom, "format", option_type::choice, "json", "json nagios",
   "how the command reports: a last line of JSON, or as a Nagios plugin"},
};

/// The row for an option or its family; null if the kind has none.
const option* find_option(monitor_kind kind, std::string_view name);

/// Fails with the option that the kind does not have, or whose value is wrong.
caf::error check_options(const monitor_definition& x);

/// The value of an option, or its default. Of a definition that was checked.
std::string text_option(const monitor_definition& x, std::string_view name);
int64_t number_option(const monitor_definition& x, std::string_view name);
bool flag_option(const monitor_definition& x, std::string_view name);
milliseconds duration_option(const monitor_definition& x, std::string_view name);

/// The items of a comma-separated option, trimmed. Empty items are skipped.
std::vector<std::string> list_option(const monitor_definition& x, std::string_view name);

/// The options whose names begin with `prefix`, by the rest of their names.
std::map<std::string, std::string> option_family(const monitor_definition& x, std::string_view prefix);

/// An error about an option.
caf::error wrong_option(const monitor_definition& x, std::string_view name, const std::string& way_out);

/// An error about the target.
caf::error wrong_target(const monitor_definition& x, const std::string& way_out);

} // namespace overwatch::monitors
