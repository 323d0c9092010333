#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/path_text.hpp"
#include "runtime/cli/views/backup_view.hpp"
#include "runtime/cli/commands/builtin/machine_task.hpp"
#include "runtime/cli/client/body_flags.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <memory>
#include <ostream>

/// `overwatch backup ...`: each command is a task of type `data_backup` that is followed to its end.
namespace overwatch::cli {

namespace {

namespace json = boost::json;

std::string pattern_text(const std::string& pattern, const char* /*flag*/) { return path_to_text(pattern); }

exit_code run_backup(const command_context& context, const std::string& action, const json::object& payload,
                     task_run run = {}) {
  run.name = "Backup: " + action;
  run.task_type = "data_backup";
  run.payload["action"] = action;
  run.payload.insert(payload.begin(), payload.end());
  run.quiet = action == "list";
  run.print_result = [&](const json::value& result) { return print_backup(context.console, result); };
  return run_machine_task(context, std::move(run));
}

struct backup_group {
  CLI::App* group;
  command_context& context;

  body_flags add(const std::string& action, const char* meaning) const {
    auto* command = group->add_subcommand(action, meaning);
    body_flags payload{command, context};
    payload.value("--destination", "destination", "Backup repository [backup.destination of the node]", "DIR",
                  absolute_path_text);
    payload.value("--key-file", "key_file", "Key file of an encrypted repository [backup.key-file of the node]", "FILE",
                  absolute_path_text);
    payload.sets("--node", "source", "Use the node's store instead of files; its backups need a separate directory",
                 "node");
    if (action != "list" && action != "restore")
      payload.list("--accept-unmounted", "accept_unmounted",
                   "Accept that this mount point of earlier backups is no longer mounted", "DIR", absolute_path_text);
    auto run = std::make_shared<task_run>();
    add_on_option(command, run->node);
    command->add_flag("--detach", run->detach, "Return as soon as the task is submitted");
    runs(command, context, [=, &context = context] { return run_backup(context, action, payload.read(), *run); });
    return payload;
  }
};

void add_keep_options(body_flags& payload) {
  constexpr uint32_t most_kept = 100'000; // the node's own limit
  const auto add = [&](const char* flag, const char* field, const char* meaning) {
    payload.number<uint32_t>(flag, field, meaning)->type_name("N")->check(CLI::Range(0U, most_kept).description(""));
  };
  add("--keep-last", "keep.last", "Keep this many of the newest backups");
  add("--keep-daily", "keep.daily", "Also keep the newest backup of each of this many days");
  add("--keep-weekly", "keep.weekly", "Also keep the newest backup of each of this many weeks");
  add("--keep-monthly", "keep.monthly", "Also keep the newest backup of each of this many months");
}

void add_create(const backup_group& to) {
  auto payload = to.add("create", "Create an incremental backup");
  payload.list("--source", "sources", "Directory, file or glob to back up [backup.sources of the node]", "PATH",
               absolute_path_text);
  payload.list("--exclude", "exclude", R"(Exclude a name ("*.o", "cache/") or a full path)", "PATTERN", pattern_text);
  payload.list("--postgresql", "postgresql", "Also dump this PostgreSQL database", "DATABASE", pattern_text);
  payload.number<uint32_t>("--level", "level", "zstd compression level")->check(CLI::Range(1, 19));
  payload.sets("--one-file-system", "one_file_system", "Do not cross file system boundaries");
  payload.sets("--no-sqlite", "sqlite", "Copy SQLite databases as plain files", false);
  payload.sets("--no-space-check", "check_space", "Start even if the destination may run out of space", false);
  add_keep_options(payload);
  payload.command()->footer(
    "Examples:\n"
    "  overwatch backup create --source /etc --source '/srv/*/data' --destination /mnt/backup \\\n"
    "    --keep-daily 7 --keep-weekly 4\n"
    "  overwatch backup create            # use the node's configuration");
}

void add_list_command(const backup_group& to) {
  auto payload = to.add("list", "List backups, or the files in one backup");
  payload.text("BACKUP", "backup", "Backup id, or latest, whose files to list");
  payload.list("--path", "paths", "Filter by path or pattern", "PATTERN", pattern_text);
  payload.number<uint32_t>("--limit", "limit", "Maximum number of lines")->check(CLI::Range(1, 1000));
  payload.command()->footer("Examples:\n  overwatch backup list --destination /mnt/backup\n"
                            "  overwatch backup list latest --path /etc/ssh");
}

void add_verify(const backup_group& to) {
  auto payload = to.add("verify", "Read and verify the whole repository; exit code 1 if it is damaged");
  payload.sets("--mend", "mend", "Salvage the intact chunks of damaged packs; the next backup fills the gaps");
  payload.command()->footer("Example:\n  overwatch backup verify --destination /mnt/backup");
}

void add_restore(const backup_group& to) {
  auto payload = to.add("restore", "Restore all or part of a backup");
  payload.text("BACKUP", "backup", "Backup id [this host's newest whose sources hold the paths]");
  payload
    .value("--target", "target", "Target directory: /etc/hosts is restored to TARGET/etc/hosts", "DIR",
           absolute_path_text)
    ->required();
  payload.list("--path", "paths", "Restore only this original path or pattern, recursively", "PATH", pattern_text);
  payload.sets("--overwrite", "overwrite", "Replace existing files instead of keeping them");
  payload.sets("--dry-run", "dry_run", "Only report what would be created, replaced and removed");
  payload.command()->footer("Examples:\n"
                            "  overwatch backup restore --target /tmp/restored --path /etc/ssh\n"
                            "  overwatch backup restore 20261122T093015.250Z-1f3a --target / --overwrite --dry-run");
}

void add_prune(const backup_group& to) {
  auto payload = to.add("prune", "Remove backups by retention rules, and delete unreferenced data");
  add_keep_options(payload);
  payload.list("--remove", "remove", "Remove this backup regardless of the retention rules", "BACKUP", pattern_text);
  payload.sets("--dry-run", "dry_run", "Only report what would be removed");
  payload.command()->footer(
    "Retention rules apply separately to each job that `list` shows. Without a rule, all backups are kept.\n"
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
