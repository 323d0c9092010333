#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "messages/flow_control.hpp"
#include "runtime/cli/client/body_flags.hpp"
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

exit_code list_limits(const command_context& context, const boost::json::object& filter) {
  const auto path = "/limits?" + query_text(filter);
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
  auto* list = group->add_subcommand("list", "List the limits that have tasks or were changed, in name order");
  body_flags filter{list, context};
  filter.text("--prefix", "prefix", "Filter by the start of the name, such as rate:");
  filter.text("--after", "after", "Continue after this name, the last of the previous page", "NAME");
  filter.count("--limit", "limit", "Maximum number of limits", limits_request{}.limit, max_listed_limits);
  list->footer("Example:\n  overwatch limits list --prefix concurrency:tenant");
  runs(list, context, [=, &context] { return list_limits(context, filter.read()); });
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

  // Without a flag, the command sends `usual`.
  auto add = [&](const std::string& name, const char* meaning, const char* example, const boost::json::object& usual) {
    auto* command = group->add_subcommand(name, meaning);
    const auto limit = required_argument(command, "NAME", "concurrency:KEY, exclusive:NAME or rate:KEY");
    command->footer("Example:\n  overwatch limits " + name + ' ' + example);
    const body_flags flags{command, context};
    runs(command, context, [=, &context] {
      const auto change = flags.read();
      return change_limit(context, *limit, change.empty() ? usual : change);
    });
    return flags;
  };
  auto set = add("set", "Override the limit that the tasks of a key state", "rate:mail 100 --per 1m", {});
  set.number<uint32_t>("N", "limit", "Running tasks, or starts per period")
    ->required()
    ->check(CLI::Range(1U, std::numeric_limits<uint32_t>::max()).description(""));
  set.duration("--per", "per", "Period of a rate");
  add("pause", "Start no task of a key; running attempts finish", "rate:mail --for 10m", {{"paused", true}})
    .duration("--for", "hold", "Resume automatically after this time");
  add("resume", "End a pause or a hold", "rate:mail", {{"paused", false}});
  add("reset", "Remove the override, pause and hold of a key", "rate:mail", {});
}

} // namespace overwatch::cli
