#include "runtime/importers/crontab/crontab_files.hpp"

#include "config/settings/url_host.hpp"
#include "config/text/strings.hpp"
#include "runtime/importers/crontab/crontab_shell.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>
#include <tuple>

namespace overwatch::cli {

namespace {

std::string config_string(std::string_view text) {
  constexpr std::string_view special = "\n\r\t\\\"";
  constexpr std::string_view escapes = "nrt\\\"";
  std::string result = "\"";
  for (const char c : text)
    if (const auto at = special.find(c); at != std::string_view::npos)
      result += {'\\', escapes[at]};
    else
      result += c;
  return result + '"';
}

std::string config_list(const std::vector<std::string>& texts) {
  return '[' + strings::join(texts, ", ", config_string) + ']';
}

// A guess at the program that does the work, for a readable name: `cd /srv && nice python3 report.py` gives `report`.
std::string main_program(const std::string& command) {
  static const std::set<std::string> preparing{"cd",    "test",   "[",  "[[",    ".",   "source",
                                               "sleep", "export", "if", "umask", "exit"};
  static const std::set<std::string> wrapping{"sh",   "bash", "env",   "nice",    "ionice",  "nohup",  "exec",
                                              "sudo", "then", "flock", "timeout", "chronic", "python", "python3",
                                              "perl", "php",  "ruby",  "node",    "command"};
  for (const auto& step : strings::words(command, ";&|")) {
    for (const auto& word : strings::words(step, " \t\"'(){}")) {
      const std::filesystem::path path{word};
      if (preparing.contains(word) || word.find_first_of("<>#") != std::string::npos)
        break;
      const bool is_argument = word.find_first_of("-0123456789") == 0 || word.contains('=') || word.contains(".lock") ||
                               word.contains("/lock/");
      if (auto name = crontab_name(path.stem().string());
          !is_argument && !wrapping.contains(path.filename().string()) && !name.empty())
        return name;
    }
  }
  return "command";
}

// The `environment` of a command accepts only these.
bool is_config_variable(const std::string& name) {
  const auto is_part = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  return std::isalpha(static_cast<unsigned char>(name.front())) != 0 && std::ranges::all_of(name, is_part) &&
         !name.starts_with("OVERWATCH_");
}

// Empty if it is no address. A local user's name gets a host.
std::string cron_mail_address(const std::string& text) {
  const auto is_allowed = [](char c) { return c > ' ' && c < 127 && c != '<' && c != '>' && c != '$' && c != '#'; };
  if (text.empty() || !std::ranges::all_of(text, is_allowed) || text.front() == '@' || text.back() == '@' ||
      text.find('@') != text.rfind('@'))
    return {};
  return !text.contains('@') ? text + "@localhost" : text;
}

void sort_remarks(std::vector<crontab_remark>& remarks) {
  const auto key = [](const crontab_remark& x) { return std::tie(x.line, x.message); };
  std::ranges::sort(remarks, [&](const auto& x, const auto& y) { return key(x) < key(y); });
  remarks.erase(std::ranges::unique(remarks, [&](const auto& x, const auto& y) { return key(x) == key(y); }).begin(),
                remarks.end());
}

class crontab_converter {
public:
  explicit crontab_converter(const crontab_target& target) : target_{target}, names_{target.taken_names} {}

  crontab_files run(const crontab& parsed) {
    result_.errors = parsed.errors;
    result_.notes = parsed.notes;
    auto entries = parsed.entries;
    for (auto& entry : entries) {
      adapt_command(entry);
      keep_earlier_name(entry);
    }
    for (const auto& entry : entries)
      if (auto error = convert(entry); !error.empty())
        result_.errors.push_back({entry.line, std::move(error)});
    result_.config = "# Imported from a crontab. The schedules that run these commands are in " + target_.name +
                     ".json.\ncommands {" + commands_ + "}\n";
    if (!receivers_.empty())
      result_.config += "\nreceivers {" + receivers_ + "}\n";
    sort_remarks(result_.errors);
    sort_remarks(result_.notes);
    return std::move(result_);
  }

private:
  static const crontab_variable* find(const crontab_entry& entry, const char* name) {
    const auto found = entry.variables.find(name);
    return found == entry.variables.end() ? nullptr : &found->second;
  }

