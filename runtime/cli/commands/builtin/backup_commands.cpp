#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/path_text.hpp"
#include "runtime/cli/views/backup_view.hpp"
#include "runtime/cli/commands/builtin/machine_task.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <filesystem>
#include <memory>
#include <ostream>

/// `overwatch backup ...`: each command is a task of type `data_backup` that is followed to its end.
namespace overwatch::cli {

namespace {

namespace json = boost::json;

struct backup_options {
  std::string destination, key_file, backup, target, on;
  std::vector<std::string> sources, excludes, paths, remove, postgresql, unmounted;
  std::optional<uint32_t> level, keep_last, keep_daily, keep_weekly, keep_monthly, limit;
  bool one_file_system = false, no_sqlite = false, no_space_check = false;
  bool overwrite = false, dry_run = false, mend = false, detach = false;
  bool node = false;
};

/// The node works in another directory: what is relative here is made absolute. Patterns of names stay.
std::string absolute(const std::string& path) { return std::filesystem::absolute(path).lexically_normal().string(); }

json::array texts(const std::vector<std::string>& all, bool paths) {
  json::array result;
  for (const auto& x : all)
    result.emplace_back(path_to_text(paths ? absolute(x) : x));
  return result;
}

json::object keep_of(const backup_options& options) {
  json::object result;
  const auto add = [&](const char* name, const std::optional<uint32_t>& count) {
    if (count)
      result[name] = *count;
  };
  add("last", options.keep_last);
  add("daily", options.keep_daily);
  add("weekly", options.keep_weekly);
  add("monthly", options.keep_monthly);
  return result;
}

json::object payload_of(const char* action, const backup_options& options) {
  json::object result{{"action", action}};
  if (options.node)
    result["source"] = "node";
  const auto add_path = [&](const char* name, const std::string& path) {
    if (!path.empty())
      result[name] = path_to_text(absolute(path));
  };
  const auto add_list = [&](const char* name, const std::vector<std::string>& all, bool paths) {
    if (!all.empty())
      result[name] = texts(all, paths);
  };
  add_path("destination", options.destination);
  add_path("key_file", options.key_file);
  add_list("sources", options.sources, true);
  add_list("exclude", options.excludes, false);
  add_list("postgresql", options.postgresql, false);
  if (options.level)
    result["level"] = *options.level;
  if (auto keep = keep_of(options); !keep.empty())
    result["keep"] = std::move(keep);
  if (!options.backup.empty())
    result["backup"] = options.backup;
  add_path("target", options.target);
  add_list("paths", options.paths, false);
  add_list("remove", options.remove, false);
  add_list("accept_unmounted", options.unmounted, true);
  if (options.limit)
    result["limit"] = *options.limit;
  for (const auto& [name, set, value] :
       {std::tuple{"one_file_system", options.one_file_system, true}, std::tuple{"sqlite", options.no_sqlite, false},
        std::tuple{"check_space", options.no_space_check, false}, std::tuple{"overwrite", options.overwrite, true},
        std::tuple{"dry_run", options.dry_run, true}, std::tuple{"mend", options.mend, true}})
    if (set)
      result[name] = value;
  return result;
}

exit_code run_backup(const command_context& context, const char* action, const backup_options& options) {
  task_run run{"Backup: " + std::string{action}, "data_backup", payload_of(action, options), options.detach};
  run.node = options.on;
  run.quiet = std::string_view{action} == "list";
  run.print_result = [&](const json::value& result) { return print_backup(context.console, result); };
  return run_machine_task(context, std::move(run));
}

struct backup_group {
  CLI::App* group;
  command_context& context;

