#include "runtime/cli/commands/kuma/kuma_command.hpp"

#include "runtime/cli/commands/kuma/kuma_import.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

exit_code import_kuma(const command_context& context, const std::string& path) {
  const auto database = read_kuma_database(path);
  const auto result = convert_kuma_database(database);
  boost::json::object document;
  document["monitors"] = result.monitors;
  if (!result.receivers.empty())
    document["receivers"] = result.receivers;
  context.print_raw(pretty(document));
  auto& report = context.console.err;
  for (const auto& x : result.changes)
    report << "changed: " << printable(x.subject) << ": " << printable(x.message) << '\n';
  for (const auto& x : result.omissions)
    report << "not imported: " << printable(x.subject) << ": " << printable(x.message) << '\n';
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