  void adapt_command(crontab_entry& entry) {
    const auto* shell = find(entry, "SHELL");
    auto adapted = adapt_crontab_command(entry.command, shell == nullptr ? "/bin/sh" : shell->value);
    entry.command = std::move(adapted.command);
    for (auto& note : adapted.notes)
      result_.notes.push_back({entry.line, std::move(note)});
  }

  // Otherwise, removing a line could give its name, and with it its history and its times, to another command.
  void keep_earlier_name(const crontab_entry& entry) {
    for (auto [i, end] = target_.earlier_names.equal_range(entry.command); i != end; ++i)
      if (names_.insert(i->second).second) {
        kept_names_[entry.line] = i->second;
        return;
      }
  }

  std::string unique_name(const std::string& suffix) {
    const auto base = target_.name + '-' + suffix;
    auto name = base;
    for (unsigned number = 2; !names_.insert(name).second; ++number)
      name = base + '-' + std::to_string(number);
    return name;
  }

  // Returns the error, if any.
  std::string convert(const crontab_entry& entry) {
    const auto user = entry.user.empty() ? target_.owner : entry.user;
    const auto home = target_.find_home(user);
    if (!home)
      return "there is no user \"" + user + "\" on this machine";
    if (user != target_.node_user && target_.node_user != "root")
      return "it runs as " + user + ", but the node runs as " + target_.node_user +
             ": only a node that runs as root can change the user";
    auto zone = target_.time_zone;
    if (const auto* own = find(entry, "CRON_TZ"); own != nullptr && !own->value.empty()) {
      zone = own->value;
      if (!target_.is_time_zone(zone))
        return "CRON_TZ \"" + zone + "\" in line " + std::to_string(own->line) +
               " is not a time zone such as Europe/Berlin";
      result_.notes.push_back({own->line, "CRON_TZ sets the time zone, as in cronie; Debian's cron ignores it"});
    }
    const auto environment = environment_of(entry, user, *home);
    if (const auto& shell = environment.at("SHELL"); !shell.starts_with('/'))
      return "SHELL must be an absolute path, such as /bin/bash";
    if (const auto* delay = find(entry, "RANDOM_DELAY"))
      result_.notes.push_back({delay->line, "RANDOM_DELAY has no effect: runs start on time"});

    const auto kept = kept_names_.find(entry.line);
    const auto name = kept == kept_names_.end() ? unique_name(main_program(entry.command)) : kept->second;
    const crontab_files::summary summary{entry.line, name, entry.cron, zone, user};
    add_command(entry, summary, environment);
    add_schedule(summary, alert_tag(entry));
    result_.converted.push_back(summary);
    return {};
  }

  // Weakest first, in the order in which Debian's cron sets them.
  std::map<std::string, std::string> environment_of(const crontab_entry& entry, const std::string& user,
                                                    const std::string& home) const {
    auto result = target_.environment;
    result.emplace("LANG", "C"); // otherwise the node would set C.UTF-8
    result["SHELL"] = "/bin/sh";
    result["PATH"] = "/usr/bin:/bin";
    result["HOME"] = home;
    result["USER"] = user;
    for (const auto& [name, variable] : entry.variables)
      result[name] = variable.value;
    result["LOGNAME"] = user;
    return result;
  }

  void add_command(const crontab_entry& entry, const crontab_files::summary& summary,
                   const std::map<std::string, std::string>& environment) {
    std::string variables;
    std::vector<std::string> argv;
    for (const auto& [name, value] : environment)
      if (is_config_variable(name))
        variables += "      " + name + " = " + config_string(value) + '\n';
      else
        argv.push_back(name + '=' + value);
    if (!argv.empty())
      argv.insert(argv.begin(), {"/usr/bin/env", "--"});
    argv.insert(argv.end(), {environment.at("SHELL"), "-c", entry.command});
    auto directory = environment.at("HOME");
    if (!directory.starts_with('/') || !target_.is_directory(directory)) {
      result_.notes.push_back({entry.line, "the home directory does not exist, so the command starts in /"});
      directory = "/";
    }
    commands_ += "\n  " + summary.name + " {\n    description = " + config_string(description_of(summary)) +
                 "\n    argv = " + config_list(argv) + "\n    directory = " + config_string(directory) + '\n';
    if (summary.user != target_.node_user)
      commands_ += "    user = " + config_string(summary.user) + '\n';
    commands_ += "    environment {\n" + variables + "    }\n    input = \"text\"\n";
    if (!entry.input.empty())
      commands_ += "    input-text = " + config_string(entry.input) + '\n';
    commands_ += "    interrupted = \"count\"\n    background = \"leave\"\n    open-files = 0\n  }\n";
  }

