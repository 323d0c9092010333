#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "messages/flow_control.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <limits>
#include <memory>
#include <ostream>

/// `overwatch limits ...`
namespace overwatch::cli {

namespace {

struct limit_list_options {
  std::string prefix, after;
  uint32_t limit = 100;
};

struct limit_change_options {
  std::string name, duration;
  uint32_t limit = 0;
};

std::string limit_number(const boost::json::value& x) {
  const auto per = number_of(x, "per");
  return text_of(x, "limit") + (per ? " in " + format_duration(*per) : "");
}

std::string limit_amount(const boost::json::value& x) {
  if (is_true(x, "overridden"))
    return limit_number(x) + " (override)";
  const auto& stated = list_of(x, "stated");
  if (stated.size() < 2)
    return limit_number(x);
  std::string text;
  for (const auto& one : stated)
    text +=
      (text.empty() ? "" : ", ") + limit_number(one) + " (" + format_count(count_of(one, "waiting")) + " waiting)";
  return text;
}

std::string limit_state(const boost::json::value& x) {
  if (is_true(x, "paused"))
    return "paused";
  const auto until = text_of(x, "held_until");
  return until.empty() ? "" : "held until " + short_time(until);
}

void print_limits(const command_context& context, const boost::json::array& limits) {
  table result{
    {{"NAME"}, {"LIMIT", false, true}, {"WAITING", true, true}, {"RUNNING", true, true}, {"STATE", false, true}}};
  for (const auto& x : limits)
    result.add({text_of(x, "name"),
                limit_amount(x),
                format_count(count_of(x, "waiting")),
                format_count(count_of(x, "running")),
                {limit_state(x), colour::yellow}});
  if (result.empty())
    context.console.out << "no limits are in use\n";
  else
    result.print(context.console);
}

exit_code list_limits(const command_context& context, const limit_list_options& options) {
  auto path = "/limits?limit=" + std::to_string(options.limit);
  if (!options.prefix.empty())
    path += "&prefix=" + percent_encode(options.prefix);
  if (!options.after.empty())
    path += "&after=" + percent_encode(options.after);
  return answer(context, context.client().request("GET", path), [&](const boost::json::value& page) {
    print_limits(context, list_of(page, "limits"));
    if (const auto next = text_of(page, "next"); !next.empty())
      context.console.err << "more: --after " << printable(next) << '\n';
  });
}

// An empty change resets the limit.
exit_code change_limit(const command_context& context, const std::string& name, const boost::json::object& change) {
  const auto path = "/limits/" + percent_encode(name);
  const auto client = context.client();
  const auto reply = change.empty() ? client.request("DELETE", path) : client.request("PATCH", path, json_of(change));
  return answer(context, reply, [&](const boost::json::value& limit) {
    boost::json::array one;
    one.push_back(limit);
    print_limits(context, one);
  });
}

exit_code print_paused_tenants(const command_context& context) {
  return answer(context, context.client().request("GET", "/paused-tenants"), [&](const boost::json::value& content) {
    table result{{{"FAIRNESS KEY"}, {"PAUSED SINCE"}}};
    for (const auto& x : list_of(content, "tenants"))
      result.add({text_of(x, "fairness_key"), short_time(text_of(x, "since"))});
    if (result.empty())
      context.console.out << "no tenant is paused\n";
    else
      result.print(context.console);
  });
}

void add_limit_list_command(CLI::App* group, command_context& context) {
  auto options = std::make_shared<limit_list_options>();
  auto* list = group->add_subcommand("list", "List the limits that have tasks or were changed, in name order");
  list->add_option("--prefix", options->prefix, "Filter by the start of the name, such as rate:");
  list->add_option("--after", options->after, "Continue after this name, the last of the previous page")
    ->type_name("NAME");
  list->add_option("--limit", options->limit, "Maximum number of limits")
    ->check(CLI::Range(1U, max_listed_limits))
    ->capture_default_str();
  list->footer("Example:\n  overwatch limits list --prefix concurrency:tenant");
  runs(list, context, [&context, options] { return list_limits(context, *options); });
}

} // namespace

void add_limit_commands(CLI::App& app, command_context& context) {
  auto* group = add_group(app, context, "limits", "Manage concurrency and rate limits (default: list)",
                          [&context] { return list_limits(context, {}); });
  group->footer("A change also applies to the tasks that already wait, and persists across restarts.\n"
                "Examples:\n"
                "  overwatch limits set rate:mail 100 --per 1m\n"
                "  overwatch limits pause concurrency:tenant-7");
  add_limit_list_command(group, context);
  auto* tenants = group->add_subcommand("tenants", "List the tenants that `overwatch pause --fairness-key` has paused");
  tenants->footer("Example:\n  overwatch limits tenants");
  runs(tenants, context, [&context] { return print_paused_tenants(context); });

  auto options = std::make_shared<limit_change_options>();
  auto add = [&](const std::string& name, const char* description, const std::string& example) {
    auto* command = group->add_subcommand(name, description);
    command->add_option("NAME", options->name, "concurrency:KEY, exclusive:NAME or rate:KEY")->required();
    command->footer("Example:\n  overwatch limits " + name + ' ' + example);
    return command;
  };

  auto* set = add("set", "Override the limit that the tasks of a key state", "rate:mail 100 --per 1m");
  set->add_option("N", options->limit, "Running tasks, or starts per period")
    ->required()
    ->check(CLI::Range(1U, std::numeric_limits<uint32_t>::max()).description(""));
  set->add_option("--per", options->duration, "Period of a rate")->type_name("DURATION");
  runs(set, context, [&context, options] {
    boost::json::object change{{"limit", options->limit}};
    if (!options->duration.empty())
      change["per"] = seconds_of(options->duration, "--per");
    return change_limit(context, options->name, change);
  });

  auto* pause = add("pause", "Start no task of a key; running attempts finish", "rate:mail --for 10m");
  pause->add_option("--for", options->duration, "Resume automatically after this time")->type_name("DURATION");
  runs(pause, context, [&context, options] {
    boost::json::object change;
    if (options->duration.empty())
      change["paused"] = true;
    else
      change["hold"] = seconds_of(options->duration, "--for");
    return change_limit(context, options->name, change);
  });

  runs(add("resume", "End a pause or a hold", "rate:mail"), context, [&context, options] {
    return change_limit(context, options->name, {{"paused", false}});
  });
  runs(add("reset", "Remove the override, pause and hold of a key", "rate:mail"), context,
       [&context, options] { return change_limit(context, options->name, {}); });
}

} // namespace overwatch::cli
