#include "config/settings/loader.hpp"

#include "config/settings/checks.hpp"
#include "config/settings/config_directory.hpp"
#include "config/settings/default_directory.hpp"
#include "config/settings/document.hpp"
#include "config/settings/env_file.hpp"
#include "config/settings/http_addresses.hpp"
#include "config/settings/options.hpp"
#include "config/settings/replaced_variables.hpp"
#include "config/text/address.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <tuple>

namespace overwatch {

namespace {

constexpr std::string_view variable_prefix = "OVERWATCH_";
constexpr const char* env_file_flag = "env-file";
constexpr const char* config_dir_option = "node.config-dir";

std::string dashed(std::string name) {
  std::replace(name.begin(), name.end(), '_', '-');
  return name;
}

std::string or_nearest(const std::string& sentence, std::string_view name, const std::vector<std::string>& known) {
  auto nearest = nearest_name(name, known);
  return nearest ? sentence + "; did you mean `" + *nearest + "`?" : sentence;
}

std::vector<std::string> section_names() {
  std::vector<std::string> result{"commands", "receivers", "mcp", "vehicles"};
  for (auto& one : options())
    if (auto section = std::string{one.name.substr(0, one.name.find('.'))}; result.back() != section)
      result.push_back(section);
  return result;
}

/// Sections that CAF itself would read.
bool is_section_of_caf(const std::string& name) {
  static const std::set<std::string> names{"logger", "middleman", "openssl", "opencl", "stream", "work-stealing"};
  return names.count(name) != 0;
}

// Messages quote rejected values, and any value may be a URL with a password or token.
void hide_url_secrets(std::string& message) {
  for (auto at = message.find("://"); at != std::string::npos; at = message.find("://", at + 1)) {
    const auto size = message.find_first_of(" \"", at) - at;
    message.replace(at, size, with_hidden_secrets(message.substr(at, size)));
  }
}

// Sections are lowercase, so an uppercase name outside of one is a variable.
bool is_env_file(std::string_view text) {
  const auto file = parse_env_file(text, {});
  return file.errors.empty() && std::any_of(file.variables.begin(), file.variables.end(),
                                            [](const auto& x) { return x.first[0] >= 'A' && x.first[0] <= 'Z'; });
}

class loader {
public:
  load_result run(const std::string& file, std::map<std::string, std::string> environment,
                  const std::map<std::string, std::string>& command_line) {
    for (auto& one : options())
      result_.sources[std::string{one.name}] = "default";
    if (!file.empty())
      read_file(file);
    if (auto env_path = command_line.find(env_file_flag); env_path != command_line.end())
      add_env_file(env_path->second, environment);
    const auto config_dir = find_config_dir(file, environment, command_line);
    read_config_dir(config_dir, file);
    is_service_ = environment.count(service_variable) > 0;
    read_environment(environment);
    read_command_line(command_line);
    result_.values.node.config_dir = config_dir;
    if (result_.values.node.data_dir.empty() || result_.sources["node.data-dir"] == "default")
      find_data(environment);
    check();
    for (auto* list : {&result_.problems, &result_.warnings})
      for (auto& one : *list)
        hide_url_secrets(one.message);
    return std::move(result_);
  }

private:
  struct file_position {
    std::string file;
    config_position at;
  };

  void problem(config_position at, std::string message) {
    result_.problems.push_back({file_, at.line, at.column, std::move(message)});
  }

  // -- file -----------------------------------------------------------------------------------------------------

  // Its files come before the environment and the command line, which may name it.
  std::string find_config_dir(const std::string& file, const std::map<std::string, std::string>& environment,
                              const std::map<std::string, std::string>& command_line) const {
    auto result = result_.values.node.config_dir;
    const auto variable = environment.find(environment_name(*find_option(config_dir_option)));
    if (variable != environment.end() && !variable->second.empty())
      result = variable->second;
    if (const auto flag = command_line.find(config_dir_option); flag != command_line.end())
      result = flag->second;
    std::error_code ignored;
    return result.empty() ? default_config_directory(file, environment)
                          : std::filesystem::absolute(result, ignored).lexically_normal().string();
  }

