#include "runtime/importers/crontab/crontab_import.hpp"

#include "config/settings/document.hpp"
#include "config/text/json.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"
#include "config/settings/url_host.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/importers/crontab/crontab_files.hpp"
#include "runtime/importers/crontab/crontab_machine.hpp"
#include "runtime/importers/crontab/crontab_names.hpp"
#include "runtime/importers/crontab/crontab_shell.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/process_launch.hpp"

#include <boost/json.hpp>

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <ostream>

namespace overwatch::cli {

namespace {

std::string read_crontab_text(const std::string& file, std::istream& standard_input) {
  auto text = read_text_source(file, "FILE", max_crontab_bytes, standard_input);
  normalize_line_endings(text);
  return text;
}

// Whether the lines have a user field. A word that is both an account and a program (`mail`, `sync`), or neither,
// proves nothing.
bool is_system_crontab(const std::filesystem::path& path, const std::string& text) {
  if (path == "/etc/crontab" || path.parent_path().filename() == "cron.d")
    return true;
  if (path.string().starts_with("/var/spool/cron/"))
    return false;
  unsigned unclear_line = 0;
  unsigned line_with_user = 0;
  unsigned line_without = 0;
  for (const auto& entry : parse_crontab(text, false).entries) {
    std::string_view rest = entry.command;
    const std::string word{take_crontab_word(rest)};
    const auto path_variable = entry.variables.find("PATH");
    const auto directories = path_variable == entry.variables.end() ? default_path : path_variable->second.value;
    const bool may_be_user = !rest.empty() && word.find_first_of("/=$~\"'([{") == std::string::npos &&
                             (rest.find_first_of("-<>|&;") != 0 || rest.starts_with("-n "));
    const bool is_program = !find_program(word, directories).empty() || is_shell_builtin(word);
    if (!may_be_user || (is_program && !find_user(word)))
      line_without = entry.line;
    else if (!is_program && find_user(word))
      line_with_user = entry.line;
    else if (unclear_line == 0)
      unclear_line = entry.line;
  }
  if (line_with_user == 0 && line_without == 0 && unclear_line != 0)
    throw usage_failure("the word after the times in line " + std::to_string(unclear_line) +
                        " may be a user or a program: pass --system for a system crontab, or --user NAME for a user's");
  if (line_with_user != 0 && line_without != 0)
    throw usage_failure("line " + std::to_string(line_with_user) + " seems to name a user after the times, and line " +
                        std::to_string(line_without) +
                        " does not: pass --system for a system crontab, or --user NAME for a user's");
  return line_with_user != 0;
}

std::string crontab_owner(const std::filesystem::path& path) {
  if (path.string().starts_with("/var/spool/cron/"))
    return path.filename().string();
  if (const char* caller = std::getenv("SUDO_USER");
      ::geteuid() == 0 && caller != nullptr && *caller != '\0' && std::string_view{caller} != "root")
    throw usage_failure("under sudo, the crontab's owner is ambiguous: pass --user " + printable(caller) +
                        " or --user root");
  return account_name(::geteuid());
}

std::string crontab_time_zone(const console& console, const std::string& option) {
  if (!option.empty()) {
    if (!is_time_zone_name(option))
      throw usage_failure("--time-zone: \"" + printable(option) + "\" is not a time zone such as Europe/Berlin");
    return option;
  }
  auto machine = machine_time_zone();
  const char* variable = std::getenv("TZ");
  if (std::string own = variable == nullptr ? "" : variable + (*variable == ':' ? 1 : 0); is_time_zone_name(own)) {
    if (!machine.empty() && own != machine && "Etc/" + own != machine)
      console.err << "note: TZ selects " << own << ", but this machine's time zone is " << machine
                  << "; --time-zone overrides both\n";
    return own;
  }
  if (machine.empty())
    throw usage_failure("this machine's time zone has no known name: pass --time-zone, such as Europe/Berlin");
  return machine;
}

// For a command line that the user copies.
std::string shell_word(const std::string& text) {
  const auto is_plain = text.find_first_of(" \t'\"\\$&|;<>()*?[]{}#~!`") == std::string::npos;
  return is_plain ? text : strings::shell_quoted(text);
}

class crontab_import {
public:
  crontab_import(const command_context& context, const std::string& file, const crontab_options& options)
    : context_{context}, options_{options}, source_{file == "-" ? "standard input" : file} {
    if ((!options.smtp_url.starts_with("smtp://") && !options.smtp_url.starts_with("smtps://")) ||
        url_host(options.smtp_url).empty())
      throw usage_failure("--smtp: expected smtp://HOST:PORT or smtps://HOST:PORT");
    if (crontab_name(options.name) != options.name)
      throw usage_failure("--name: expected at most 40 letters and digits, with - or _ between them");
    const auto text = read_crontab_text(file, context.console.in);
    std::error_code ignored;
    const bool has_name = file != "-" && !file.starts_with("/dev/");
    const auto path = has_name ? std::filesystem::absolute(file, ignored).lexically_normal() : "";
    const bool has_users = options.system || (options.user.empty() && is_system_crontab(path, text));
    const auto parsed = parse_crontab(text, has_users);
    node_ = find_crontab_node(context, options);

    crontab_target target;
    target.name = options.name.empty() ? crontab_name(path.stem().string()) : options.name;
    if (target.name.empty())
      target.name = "cron";
    target.owner = has_users || !options.user.empty() ? options.user : crontab_owner(path);
    target.node_user = node_.user;
    target.node = node_.cluster_name;
    target.time_zone = crontab_time_zone(context.console, options.time_zone);
    target.smtp_url = options.smtp_url;
    target.environment = pam_environment();
    target.find_home = [](const std::string& user) {
      const auto found = find_user(user);
      return found ? std::optional{found->home} : std::nullopt;
    };
    target.is_directory = [](const std::string& name) {
      std::error_code unknown;
      return std::filesystem::is_directory(name, unknown);
    };
    target.is_time_zone = is_time_zone_name;
    check_service(parsed, target.owner);
    auto existing = find_existing_names(context, options, node_, target.name);
    target.taken_names = std::move(existing.taken);
    target.earlier_names = std::move(existing.earlier);
    files_ = convert_crontab(parsed, target);
    obsolete_ = std::move(existing.own_schedules);
    for (const auto& x : files_.converted)
      obsolete_.erase(x.name);
    const auto stem = (std::filesystem::path{node_.config_dir} / target.name).string();
    config_path_ = stem + ".conf";
    schedules_path_ = stem + ".json";
    schedules_ = pretty(boost::json::object{{"schedules", files_.schedules}}) + '\n';
  }

