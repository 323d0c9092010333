#include "runtime/importers/crontab/crontab_names.hpp"

#include "config/settings/document.hpp"
#include "config/text/text_file.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

#include <filesystem>
#include <utility>
#include <vector>

namespace overwatch::cli {

namespace {

constexpr size_t max_schedules_file_bytes = size_t{16} * 1024 * 1024;

const std::vector<config_entry>& config_entries_of(const config_value& x) {
  static const std::vector<config_entry> none;
  const auto* map = std::get_if<config_value::map>(&x.data);
  return map == nullptr ? none : map->entries;
}

// Empty if it has none, as a receiver does.
std::string last_configured_argument(const config_value& command) {
  for (const auto& option : config_entries_of(command))
    if (const auto* list = std::get_if<config_value::list>(&option.value.data);
        option.key == "argv" && list != nullptr && !list->items.empty())
      if (const auto* text = std::get_if<std::string>(&list->items.back().data))
        return *text;
  return {};
}

// The commands and receivers of a configuration file, each with its last argument.
std::vector<std::pair<std::string, std::string>> names_in_config(const std::filesystem::path& path) {
  std::vector<std::pair<std::string, std::string>> result;
  const auto document = parse_document(read_text_file(path.string(), config_limits::file_bytes).text);
  for (const auto& section : document.sections.entries)
    if (section.key == "commands" || section.key == "receivers")
      for (const auto& entry : config_entries_of(section.value))
        result.emplace_back(entry.key, last_configured_argument(entry.value));
  return result;
}

std::set<std::string> schedules_in_file(const std::filesystem::path& path) {
  std::set<std::string> result;
  if (const auto content = parse_json(read_text_file(path.string(), max_schedules_file_bytes).text))
    for (const auto& schedule : list_of(*content, "schedules"))
      result.insert(text_of(schedule, "name"));
  return result;
}

// Other nodes of a cluster may have crontabs of the same name.
bool is_imported_schedule(const boost::json::value& schedule, const std::string& crontab, const std::string& node) {
  const auto description = text_of(schedule, "description");
  const auto ending = " of the crontab " + crontab;
  const auto* task = find_field(schedule, "task");
  const auto* placement = task == nullptr ? nullptr : find_field(*task, "placement");
  return description.size() > ending.size() && description.substr(description.size() - ending.size()) == ending &&
         (placement == nullptr || text_of(*placement, "node") == node);
}

void add_running_schedules(const command_context& context, const crontab_node& node, const std::string& crontab,
                           existing_names& names) {
  boost::json::value content;
  try {
    content = content_of(context.client().request("GET", "/schedules"));
  } catch (const command_failure& failure) {
    if (failure.code != exit_code::unreachable)
      throw;
    return;
  }
  const auto in_file = std::exchange(names.own_schedules, {});
  for (const auto& schedule : list_of(content, "schedules")) {
    auto name = text_of(schedule, "name");
    const bool is_own = in_file.contains(name) || is_imported_schedule(schedule, crontab, node.cluster_name);
    (is_own ? names.own_schedules : names.taken).insert(std::move(name));
  }
}

} // namespace

existing_names find_existing_names(const command_context& context, const crontab_options& options,
                                   const crontab_node& node, const std::string& name) {
  existing_names result;
  const std::filesystem::path directory{node.config_dir};
  const auto own_config = directory / (name + ".conf");
  const auto own_schedules = directory / (name + ".json");
  // A node does not report the path of its main file, which is usually next to conf.d.
  const auto main_file = options.config_file.empty() ? directory.parent_path() / "overwatch.conf"
                                                     : std::filesystem::path{options.config_file};
  for (const auto& entry : names_in_config(main_file))
    result.taken.insert(entry.first);
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator{directory, ignored}) {
    const auto& path = file.path();
    if (path.extension() == ".json" && path != own_schedules)
      result.taken.merge(schedules_in_file(path));
    if (path.extension() == ".conf" && path != own_config)
      for (const auto& entry : names_in_config(path))
        result.taken.insert(entry.first);
  }
  for (const auto& [earlier_name, command] : names_in_config(own_config))
    result.earlier.emplace(command, earlier_name);
  result.own_schedules = schedules_in_file(own_schedules);
  if (node.is_running && options.config_file.empty())
    add_running_schedules(context, node, name, result);
  for (const auto& taken : result.taken) // an earlier release gave one name to two crontabs
    result.own_schedules.erase(taken);
  return result;
}

} // namespace overwatch::cli