  void read_config_dir(const std::string& directory, const std::string& main_file) {
    const auto listing = list_config_directory(directory, main_file);
    if (!listing.error.empty())
      result_.problems.push_back({directory, 0, 0, listing.error});
    in_config_dir_ = true;
    for (const auto& file : listing.files)
      read_file(file);
  }

  void read_file(const std::string& file) {
    file_ = file;
    const auto earlier_problems = static_cast<std::ptrdiff_t>(result_.problems.size());
    const auto content = read_text_file(file, config_limits::file_bytes);
    if (!content.error.empty())
      return problem({}, content.error);
    if (is_env_file(content.text))
      return problem({}, "this is an env file, not a configuration file: pass it with --env-file");
    auto document = parse_document(content.text);
    for (auto& error : document.errors)
      problem(error.position, error.message);
    for (auto& section : document.sections.entries)
      read_section(section);
    // In the order of the file: a reader fixes them from top to bottom.
    std::stable_sort(result_.problems.begin() + earlier_problems, result_.problems.end(), [](auto& a, auto& b) {
      return std::pair{a.line, a.column} < std::pair{b.line, b.column};
    });
  }

  void read_section(const config_entry& section) {
    auto* content = std::get_if<config_value::map>(&section.value.data);
    auto known = section_names();
    if (std::find(known.begin(), known.end(), section.key) == known.end())
      return problem(section.position, unknown_section(section.key, content != nullptr));
    if (content == nullptr)
      return problem(section.position,
                     "`" + section.key + "` is a section: write " + section.key + " { option = value }");
    for (auto& entry : content->entries) {
      if (section.key == "commands")
        read_named("commands", "command", "argv = [\"/usr/bin/program\"]", entry, command_options(),
                   result_.values.commands);
      else if (section.key == "receivers")
        read_named("receivers", "receiver", "kind = \"email\"", entry, receiver_options(), result_.values.receivers);
      else if (section.key == "mcp")
        read_named("mcp", "server", "argv = [\"/usr/bin/program\"]", entry, mcp_options(), result_.values.mcp);
      else if (section.key == "vehicles")
        read_named("vehicles", "vehicle", "adapter = \"tcp:192.168.0.10:35000\"", entry, vehicle_options(),
                   result_.values.vehicles);
      else if (section.key == "maintenance" && (entry.key == "cleanup" || entry.key == "rotate"))
        read_maintenance(entry);
      else
        read_option(section.key, entry);
    }
  }

  std::string unknown_section(const std::string& name, bool is_map) const {
    if (is_section_of_caf(name))
      return "`" + name +
             "` is a CAF section that the node manages: the only CAF options that can be set are scheduler.max-threads "
             "and scheduler.policy";
    if (!is_map)
      for (auto& one : options())
        if (auto dot = one.name.find('.'); one.name.substr(dot + 1) == dashed(name))
          return "`" + name + "` is outside any section; did you mean `" + std::string{one.name} + "`?";
    const auto all = strings::join(section_names(), ", ");
    return or_nearest("`" + name + "` is not a section: expected one of " + all, name, section_names());
  }

  void read_option(const std::string& section, const config_entry& entry) {
    auto name = section + "." + entry.key;
    auto* known = find_option(name);
    if (known == nullptr)
      return problem(entry.position, unknown_option(section, entry.key));
    if (in_config_dir_ && name == config_dir_option)
      return problem(entry.position, "`" + name + "` can be set only in the main configuration file");
    if (duplicate(name, entry))
      return;
    auto wrong = assign(known->field(result_.values), known->rules, entry.value);
    if (!wrong.empty())
      return problem(entry.value.position, "`" + name + "` " + wrong);
    result_.sources[name] = file_ + ":" + std::to_string(entry.position.line);
    positions_[name] = {file_, entry.value.position};
  }

  std::string unknown_option(const std::string& section, const std::string& key) const {
    if (find_option(section + "." + dashed(key)))
      return "`" + key + "` is not an option: names use dashes, write `" + dashed(key) + "`";
    std::vector<std::string> names;
    for (auto& one : options()) {
      names.emplace_back(one.name);
      if (one.name.substr(one.name.find('.') + 1) == dashed(key))
        return "`" + section + "." + key + "` is not an option; did you mean `" + std::string{one.name} + "`?";
    }
    return or_nearest("`" + section + "." + key + "` is not an option", section + "." + dashed(key), names);
  }