  exit_code run(bool dry_run) {
    print_remarks();
    if (files_.converted.empty())
      throw usage_failure(printable(source_) + " has no command that can be converted; nothing was written");
    if (files_.config.size() > config_limits::file_bytes)
      throw usage_failure("the commands need more than " + std::to_string(config_limits::file_bytes) +
                          " bytes, the limit of a configuration file: split the crontab");
    if (!dry_run)
      write_files();
    if (context_.options.json)
      print_json(dry_run);
    else
      print_summary(dry_run);
    return files_.errors.empty() ? exit_code::good : exit_code::failed;
  }

private:
  void check_service(const crontab& parsed, const std::string& owner) const {
    if (options_.service_as_root && (!node_.is_service || !options_.output.empty()))
      throw usage_failure("--service-as-root applies only to the packaged systemd service, and not with --output");
    if (!node_.is_service || node_.user == "root")
      return;
    for (const auto& entry : parsed.entries)
      if (const auto& user = entry.user.empty() ? owner : entry.user; user != node_.user)
        throw usage_failure("line " + std::to_string(entry.line) + " runs as " + printable(user) +
                            ", but the service runs as " + node_.user +
                            " in a sandbox. Repeat the command with sudo and --service-as-root, which runs the service "
                            "as root without that sandbox, like cron. Nothing was written");
  }

  void write_files() {
    const std::map<std::string, std::string> texts{{config_path_, files_.config}, {schedules_path_, schedules_}};
    for (const auto& [path, text] : texts)
      if (!options_.force && ::access(path.c_str(), F_OK) == 0 && read_file_bytes(path, text.size()).text != text)
        throw usage_failure(printable(path) + " exists with other content: pass --force to replace it, or --name to "
                                              "keep both. Nothing was written");
    for (const auto& [path, text] : texts) {
      write_private_file(path, text, node_.group);
      written_.push_back(path);
    }
    if (options_.service_as_root)
      written_.push_back(install_service_drop_in());
  }

