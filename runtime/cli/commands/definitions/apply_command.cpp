#include "runtime/cli/client/command.hpp"
#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/commands/definitions/apply_plan.hpp"
#include "runtime/cli/commands/definitions/change_rounds.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <atomic>
#include <memory>
#include <ostream>
#include <ranges>

/// `overwatch apply`
namespace overwatch::cli {

namespace {

constexpr size_t max_definition_file_bytes = size_t{64} * 1024 * 1024;

struct apply_options {
  std::vector<std::string> files;
  bool dry_run = false;
  bool fails_on_change = false;
  bool prune = false;
  bool prune_last_receiver = false;
};

const char* action_of(const definition_change& x) {
  if (!x.after)
    return "delete";
  return x.before ? "update" : "create";
}

// `task.timeout` -> its value as JSON
void flatten_definition(const boost::json::object& object, const std::string& prefix,
                        std::map<std::string, std::string>& out) {
  for (const auto& member : object) {
    const auto path = prefix + std::string{member.key().data(), member.key().size()};
    if (const auto* inner = member.value().if_object(); inner != nullptr && !inner->empty())
      flatten_definition(*inner, path + '.', out);
    else
      out[path] = json_of(member.value());
  }
}

void print_definition_diff(const console& console, const definition_change& change) {
  std::map<std::string, std::string> before;
  std::map<std::string, std::string> after;
  flatten_definition(change.before.value_or(boost::json::object{}), "", before);
  flatten_definition(change.after.value_or(boost::json::object{}), "", after);
  if (const auto field = change.state_field(); !field.empty())
    after[field] = json_of(change.body.at(field));
  else if (!change.before && is_true(change.body, "create_closed"))
    after["open"] = "false";
  auto paths = before;
  paths.insert(after.begin(), after.end());
  for (const auto& [path, unused] : paths) {
    if (before[path] == after[path])
      continue;
    if (!before[path].empty())
      console.out << paint(console, colour::red, printable("  - " + path + ": " + before[path])) << '\n';
    if (!after[path].empty())
      console.out << paint(console, colour::green, printable("  + " + path + ": " + after[path])) << '\n';
  }
  if (change.before && change.sends_secret)
    console.out << "  its secrets are sent again, because the node does not reveal the stored ones\n";
}

void print_applied(const command_context& context, const apply_plan& plan, bool dry_run) {
  const auto& console = context.console;
  if (context.options.json) {
    boost::json::array changes;
    for (const auto& x : plan.changes)
      changes.push_back(boost::json::object{{"action", action_of(x)},
                                            {"section", std::string{x.section}},
                                            {"name", x.name},
                                            {"before", x.before ? boost::json::value(*x.before) : nullptr},
                                            {"after", x.after ? boost::json::value(*x.after) : nullptr}});
    context.print_raw(json_of(boost::json::object{{"dry_run", dry_run},
                                                  {"changes", std::move(changes)},
                                                  {"unchanged", plan.unchanged},
                                                  {"warnings", to_array(plan.warnings)}}));
    return;
  }
  for (const auto& x : plan.changes) {
    console.out << action_of(x) << (dry_run ? " " : "d ") << printable(definition_label(x.section, x.name)) << '\n';
    if (dry_run)
      print_definition_diff(console, x);
  }
  console.out << plan.changes.size() << (dry_run ? " to change, " : " changed, ") << plan.unchanged << " unchanged"
              << (dry_run ? " (dry run)\n" : "\n");
}

// Sends the changes of a plan, or reverts them after a failure or Ctrl-C. It has no open request between two rounds.
class change_sender {
public:
  change_sender(const concurrent_client& client, const std::vector<definition_change>& changes)
    : client_{client}, changes_{changes}, rounds_{rounds_of(changes)}, may_be_stored_(changes.size()) {}

  void run() {
    try {
      for (const auto& round : rounds_)
        for_each_concurrently(round.size(), [&](size_t i) { send(round[i]); });
    } catch (const command_failure& failure) {
      for (const auto& round : std::views::reverse(rounds_))
        for_each_concurrently(round.size(), [&](size_t i) { revert(round[i]); });
      throw command_failure{failure.code, std::string{failure.what()} + '\n' + outcome_of_reverting()};
    }
  }

private:
  void send(size_t index) {
    const auto& x = changes_[index];
    if (interrupt_.requested())
      throw command_failure{exit_code::failed, "apply was interrupted"};
    try {
      client_.request(x.after ? "PUT" : "DELETE", x.path(), x.after ? json_of(x.body) : "");
      may_be_stored_[index] = true;
    } catch (const command_failure& failure) {
      may_be_stored_[index] = failure.code != exit_code::refused;
      throw command_failure{failure.code, printable(definition_label(x.section, x.name)) + ": " + failure.what()};
    }
  }