  bool duplicate(const std::string& name, const config_entry& entry) {
    auto [first, fresh] = seen_.emplace(name, file_position{file_, entry.position});
    if (!fresh)
      problem(entry.position, "`" + name + "` is set twice: first in line " + std::to_string(first->second.at.line) +
                                (first->second.file == file_ ? "" : " of " + first->second.file));
    return !fresh;
  }

  void read_maintenance(const config_entry& rules) {
    auto* content = std::get_if<config_value::map>(&rules.value.data);
    if (content == nullptr)
      return problem(rules.position, "`maintenance." + rules.key + "` must contain rules: " + rules.key +
                                       " { name { path = \"/directory\" } }");
    auto& values = result_.values.maintenance;
    for (auto& entry : content->entries)
      if (rules.key == "cleanup")
        read_named("maintenance.cleanup", "rule", "path = \"/directory\", older-than = 720h", entry, cleanup_options(),
                   values.cleanup);
      else
        read_named("maintenance.rotate", "rule", "path = \"/var/log/program\"", entry, rotation_options(),
                   values.rotate);
  }

  /// Reads `name { option = value }` into `all`; `kind` and `example` are for the sentence when it is something else.
  template <class Named>
  void read_named(const std::string& section, const std::string& kind, const std::string& example,
                  const config_entry& entry, const std::vector<named_option<Named>>& table,
                  std::map<std::string, Named>& all) {
    auto prefix = section + "." + entry.key;
    auto* content = std::get_if<config_value::map>(&entry.value.data);
    if (content == nullptr)
      return problem(entry.position, "`" + prefix + "` must be a " + kind + ": " + entry.key + " { " + example + " }");
    if (duplicate(prefix, entry))
      return;
    positions_[prefix] = {file_, entry.position};
    auto& target = all[entry.key];
    for (auto& option : content->entries)
      read_named_option(prefix, kind, option, table, target);
  }

  template <class Named>
  void read_named_option(const std::string& prefix, const std::string& kind, const config_entry& entry,
                         const std::vector<named_option<Named>>& table, Named& target) {
    auto known = std::find_if(table.begin(), table.end(), [&](auto& one) { return one.name == entry.key; });
    auto name = prefix + "." + entry.key;
    if (known == table.end()) {
      std::vector<std::string> names;
      for (auto& one : table)
        names.emplace_back(one.name);
      auto dashes = dashed(entry.key);
      if (std::find(names.begin(), names.end(), dashes) != names.end())
        return problem(entry.position,
                       "`" + entry.key + "` is not an option: names use dashes, write `" + dashes + "`");
      return problem(entry.position, or_nearest("`" + name + "` is not an option of a " + kind, dashes, names));
    }
    if (duplicate(name, entry))
      return;
    // A refused argv is not missing as well.
    positions_[name] = {file_, entry.value.position};
    auto wrong = assign(known->field(target), known->rules, entry.value);
    if (!wrong.empty()) {
      refused_.insert(name);
      problem(entry.value.position, "`" + name + "` " + wrong);
    }
  }

  // -- environment and command line -------------------------------------------------------------------------------

  void set_text(const option& which, const std::string& text, const std::string& source) {
    auto name = std::string{which.name};
    const auto in_file = positions_.find(name);
    const auto before = in_file == positions_.end() ? std::string{} : option_text(which, result_.values);
    auto wrong = set_option(which, result_.values, text);
    if (!wrong.empty()) {
      result_.problems.push_back({{}, 0, 0, source + ": `" + name + "` " + wrong});
      return;
    }
    if (is_service_ && in_file != positions_.end() && before != option_text(which, result_.values))
      result_.warnings.push_back(located({name, overridden_by_unit(name, source), false}));
    result_.sources[name] = source;
    positions_.erase(name);
    if (name == "http.address" || name == "http.port") // the later wins, also over the list in the file
      result_.values.http.listen.clear();
  }