  void print_remarks() const {
    const auto& console = context_.console;
    for (const auto& [line, message] : files_.notes)
      console.err << printable(source_) << ':' << line << ": note: " << printable(message) << '\n';
    for (const auto& [line, message] : files_.errors)
      console.err << printable(source_) << ':' << line << ": " << paint(console, colour::red, "not converted") << ": "
                  << printable(message) << '\n';
  }

  std::vector<std::string> next_commands() const {
    const auto file = options_.config_file.empty() ? "" : " --config-file " + shell_word(options_.config_file);
    std::vector<std::string> result;
    if (node_.is_service)
      result.emplace_back(options_.service_as_root ? "sudo systemctl restart overwatch"
                                                   : "sudo systemctl reload-or-restart overwatch");
    else
      result.push_back((node_.is_running ? "overwatch config reload" : "overwatch start --daemon") + file);
    const std::string program = node_.is_service ? "sudo overwatch" : "overwatch";
    result.push_back(program + " apply " + shell_word(schedules_path_));
    for (const auto& name : obsolete_)
      result.push_back(program + " schedules delete " + shell_word(name));
    return result;
  }

  void print_summary(bool dry_run) const {
    auto& out = context_.console.out;
    table list{{{"LINE", true}, {"SCHEDULE"}, {"WHEN"}, {"TIME ZONE"}, {"USER"}}};
    for (const auto& x : files_.converted)
      list.add({std::to_string(x.line), x.name, x.cron, x.time_zone, x.user});
    list.print(context_.console);
    out << '\n';
    if (dry_run) {
      out << "dry run: " << printable(config_path_) << " and " << printable(schedules_path_) << " were not written\n";
      return;
    }
    for (const auto& path : written_)
      out << "wrote " << printable(path) << '\n';
    out << (options_.output.empty() ? "Review the files, then run:\n"
                                    : "Review the files, put the .conf file into the node's conf.d, then run:\n");
    for (const auto& command : next_commands())
      out << "  " << printable(command) << '\n';
    out << "Then remove these lines from cron, or they run twice.\n";
  }

  void print_json(bool dry_run) const {
    const auto remarks = [](const std::vector<crontab_remark>& list) {
      boost::json::array result;
      for (const auto& x : list)
        result.push_back(boost::json::object{{"line", x.line}, {"message", x.message}});
      return result;
    };
    context_.print_raw(json_of(boost::json::object{{"dry_run", dry_run},
                                                   {"config_file", config_path_},
                                                   {"schedules_file", schedules_path_},
                                                   {"schedules", files_.schedules},
                                                   {"not_converted", remarks(files_.errors)},
                                                   {"notes", remarks(files_.notes)},
                                                   {"next", to_array(next_commands())}}));
  }

  const command_context& context_;
  const crontab_options& options_;
  std::string source_;
  crontab_node node_;
  crontab_files files_;
  std::string config_path_;
  std::string schedules_path_;
  std::string schedules_;
  std::set<std::string> obsolete_; // schedules of an earlier import that have no command any more
  std::vector<std::string> written_;
};

} // namespace

void add_crontab_options(CLI::App* command, crontab_options& options) {
  const auto add = [&](const char* flag, std::string& place, const char* type, const char* help) {
    return command->add_option(flag, place, help)->type_name(type)->group(crontab_option_group);
  };
  const auto add_flag = [&](const char* flag, bool& place, const char* help) {
    return command->add_flag(flag, place, help)->group(crontab_option_group);
  };
  auto* user = add("--user", options.user, "NAME", "User who owns the crontab [the current user]");
  add_flag("--system", options.system, "System crontab: each line names a user, as in /etc/crontab [detected]")
    ->excludes(user);
  add("--name", options.name, "NAME", "Name of the files and prefix of the schedules [the file's name]");
  add("--time-zone", options.time_zone, "ZONE", "Time zone of lines without CRON_TZ [TZ, or this machine's]");
  add("--smtp", options.smtp_url, "URL", "Mail server for MAILTO")->capture_default_str();
  add("--config-file", options.config_file, "FILE", "Write to the conf.d of this configuration [the running node's]");
  add("--output", options.output, "DIR", "Write to this directory instead");
  add_flag("--force", options.force, "Replace the files of an earlier import");
  add_flag("--service-as-root", options.service_as_root,
           "Install the drop-in that runs the packaged service as root, so that commands can run as their users");
}

exit_code import_crontab(const command_context& context, const std::string& file, const crontab_options& options,
                         bool dry_run) {
  return crontab_import{context, file, options}.run(dry_run);
}

} // namespace overwatch::cli
