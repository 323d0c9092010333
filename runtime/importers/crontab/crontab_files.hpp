#pragma once

#include "runtime/importers/crontab/crontab.hpp"

#include <boost/json/array.hpp>

#include <functional>
#include <optional>
#include <set>

namespace overwatch::cli {

/// The machine and the node that a crontab is converted for.
struct crontab_target {
  std::string name;                               ///< prefix of all generated names; a result of `crontab_name`
  std::string owner;                              ///< the user of entries that name none
  std::string node_user;                          ///< only root can run commands as another user
  std::string node;                               ///< the cluster member that runs the tasks; empty: any
  std::string time_zone;                          ///< of entries without CRON_TZ
  std::string smtp_url;                           ///< of receivers for MAILTO
  std::map<std::string, std::string> environment; ///< what cron gets from PAM
  std::function<std::optional<std::string>(const std::string& user)> find_home; ///< nothing: no such user
  std::function<bool(const std::string&)> is_directory;
  std::function<bool(const std::string&)> is_time_zone;
  std::set<std::string> taken_names;                     ///< are not used
  std::multimap<std::string, std::string> earlier_names; ///< by command text; an unchanged command keeps its name
};

struct crontab_files {
  struct summary {
    unsigned line = 0;
    std::string name; ///< of the schedule and its command
    std::string cron;
    std::string time_zone;
    std::string user;
  };

  std::string config;           ///< commands and receivers, for `conf.d`
  boost::json::array schedules; ///< for `overwatch apply`; they hold no command text and no variables
  std::vector<summary> converted;
  std::vector<crontab_remark> errors; ///< the parser's and further ones, by line
  std::vector<crontab_remark> notes;  ///< likewise
};

crontab_files convert_crontab(const crontab& parsed, const crontab_target& target);

/// `text` as a name in a configuration file: at most 40 letters, digits, `-` and `_`. Empty if it has no letter or
/// digit.
std::string crontab_name(std::string_view text);

} // namespace overwatch::cli