  static std::string overridden_by_unit(const std::string& name, const std::string& source) {
    return "has no effect, because the service's unit overrides it (" + source +
           "): remove it here, or change the unit with `systemctl edit overwatch`" +
           (name == "node.data-dir" ? " and move the data while the service is stopped" : "");
  }

  // A variable that is already set wins, as with dotenv libraries.
  void add_env_file(const std::string& path, std::map<std::string, std::string>& environment) {
    const auto content = read_text_file(path, config_limits::file_bytes);
    if (!content.error.empty())
      result_.problems.push_back({path, 0, 0, content.error});
    auto parsed = parse_env_file(content.text, environment);
    for (auto& error : parsed.errors)
      result_.problems.push_back({path, error.line, 1, std::move(error.message)});
    for (auto& [name, variable] : parsed.variables)
      if (auto& value = environment[name]; value.empty()) {
        value = std::move(variable.value);
        env_file_lines_[name] = path + ":" + std::to_string(variable.line);
      }
  }

  std::string variable_source(const std::string& variable) const {
    const auto line = env_file_lines_.find(variable);
    return "environment " + variable + (line == env_file_lines_.end() ? "" : " (" + line->second + ")");
  }

  void read_environment(const std::map<std::string, std::string>& environment) {
    std::set<std::string> known;
    for (auto& one : options()) {
      auto variable = environment_name(one);
      known.insert(variable);
      for (auto& name : seed_variables(one))
        known.insert(std::move(name));
      auto own = environment.find(variable);
      auto replaced = find_replaced_variable(one, environment);
      if (own != environment.end() && !own->second.empty()) {
        const auto value = variable_value(one, own->second);
        if (replaced && value != replaced->text)
          result_.problems.push_back(
            {{}, 0, 0, variable_source(variable) + ": conflicts with " + replaced->name + ": set only one of them"});
        set_text(one, value, variable_source(variable));
      } else if (replaced) {
        auto source = variable_source(replaced->name);
        set_text(one, replaced->text, source);
        if (!replaced->warning.empty())
          result_.warnings.push_back({{}, 0, 0, source + ": " + replaced->warning});
      }
    }
    if (auto port = find_heady_port(environment);
        port && result_.sources["http.port"] == "default" && result_.sources["http.listen"] == "default")
      set_text(*find_option("http.port"), *port, variable_source("PORT"));
    // Only the Task Executor writes the scheme of this variable so.
    if (auto url = environment.find("DATABASE_URL");
        url != environment.end() && url->second.compare(0, 19, "postgresql+asyncpg:") == 0)
      result_.warnings.push_back(
        {{}, 0, 0, "environment DATABASE_URL: is ignored: tasks are stored only in node.data-dir"});
    // Other parts and other programs have variables of this prefix, too: only likely mistakes are worth a word.
    for (auto& [variable, text] : environment)
      if (variable.compare(0, variable_prefix.size(), variable_prefix) == 0 && known.count(variable) == 0)
        warn_of_variable(variable, {known.begin(), known.end()});
  }

  void warn_of_variable(const std::string& variable, const std::vector<std::string>& known) {
    auto rest = variable.substr(variable_prefix.size());
    std::vector<std::string> endings;
    for (auto& name : known)
      if (name.compare(0, variable_prefix.size(), variable_prefix) == 0)
        endings.push_back(name.substr(variable_prefix.size()));
    if (auto nearest = nearest_name(rest, endings))
      result_.warnings.push_back({{},
                                  0,
                                  0,
                                  "environment " + variable + ": is not an option and has no effect; did you mean " +
                                    std::string{variable_prefix} + *nearest + "?"});
  }

  void read_command_line(const std::map<std::string, std::string>& command_line) {
    for (auto& [name, text] : command_line) {
      if (name == env_file_flag)
        continue;
      if (name == "http" || name == "caf" || name == "edge")
        set_address(name, text);
      else if (auto* known = find_option(name); known != nullptr && known->rules.secret)
        result_.problems.push_back({{},
                                    0,
                                    0,
                                    "command line " + flag_name(*known) + ": `" + name +
                                      "` is a secret, and all local users can read command lines: pass a file with " +
                                      flag_name(*known) + "-file, or set " + environment_name(*known)});
      else if (known != nullptr)
        set_text(*known, text, "command line " + flag_name(*known));
      else
        result_.problems.push_back({{}, 0, 0, "command line: `" + name + "` is not an option"});
    }
  }