  CLI::App* add(const char* name, const char* meaning, const std::shared_ptr<backup_options>& options) const {
    auto* command = group->add_subcommand(name, meaning);
    command->add_option("--destination", options->destination, "Backup repository [backup.destination of the node]")
      ->type_name("DIR");
    command
      ->add_option("--key-file", options->key_file, "Key file of an encrypted repository [backup.key-file of the node]")
      ->type_name("FILE");
    command->add_flag("--node", options->node,
                      "Use the node's store instead of files; its backups need a separate directory");
    if (const std::string_view action{name}; action != "list" && action != "restore")
      add_list_option(command, "--accept-unmounted", options->unmounted,
                      "Accept that this mount point of earlier backups is no longer mounted", "DIR");
    add_on_option(command, options->on);
    command->add_flag("--detach", options->detach, "Return as soon as the task is submitted");
    runs(command, context, [&context = context, name, options] { return run_backup(context, name, *options); });
    return command;
  }
};

constexpr uint32_t most_kept = 100'000; // the node's own limit

void add_keep_options(CLI::App* command, backup_options& options) {
  const auto count = CLI::Range(0U, most_kept).description("");
  command->add_option("--keep-last", options.keep_last, "Keep this many of the newest backups")
    ->type_name("N")
    ->check(count);
  command->add_option("--keep-daily", options.keep_daily, "Also keep the newest backup of each of this many days")
    ->type_name("N")
    ->check(count);
  command->add_option("--keep-weekly", options.keep_weekly, "Also keep the newest backup of each of this many weeks")
    ->type_name("N")
    ->check(count);
  command->add_option("--keep-monthly", options.keep_monthly, "Also keep the newest backup of each of this many months")
    ->type_name("N")
    ->check(count);
}

void add_create(const backup_group& to) {
  auto options = std::make_shared<backup_options>();
  auto* command = to.add("create", "Create an incremental backup", options);
  add_list_option(command, "--source", options->sources,
                  "Directory, file or glob to back up [backup.sources of the node]", "PATH");
  add_list_option(command, "--exclude", options->excludes, "Exclude a name (\"*.o\", \"cache/\") or a full path",
                  "PATTERN");
  add_list_option(command, "--postgresql", options->postgresql, "Also dump this PostgreSQL database", "DATABASE");
  command->add_option("--level", options->level, "zstd compression level")->check(CLI::Range(1, 19));
  command->add_flag("--one-file-system", options->one_file_system, "Do not cross file system boundaries");
  command->add_flag("--no-sqlite", options->no_sqlite, "Copy SQLite databases as plain files");
  command->add_flag("--no-space-check", options->no_space_check, "Start even if the destination may run out of space");
  add_keep_options(command, *options);
  command->footer("Examples:\n"
                  "  overwatch backup create --source /etc --source '/srv/*/data' --destination /mnt/backup \\\n"
                  "    --keep-daily 7 --keep-weekly 4\n"
                  "  overwatch backup create            # use the node's configuration");
}

void add_list_command(const backup_group& to) {
  auto options = std::make_shared<backup_options>();
  auto* command = to.add("list", "List backups, or the files in one backup", options);
  command->add_option("BACKUP", options->backup, "Backup id, or latest, whose files to list");
  add_list_option(command, "--path", options->paths, "Filter by path or pattern", "PATTERN");
  command->add_option("--limit", options->limit, "Maximum number of lines")->check(CLI::Range(1, 1000));
  command->footer("Examples:\n  overwatch backup list --destination /mnt/backup\n"
                  "  overwatch backup list latest --path /etc/ssh");
}

void add_verify(const backup_group& to) {
  auto options = std::make_shared<backup_options>();
  auto* command = to.add("verify", "Read and verify the whole repository; exit code 1 if it is damaged", options);
  command->add_flag("--mend", options->mend,
                    "Salvage the intact chunks of damaged packs; the next backup fills the gaps");
  command->footer("Example:\n  overwatch backup verify --destination /mnt/backup");
}

void add_restore(const backup_group& to) {
  auto options = std::make_shared<backup_options>();
  auto* command = to.add("restore", "Restore all or part of a backup", options);
  command->add_option("BACKUP", options->backup, "Backup id [this host's newest whose sources hold the paths]");
  command->add_option("--target", options->target, "Target directory: /etc/hosts is restored to TARGET/etc/hosts")
    ->type_name("DIR")
    ->required();
  add_list_option(command, "--path", options->paths, "Restore only this original path or pattern, recursively", "PATH");
  command->add_flag("--overwrite", options->overwrite, "Replace existing files instead of keeping them");
  command->add_flag("--dry-run", options->dry_run, "Only report what would be created, replaced and removed");
  command->footer("Examples:\n"
                  "  overwatch backup restore --target /tmp/restored --path /etc/ssh\n"
                  "  overwatch backup restore 20261122T093015.250Z-1f3a --target / --overwrite --dry-run");
}

void add_prune(const backup_group& to) {
  auto options = std::make_shared<backup_options>();
  auto* command = to.add("prune", "Remove backups by retention rules, and delete unreferenced data", options);
  add_keep_options(command, *options);
  add_list_option(command, "--remove", options->remove, "Remove this backup regardless of the retention rules",
                  "BACKUP");
  command->add_flag("--dry-run", options->dry_run, "Only report what would be removed");
  command->footer(
    "Retention rules apply separately to each host and list of sources. Without a rule, all backups are kept.\n"
    "Example:\n"
    "  overwatch backup prune --keep-last 3 --keep-monthly 12 --dry-run");
}

} // namespace

void add_backup_commands(CLI::App& app, command_context& context) {
  auto* group = add_group(app, context, "backup", "Back up and restore files and databases (default: list)",
                          [&context] { return run_backup(context, "list", {}); });
  const backup_group to{group, context};
  add_create(to);
  add_list_command(to);
  add_verify(to);
  add_restore(to);
  add_prune(to);
}

} // namespace overwatch::cli
