#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::cli {

/// Limits that keep the converted files within those of a configuration file.
inline constexpr size_t max_crontab_bytes = size_t{256} * 1024;
inline constexpr size_t max_crontab_entries = 1000;

struct crontab_variable {
  std::string value;
  unsigned line = 0; ///< from 1
};

/// A line that runs a command.
struct crontab_entry {
  unsigned line = 0;                                 ///< from 1
  std::string cron;                                  ///< a schedule's expression with the same run times
  std::string user;                                  ///< empty in a user's crontab
  std::string command;                               ///< as the shell gets it
  std::string input;                                 ///< its standard input: the text after the first `%`
  std::map<std::string, crontab_variable> variables; ///< set on earlier lines
};

/// Never quotes a command or the value of an ordinary variable, which may be secret.
struct crontab_remark {
  unsigned line = 0; ///< from 1
  std::string message;
};

struct crontab {
  std::vector<crontab_entry> entries;
  std::vector<crontab_remark> errors; ///< lines that cannot be converted
  std::vector<crontab_remark> notes;  ///< lines that are converted, and need a look
};

/// Parses the syntax of Debian's cron and of cronie. `text` is UTF-8 with LF line endings and no byte order mark.
/// `has_users`: a system crontab, with a user name after the times.
crontab parse_crontab(std::string_view text, bool has_users);

/// Removes the first word and the blanks after it from `text`, which starts with no blank.
std::string_view take_crontab_word(std::string_view& text);

} // namespace overwatch::cli
