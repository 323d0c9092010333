#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <format>
#include <memory>
#include <ostream>

/// `overwatch workers ...`
namespace overwatch::cli {

namespace {

struct version_list_options {
  std::string version;
  bool all = false;
  bool waits = false;
};

table::cell state_of_worker(const boost::json::value& worker) {
  const auto busy = is_true(worker, "busy");
  std::string text = busy ? "busy" : "idle";
  if (is_true(worker, "drained") || is_true(worker, "retired"))
    return {text + (is_true(worker, "drained") ? ", drained" : ", retired"), colour::yellow};
  if (is_true(worker, "probation"))
    return {text + ", on probation", colour::red};
  return {text, busy ? colour::cyan : colour::plain};
}

exit_code show_workers(const command_context& context) {
  return answer(context, context.client().request("GET", "/workers"), [&](const boost::json::value& content) {
    const auto& workers = list_of(content, "workers");
    if (workers.empty()) {
      context.console.out << "no workers\n";
      return;
    }
    table result{{{"WORKER"},
                  {"STATE", false, true},
                  {"TASK", false, true},
                  {"TYPE", false, false, 3},
                  {"HOST", false, false, 4},
                  {"VERSION"},
                  {"FOR", true, true},
                  {"COMPLETED", true, true, 1},
                  {"FAILED", true, true, 2}}};
    const auto tasks = shown_ids(context.console, texts_of(workers, "task"));
    for (size_t i = 0; i < workers.size(); ++i) {
      const auto& worker = workers[i];
      const auto since = parse_api_time(text_of(worker, "since"));
      result.add({text_of(worker, find_field(worker, "name") != nullptr ? "name" : "id"), state_of_worker(worker),
                  tasks[i], text_of(worker, "task_type"), text_of(worker, "host"), text_of(worker, "version"),
                  since ? format_duration(std::chrono::duration<double>(now() - *since).count()) : "",
                  text_of(worker, "completed"), text_of(worker, "failed")});
    }
    result.print(context.console);
  });
}

// -- versions ------------------------------------------------------------------

bool has_work_left(const boost::json::value& version) {
  return count_of(version, "running") + count_of(version, "pinned") > 0;
}

// Those for which its workers still take new tasks.
std::string active_types_of(const boost::json::value& version) {
  std::string list;
  for (const auto& type : list_of(version, "task_types"))
    if (!std::ranges::contains(list_of(version, "retired_types"), type))
      list += (list.empty() ? "" : ", ") + text_of(type);
  return list;
}

table::cell state_of_version(const boost::json::value& version) {
  if (list_of(version, "retired_types").empty())
    return count_of(version, "workers") > 0 ? table::cell{"active"} : table::cell{"no worker", colour::red};
  const auto active = active_types_of(version);
  return {active.empty() ? "retired" : "retired except for " + active, colour::yellow};
}

// A mistyped version has no work, so a script must not take it for one that has finished.
boost::json::value find_version(const boost::json::value& content, const std::string& name) {
  for (const auto& version : list_of(content, "versions"))
    if (text_of(version, "version") == name)
      return version;
  throw command_failure{exit_code::failed, "version " + printable(name) +
                                             " has no worker and no task, and is not retired; `overwatch workers "
                                             "versions` lists the versions"};
}

void print_versions(const console& console, const boost::json::array& versions) {
  table result{{{"VERSION"}, {"WORKERS", true, true}, {"RUNNING", true, true}, {"PINNED", true, true}, {"STATE"}}};
  for (const auto& version : versions)
    result.add({text_of(version, "version"), format_count(count_of(version, "workers")),
                format_count(count_of(version, "running")), format_count(count_of(version, "pinned")),
                state_of_version(version)});
  if (result.empty())
    console.out << "no worker has a version; set OVERWATCH_WORKER_VERSION\n";
  else
    result.print(console);
}

// The wait may take days, so it outlasts elections and restarts of the node.
void wait_for_version(const command_context& context, const std::string& name, boost::json::value& version) {
  constexpr std::chrono::milliseconds poll_interval{500};
  const interrupt stop;
  for (std::string shown; has_work_left(version);) {
    if (stop.wait_for(poll_interval))
      throw command_failure{exit_code::failed, "interrupted: version " + printable(name) + " still has work"};
    auto status = std::format("{} running, {} pinned", count_of(version, "running"), count_of(version, "pinned"));
    try {
      const auto content = content_of(context.client().request("GET", "/worker-versions"));
      const auto& all = list_of(content, "versions");
      const auto own = std::ranges::find(all, name, [](const auto& x) { return text_of(x, "version"); });
      version = own != all.end() ? *own : boost::json::value{{"version", name}};
    } catch (const command_failure& failure) {
      status = failure.what();
    }
    if (std::exchange(shown, status) != status)
      context.console.err << "waiting for version " << printable(name) << ": " << status << '\n';
  }
  if (const auto active = active_types_of(version); !active.empty())
    context.console.err << "warning: version " << printable(name) << " still takes new tasks of " << printable(active)
                        << '\n';
}

exit_code show_version(const command_context& context, const version_list_options& options) {
  auto version = find_version(content_of(context.client().request("GET", "/worker-versions")), options.version);
  if (options.waits)
    wait_for_version(context, options.version, version);
  if (context.options.json)
    context.print_raw(json_of(version));
  else
    print_versions(context.console, boost::json::array(1, version));
  return exit_code::good;
}

exit_code show_versions(const command_context& context, bool all) {
  return answer(context, context.client().request("GET", "/worker-versions"), [&](const boost::json::value& content) {
    boost::json::array shown;
    for (const auto& version : list_of(content, "versions"))
      if (all || has_work_left(version) || count_of(version, "workers") > 0)
        shown.push_back(version);
    print_versions(context.console, shown);
    if (const auto drained = joined_field(content, "drained_workers"); !drained.empty())
      context.console.out << "drained workers: " << printable(drained) << '\n';
  });
}

rest_reply change_version(const command_context& context, const std::string& version, const char* action) {
  return context.client().request("POST", "/worker-versions/" + percent_encode(version) + '/' + action, "{}");
}

exit_code retire_worker_version(const command_context& context, const std::string& version) {
  const auto reply = change_version(context, version, "retire");
  const auto retired = joined_field(content_of(reply), "retired_types");
  answer(context, reply, [&](const boost::json::value& content) {
    if (!retired.empty())
      context.console.out << printable(version) << " is retired for " << printable(retired) << '\n';
    if (const auto kept = joined_field(content, "kept_types"); !kept.empty())
      context.console.out << printable(version) << " is not retired for " << printable(kept)
                          << ", which no other version serves in all of its subsystems\n";
  });
  return retired.empty() ? exit_code::failed : exit_code::good;
}

exit_code restore_worker_version(const command_context& context, const std::string& version) {
  return answer(context, change_version(context, version, "restore"),
                [&](const boost::json::value&) { context.console.out << printable(version) << " takes new tasks\n"; });
}

// -- drains --------------------------------------------------------------------

template <bool Drained>
exit_code switch_named_worker(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("POST", Drained ? "/workers/drain" : "/workers/resume",
                                              json_of(boost::json::object{{"name", name}}));
  return answer(context, reply, [&](const boost::json::value& content) {
    context.console.out << printable(name) << (Drained ? " is drained" : " takes tasks") << " ("
                        << count_of(content, "workers") << " attached)\n";
  });
}

void add_version_list_command(CLI::App* group, command_context& context) {
  auto options = std::make_shared<version_list_options>();
  auto* command = group->add_subcommand("versions", "List each version's workers, running attempts and pinned tasks");
  auto* version = command->add_option("VERSION", options->version, "Show only this version");
  command->add_flag("--all", options->all, "Include retired versions that have neither workers nor tasks");
  command->add_flag("--wait", options->waits, "Wait until the version has no running attempt and no pinned task")
    ->needs(version);
  command->footer("Example:\n  overwatch workers versions v1 --wait");
  runs(command, context, [&context, options, version] {
    return version->count() > 0 ? show_version(context, *options) : show_versions(context, options->all);
  });
}

} // namespace

void add_worker_commands(CLI::App& app, command_context& context) {
  auto* group = add_group(app, context, "workers", "Manage workers and their versions (default: list)",
                          [&context] { return show_workers(context); });
  group->footer("Example:\n  overwatch workers");
  add_version_list_command(group, context);
  const named_commands versions{group, context, "Version", "v1"};
  versions.add("retire", "Give a version only the tasks that are pinned to it", retire_worker_version);
  versions.add("restore", "Give a retired version new tasks again", restore_worker_version);
  const named_commands names{group, context, "Worker name", "web-3-4711"};
  names.add("drain", "Give the workers with a name no new attempts", switch_named_worker<true>);
  names.add("resume", "End the drain of a worker", switch_named_worker<false>);
}

} // namespace overwatch::cli