  std::string description_of(const crontab_files::summary& summary) const {
    return "Line " + std::to_string(summary.line) + " of the crontab " + target_.name;
  }

  void add_schedule(const crontab_files::summary& summary, const std::string& tag) {
    boost::json::object task{{"name", summary.name},
                             {"payload", boost::json::object{{"command", summary.name}}},
                             {"timeout", "30d"}}; // the maximum
    if (!tag.empty())
      task["tags"].emplace_array().emplace_back(tag);
    if (!target_.node.empty())
      task["placement"].emplace_object()["node"] = target_.node;
    result_.schedules.push_back(boost::json::object{{"name", summary.name},
                                                    {"description", description_of(summary)},
                                                    {"cron", summary.cron},
                                                    {"time_zone", summary.time_zone},
                                                    {"missed", "skip"},
                                                    {"overlap", "allow"},
                                                    {"task", std::move(task)}});
  }

  // The tag by which the receiver for MAILTO selects the schedule's alerts. Empty: none.
  std::string alert_tag(const crontab_entry& entry) {
    const auto* mail_to = find(entry, "MAILTO");
    if (mail_to == nullptr)
      return {};
    auto addresses = strings::words(mail_to->value, ", \t");
    if (addresses.empty()) {
      result_.notes.push_back({mail_to->line, "MAILTO is empty, so failed runs raise no alert (tag no-alert)"});
      return "no-alert";
    }
    for (auto& address : addresses)
      if (address = cron_mail_address(address); address.empty()) {
        result_.errors.push_back({mail_to->line, "MAILTO must list addresses or user names, separated by commas; the "
                                                 "commands below it have no receiver of their own"});
        return {};
      }
    auto options = "    kind = \"email\"\n    url = " + config_string(target_.smtp_url) +
                   "\n    to = " + config_list(addresses) + '\n';
    if (const auto* from = find(entry, "MAILFROM"); from != nullptr && !from->value.empty()) {
      if (const auto sender = cron_mail_address(from->value); !sender.empty())
        options += "    sender = " + config_string(sender) + '\n';
      else
        result_.errors.push_back({from->line, "MAILFROM must be one address or user name; the default sender is used"});
    }
    if (is_local_url(target_.smtp_url) && target_.smtp_url.starts_with("smtp://"))
      options += "    encryption = \"none\"\n";
    result_.notes.push_back({mail_to->line, "MAILTO gets failures and recoveries by SMTP at " +
                                              url_host(target_.smtp_url) + ", not the output of successful runs"});
    auto& name = receiver_names_[options];
    if (name.empty()) {
      name = unique_name("mail");
      receivers_ += "\n  " + name + " {\n" + options + "    tags = " + config_list({name}) + "\n  }\n";
    }
    return name;
  }

  const crontab_target& target_;
  crontab_files result_;
  std::string commands_;
  std::string receivers_;
  std::set<std::string> names_;
  std::map<unsigned, std::string> kept_names_;        // by line
  std::map<std::string, std::string> receiver_names_; // by their options
};

} // namespace

crontab_files convert_crontab(const crontab& parsed, const crontab_target& target) {
  return crontab_converter{target}.run(parsed);
}

std::string crontab_name(std::string_view text) {
  constexpr size_t max_bytes = 40;
  std::string result;
  for (const char c : text.substr(0, max_bytes))
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || (c == '_' && !result.empty()))
      result += c;
    else if (!result.empty() && result.back() != '-')
      result += '-';
  return result.substr(0, result.find_last_not_of('-') + 1);
}

} // namespace overwatch::cli