  /// ADDRESS:PORT, [ADDRESS]:PORT or ADDRESS.
  void set_address(const std::string& section, const std::string& text) {
    auto source = "command line --" + section;
    auto close = text.find(']');
    bool bracketed = !text.empty() && text.front() == '[' && close != std::string::npos;
    auto colon = text.find(':', bracketed ? close : 0);
    if (!bracketed && std::count(text.begin(), text.end(), ':') > 1)
      colon = std::string::npos; // an IPv6 address without a port
    auto address = bracketed ? text.substr(1, close - 1) : text.substr(0, colon);
    if (address.empty() || (colon != std::string::npos && colon + 1 == text.size())) {
      result_.problems.push_back({{}, 0, 0, source + ": must be ADDRESS:PORT or [ADDRESS]:PORT, not \"" + text + "\""});
      return;
    }
    set_text(*find_option(section + ".address"), address, source);
    if (colon != std::string::npos)
      set_text(*find_option(section + ".port"), text.substr(colon + 1), source);
  }

  // -- all together -----------------------------------------------------------------------------------------------

  void find_data(const std::map<std::string, std::string>& environment) {
    auto found = find_default_directory(environment);
    if (found.earlier)
      result_.warnings.push_back(
        {{},
         0,
         0,
         "`node.data-dir` is " + found.path +
           ", which an earlier version created. Pass it with --data-dir to use it from other directories"});
    result_.values.node.data_dir = std::move(found.path);
  }

  void check() {
    auto& http = result_.values.http;
    http.address = resolved_address(http.address);
    if (auto all = http_addresses(result_.values); !all.empty())
      std::tie(http.address, http.port) = all.front(); // for whatever looks at one address only
    result_.values.caf.address = resolved_address(result_.values.caf.address);
    result_.values.edge.address = resolved_address(result_.values.edge.address);
    for (auto& finding : check_settings(result_.values)) {
      if (refused_.count(finding.name) != 0)
        continue;
      auto& target = finding.fatal ? result_.problems : result_.warnings;
      target.push_back(located(finding));
      result_.useless += finding.useless ? 1 : 0;
    }
  }

  /// At the value that the finding is about; at its command when that has no such option.
  config_problem located(const check_finding& finding) const {
    auto name = finding.name;
    auto position = positions_.find(name);
    if (position == positions_.end())
      position = positions_.find(name.substr(0, name.rfind('.')));
    auto message = "`" + name + "` " + finding.message;
    if (position != positions_.end())
      return {position->second.file, position->second.at.line, position->second.at.column, message};
    auto source = result_.sources.find(name);
    if (source == result_.sources.end() || source->second == "default")
      return {{}, 0, 0, message};
    return {{}, 0, 0, source->second + ": " + message};
  }

  load_result result_;
  std::string file_; ///< that is being read
  bool in_config_dir_ = false;
  bool is_service_ = false; ///< the environment and the command line are those of a unit, which few users read
  std::map<std::string, file_position> positions_; ///< of values that came from a file
  std::map<std::string, file_position> seen_;      ///< of names
  std::set<std::string> refused_;
  std::map<std::string, std::string> env_file_lines_; ///< variable -> `file:line`
};

} // namespace

std::string config_problem::to_string() const {
  if (file.empty())
    return message;
  auto place = line == 0 ? file : file + ":" + std::to_string(line) + ":" + std::to_string(column);
  return place + ": " + message;
}

load_result load_settings(const std::string& file, const std::map<std::string, std::string>& environment,
                          const std::map<std::string, std::string>& command_line) {
  return loader{}.run(file, environment, command_line);
}

std::map<std::string, std::string> process_environment() {
  std::map<std::string, std::string> result;
  for (auto entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    std::string_view text{*entry};
    auto equals = text.find('=');
    if (equals != std::string_view::npos)
      result.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return result;
}

} // namespace overwatch
