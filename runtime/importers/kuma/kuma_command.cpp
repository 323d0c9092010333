#include "runtime/importers/kuma/kuma_command.hpp"

#include "runtime/importers/kuma/kuma_import.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

// One line for each message, with all entries that it is about.
void print_kuma_remarks(std::ostream& out, const char* heading, const std::vector<kuma_remark>& remarks) {
  std::map<std::string, std::string> subjects; // by message
  for (const auto& x : remarks) {
    auto& all = subjects[x.message];
    all.append(all.empty() ? "" : ", ").append(x.subject);
  }
  for (const auto& x : remarks)
    if (const auto line = subjects.extract(x.message))
      out << heading << ": " << printable(line.mapped()) << ": " << printable(x.message) << '\n';
}

exit_code import_kuma(const command_context& context, const std::string& path) {
  const auto database = read_kuma_database(path);
  const auto result = convert_kuma_database(database);
  boost::json::object document;
  document["monitors"] = result.monitors;
  if (!result.receivers.empty())
    document["receivers"] = result.receivers;
  context.print_raw(pretty(document));
  auto& report = context.console.err;
  print_kuma_remarks(report, "changed", result.changes);
  print_kuma_remarks(report, "not imported", result.omissions);
  const auto selects_by_tag = [](const boost::json::value& x) { return x.at("options").as_object().contains("tags"); };
  if (!result.receivers.empty() && std::ranges::all_of(result.receivers, selects_by_tag))
    report << "note: every receiver selects by a tag, so the built-in monitors and new ones notify nobody until they "
              "have one; `overwatch status` lists them\n";
  if (database.may_lack_wal)
    report
      << "note: there is no " << printable(path)
      << "-wal. If you copied the database while Kuma was running, its latest changes are in that file: copy it too\n";
  report << "monitors: " << result.monitors.size() << ", receivers: " << result.receivers.size()
         << ", not imported: " << result.omissions.size()
         << ". The output contains secrets. Review it, then run `overwatch apply FILE`.\n";
  return result.omissions.empty() ? exit_code::good : exit_code::failed;
}

} // namespace

void add_monitor_import(CLI::App& monitors, command_context& context) {
  auto path = std::make_shared<std::string>();
  auto* command = monitors.add_subcommand("import", "Convert an Uptime Kuma database to definitions for `apply`");
  command->add_option("FILE", *path, "kuma.db of Uptime Kuma 1.23 or 2")->required();
  command->footer("Needs no node. Lists every difference on standard error, and exits 1 if something was left out.\n"
                  "Examples:\n"
                  "  overwatch monitors import /opt/uptime-kuma/data/kuma.db > kuma.json\n"
                  "  overwatch apply kuma.json --dry-run");
  runs(command, context, [&context, path] { return import_kuma(context, *path); });
}

} // namespace overwatch::cli
