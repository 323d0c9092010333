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
  {monitor_kind::disk, "except", option_type::text, "", "",
   "mount points that are left out; patterns, with commas between"},

  {monitor_kind::filesystem, "writable", option_type::yes_or_no, "yes", "", "whether it has to be writable"},

  {monitor_kind::process, "by", option_type::choice, "name", "name command-line pid-file unit",
   "what the target is: the name of a program, a pattern for its whole command line, a file with its id, or a unit of "
   "systemd"},
  {monitor_kind::process, "least", option_type::whole_number, "1", "0 100000", "as many have to run"},

  {monitor_kind::agent, "git", option_type::choice, "found", "found needed ignored",
   "whether its repository is looked at: where there is one, always or never"},
  {monitor_kind::agent, "database", option_type::text, "", "",
   "a database of the agent: an SQLite file, from its directory on, or postgresql://..."},
  {monitor_kind::agent, "size-every", option_type::duration, "5m", "",
   "time between two looks at the size of its files; 0: never"},

  {monitor_kind::workspace, "git", option_type::choice, "needed", "found needed ignored",
   "whether its repository is looked at: where there is one, always or never"},
  {monitor_kind::workspace, "database", option_type::text, "", "",
   "a database of the workspace: an SQLite file, from its directory on, or postgresql://..."},
  {monitor_kind::workspace, "size-every", option_type::duration, "5m", "",
   "time between two looks at the size of its files; 0: never"},

  {monitor_kind::database, "check-every", option_type::duration, "1d", "",
   "SQLite: time between two checks for damage, which read all of it; 0: never"},
  {monitor_kind::database, "system-user", option_type::text, "", "",
   "PostgreSQL: the account of this machine that asks, such as postgres; needs root"},

  {monitor_kind::service, "status", option_type::text, "200-399", "",
   "HTTP: status codes that are right, with commas between: 200-299,401"},
  {monitor_kind::service, "text", option_type::text, "", "", "HTTP: what the first MiB of the answer has to contain"},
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
   "HTTP: a metric, and the path of the JSON field that has its value"},
  {monitor_kind::service, "redirects", option_type::whole_number, "5", "0 20", "HTTP: as many are followed"},
  {monitor_kind::service, "verify", option_type::yes_or_no, "yes", "",
   "HTTPS, TLS: no: any certificate will do; its days are counted all the same"},
  {monitor_kind::service, "ca-file", option_type::text, "", "",
   "HTTPS, TLS: certificates that are trusted instead of the system's, a PEM file"},
  {monitor_kind::service, "address", option_type::text, "", "", "DNS: an address that the name must have"},
  {monitor_kind::service, "server-name", option_type::text, "", "",
   "TLS: the name to request and verify; empty: the target's host"},
  {monitor_kind::service, "count", option_type::whole_number, "3", "1 20", "ping: echo requests per check"},

  {monitor_kind::vehicle, "values", option_type::text, "", "",
   "what is read, as `live_data` of a report calls it, with commas between; empty: the usual ones"},
  {monitor_kind::vehicle, "codes-every", option_type::duration, "10m", "",
   "longest time between two looks at the stored codes; 0: only when the vehicle counts others than before"},
  {monitor_kind::vehicle, "may-be-away", option_type::yes_or_no, "no", "",
   "yes: that the adapter cannot be reached is no fault, since the vehicle drives away"},

  {monitor_kind::custom, "command", option_type::text, "", "",
   "a command of the node's configuration, whose last line has the values as JSON; none: they are pushed"},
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
