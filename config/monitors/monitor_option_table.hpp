#pragma once

#include <cstdint>
#include <string_view>

/// The options of monitors: one table for their validation, the REST API and the form of the web UI.
namespace overwatch::monitors {

enum class option_type : uint8_t { text, whole_number, yes_or_no, duration, choice };

struct option {
  std::string_view kind; ///< the name of a monitor kind; empty in `common_options`
  std::string_view name; ///< with a dot at its end: the prefix of a family of options
  option_type type;
  std::string_view fallback; ///< what holds when it is not set; empty: none
  std::string_view allowed;  ///< a choice: the words, with blanks between; a number: `least most`
  std::string_view meaning;
};

/// Of every kind. The health manager and the status page read and validate them.
inline constexpr option common_options[]{
  {"", "tags", option_type::text, "", "", "words by which receivers select the monitor, separated by commas"},
  {"", "failures", option_type::whole_number, "1", "1 100", "how many in a row raise the alert; 3 allows two retries"},
  {"", "successes", option_type::whole_number, "1", "1 100", "how many in a row resolve the alert"},
  {"", "public-name", option_type::text, "", "",
   "publishes the monitor to visitors without an access key; empty: it stays private"},
  {"", "public-group", option_type::text, "", "", "the heading under which the status page lists it"},
};

inline constexpr option all_options[]{
  {"disk", "except", option_type::text, "", "", "mount points to exclude, as comma-separated patterns"},

  {"filesystem", "writable", option_type::yes_or_no, "yes", "", "whether the path must be writable"},
  {"filesystem", "require-mount", option_type::yes_or_no, "yes", "",
   "whether the mount that held the path must stay mounted"},

  {"file", "mode", option_type::text, "", "", "the permissions that the file must have, in octal"},
  {"file", "owner", option_type::text, "", "", "the name or id of the user who must own the file"},
  {"file", "group", option_type::text, "", "", "the name or id of the group that must own the file"},
  {"file", "sha256", option_type::text, "", "", "the checksum that the file must have, in hexadecimal"},
  {"file", "absent-text", option_type::text, "", "", "text that new lines must not contain"},
  {"file", "match", option_type::choice, "each", "each newest",
   "which files of a pattern count: each one, or only the one that was modified last"},

  {"process", "by", option_type::choice, "name", "name command-line pid-file unit",
   "the type of target: a program name, a pattern for the whole command line, a PID file or a systemd unit"},
  {"process", "least", option_type::whole_number, "1", "0 100000", "minimum number of processes"},

  {"agent", "git", option_type::choice, "found", "found needed ignored",
   "when to check the Git repository: if it exists, always or never"},
  {"agent", "database", option_type::text, "", "",
   "the agent's database: an SQLite file relative to its directory, or postgresql://..."},
  {"agent", "size-every", option_type::duration, "5m", "", "interval between size measurements; 0: never"},

  {"workspace", "git", option_type::choice, "needed", "found needed ignored",
   "when to check the Git repository: if it exists, always or never"},
  {"workspace", "database", option_type::text, "", "",
   "the workspace's database: an SQLite file relative to its directory, or postgresql://..."},
  {"workspace", "size-every", option_type::duration, "5m", "", "interval between size measurements; 0: never"},

  {"database", "check-every", option_type::duration, "1d", "",
   "SQLite: interval between integrity checks, which read the whole file; 0: never"},
  {"database", "system-user", option_type::text, "", "",
   "PostgreSQL: the system user that runs psql, such as postgres; requires root"},

  {"service", "status", option_type::text, "200-399", "", "HTTP: accepted status codes, comma-separated: 200-299,401"},
  {"service", "text", option_type::text, "", "",
   "HTTP: text that the first MiB of the response must contain; DNS: text that a record must contain"},
  {"service", "method", option_type::choice, "GET", "GET HEAD POST PUT PATCH DELETE OPTIONS",
   "HTTP: the request method; with a body the default is POST"},
  {"service", "header.", option_type::text, "", "", "HTTP: a request header"},
  {"service", "body", option_type::text, "", "", "HTTP: the request body"},
  {"service", "absent-text", option_type::text, "", "", "HTTP: text that the response must not contain"},
  {"service", "response-header.", option_type::text, "", "",
   "HTTP: a header that the response must have, and text that its value must contain"},
  {"service", "json.", option_type::text, "", "",
   "HTTP: the path of a JSON field, and the value that it must have; empty: anything but null"},
  {"service", "metric.", option_type::text, "", "",
   "HTTP: a metric, and the path of the JSON field that has its value; an array gives its length"},
  {"service", "loose-json", option_type::yes_or_no, "no", "",
   "HTTP: search text in a JSON response without its spaces and escapes, and let a path omit the index of an array"},
  {"service", "redirects", option_type::whole_number, "5", "0 20", "HTTP: maximum number of redirects to follow"},
  {"service", "verify", option_type::yes_or_no, "yes", "",
   "HTTPS, TLS: whether to verify the certificate; its expiry is reported either way"},
  {"service", "ca-file", option_type::text, "", "", "HTTPS, TLS: a PEM file with CA certificates to trust"},
  {"service", "address", option_type::text, "", "", "DNS: an address that the name must resolve to"},
  {"service", "lookup", option_type::choice, "", "dns system",
   "DNS: ask name servers, or resolve the name as programs do; the REST API sets dns for a new monitor"},
  {"service", "record", option_type::choice, "", "A AAAA CAA CNAME MX NS PTR SOA SRV TXT",
   "DNS: the record type; the default is A and AAAA"},
  {"service", "resolver", option_type::text, "", "", "DNS: the name server's IP address, with optional port"},
  {"service", "server-name", option_type::text, "", "",
   "TLS: the name to request and verify; empty: the target's host"},
  {"service", "send", option_type::text, "", "", "TCP, TLS, Unix socket: text to send after connecting"},
  {"service", "expect", option_type::text, "", "", "TCP, TLS, Unix socket: text that the response must contain"},
  {"service", "proxy", option_type::text, "", "", "HTTP, TCP, TLS: the URL of an HTTP or SOCKS proxy"},
  {"service", "count", option_type::whole_number, "3", "1 20", "ping: echo requests per check"},

  {"vehicle", "values", option_type::text, "", "",
   "values to read, comma-separated, named as in a report's `live_data`; empty: the default set"},
  {"vehicle", "codes-every", option_type::duration, "10m", "",
   "maximum interval between reads of the trouble codes; 0: only when their count changes"},
  {"vehicle", "may-be-away", option_type::yes_or_no, "no", "",
   "yes: an unreachable adapter is not a failure, because the vehicle may be away"},

  {"heartbeat", "cron", option_type::text, "", "",
   "the job's cron expression, in the monitor's time zone; replaces the interval"},
  {"heartbeat", "grace", option_type::duration, "", "",
   "how late a report may be; the default is 1h with a cron expression, and 0s otherwise"},
  {"heartbeat", "max-runtime", option_type::duration, "", "",
   "how long after its start ping a run must have ended; 0: no limit"},

  {"custom", "command", option_type::text, "", "",
   "a named command whose last line of output has the values as JSON; empty: the values are pushed"},
  {"custom", "format", option_type::choice, "json", "json nagios",
   "how the command reports: a last line of JSON, or as a Nagios plugin"},
};

} // namespace overwatch::monitors