  void revert(size_t index) {
    constexpr long not_found = 404;
    const auto& x = changes_[index];
    if (!may_be_stored_[index] || !x.can_undo || !node_responds_)
      return;
    auto earlier = x.before;
    if (x.was_open)
      (*earlier)["open"] = *x.was_open;
    try {
      const auto reply = earlier ? client_.send("PUT", x.path(), json_of(*earlier)) : client_.send("DELETE", x.path());
      if (reply.good() || (!x.before && reply.status == not_found))
        may_be_stored_[index] = false;
    } catch (const command_failure&) {
      node_responds_ = false;
    }
  }

  std::string outcome_of_reverting() const {
    std::string remaining;
    for (auto i = changes_.size(); i-- > 0;)
      if (const auto& x = changes_[i]; may_be_stored_[i])
        remaining += "\n  " + std::string{action_of(x)} + ' ' + printable(definition_label(x.section, x.name));
    return remaining.empty() ? "All earlier changes were reverted."
                             : "These changes could not be reverted; apply the file again to finish:" + remaining;
  }

  const concurrent_client& client_;
  const std::vector<definition_change>& changes_;
  std::vector<change_round> rounds_;
  std::vector<std::atomic<bool>> may_be_stored_; // of each change
  std::atomic<bool> node_responds_ = true;
  interrupt interrupt_;
};

bool removes_last_receiver(const concurrent_client& client, const apply_plan& plan) {
  auto is_removal = [](const definition_change& x) { return x.section == "receivers" && !x.after; };
  if (std::ranges::none_of(plan.changes, is_removal))
    return false;
  std::map<std::string, bool> active;
  const auto stored = content_of(client.request("GET", "/receivers"));
  for (const auto& x : list_of(stored, "receivers"))
    active[text_of(x, "name")] = !is_true(x, "paused");
  for (const auto& x : plan.changes)
    if (x.section == "receivers" && (!x.before || !x.after || !x.state_field().empty()))
      active[x.name] = x.after && !is_true(x.body, "paused");
  return std::ranges::none_of(active, [](const auto& x) { return x.second; });
}

exit_code apply_definitions(const command_context& context, const apply_options& options) {
  const auto& console = context.console;
  definition_files files;
  for (const auto& file : options.files)
    files.add(file == "-" ? "standard input" : file,
              read_text_source(file, "FILE", max_definition_file_bytes, console.in));
  const concurrent_client client{context};
  apply_plan plan;
  plan.errors = files.errors;
  if (!files.sections.empty())
    plan = plan_apply(client, files, options.prune);
  if (!options.prune_last_receiver && removes_last_receiver(client, plan))
    plan.errors.emplace_back("--prune would leave no active receiver, so nobody would be notified of alerts: keep one, "
                             "or add --prune-last-receiver");
  for (const auto& warning : plan.warnings)
    console.err << paint(console, colour::yellow, "warning") << ": " << printable(warning) << '\n';
  for (const auto& error : plan.errors)
    console.err << paint(console, colour::red, "error") << ": " << printable(error) << '\n';
  if (!plan.errors.empty())
    throw usage_failure("nothing was changed");
  if (!options.dry_run)
    change_sender{client, plan.changes}.run();
  print_applied(context, plan, options.dry_run);
  return options.fails_on_change && !plan.changes.empty() ? exit_code::failed : exit_code::good;
}

} // namespace

void add_apply_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<apply_options>();
  auto* command = app.add_subcommand("apply", "Create or update the definitions in files");
  command->add_option("FILE", options->files, "JSON as `overwatch export` prints it; -: standard input")
    ->required()
    ->type_name("FILE");
  command->add_flag("--dry-run", options->dry_run, "Validate the files and show a diff, without changing anything");
  command->add_flag("--exit-code", options->fails_on_change, "Exit with 1 if anything would change")
    ->needs("--dry-run");
  command->add_flag("--prune", options->prune, "Also delete what the files' sections do not list, except built-ins");
  command->add_flag("--prune-last-receiver", options->prune_last_receiver, "Let --prune leave no active receiver");
  command->footer("If any definition is invalid, nothing is changed and the exit code is 2.\n"
                  "Examples:\n"
                  "  overwatch apply --dry-run definitions.json\n"
                  "  overwatch apply --prune schedules.json monitors.json");
  runs(command, context, [&context, options] { return apply_definitions(context, *options); });
}

} // namespace overwatch::cli
