#include "messages/worker_identity.hpp"
#include "config/text/comma_list.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/retry_flags.hpp"
#include "runtime/cli/commands/tasks/bulk_pages.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <cmath>
#include <cstdlib>
#include <memory>
#include <ostream>

/// `overwatch failures ...`
namespace overwatch::cli {

namespace {

struct failure_list_options {
  std::vector<std::string> types;
  std::string text, since, scan_time;
  uint32_t limit = 20;
};

struct group_retry_options {
  std::string group, since, spread;
  retry_flags flags;
  bool dry_run = false;
};

std::string failures_since(const std::string& age) {
  return format_time(now() - milliseconds{std::llround(seconds_of(age, "--since") * 1000)});
}

// One character for every two hours.
std::string failure_trend(const boost::json::array& hours) {
  constexpr std::string_view levels = "_.:=#";
  std::vector<uint64_t> counts((hours.size() + 1) / 2);
  uint64_t highest = 1;
  for (size_t i = 0; i < hours.size(); ++i) {
    counts[i / 2] += std::strtoull(text_of(hours[i]).c_str(), nullptr, 10);
    highest = std::max(highest, counts[i / 2]);
  }
  std::string out;
  for (auto count : counts)
    out += levels[(count * (levels.size() - 1) + highest - 1) / highest];
  return out;
}

// The most frequent one, with its share of the listed tasks.
std::string main_worker_of(const boost::json::value& group) {
  const auto& workers = list_of(group, "workers");
  if (workers.empty())
    return {};
  const auto& x = workers.front();
  return text_of(x, "count") + '/' + std::to_string(list_of(group, "task_ids").size()) + ' ' +
         describe_worker(text_of(x, "id"));
}

void print_failure_groups(const console& console, const boost::json::value& page) {
  const auto& groups = list_of(page, "groups");
  table result{{{"GROUP", false, true},
                {"COUNT", true, true},
                {"RETRYING", true, true, 2},
                {"HELD", true, true, 2},
                {"24 HOURS", false, true, 3},
                {"FIRST SEEN", false, true, 5},
                {"LAST SEEN", false, true, 1},
                {"EXAMPLE", false, true, 4},
                {"TYPE"},
                {"WORKER", false, false, 2},
                {"ERROR"}}};
  for (const auto& group : groups) {
    const auto* example = find_field(group, "example");
    const auto pattern = text_of(group, "pattern");
    result.add({text_of(group, "id"),
                format_count(count_of(group, "count")),
                format_count(count_of(group, "retrying")),
                format_count(count_of(group, "held")),
                failure_trend(list_of(group, "trend")),
                short_time(text_of(group, "first_seen")),
                short_time(text_of(group, "last_seen")),
                example != nullptr ? text_of(*example, "id") : "",
                text_of(group, "task_type"),
                main_worker_of(group),
                {pattern.empty() ? text_of(group, "kind") : pattern, colour::red}});
  }
  const auto complete = is_true(page, "complete");
  if (!result.empty())
    result.print(console);
  else if (complete)
    console.out << "no failures\n";
  if (const auto all = count_of(page, "total_groups"); all > groups.size())
    console.err << "showing " << groups.size() << " of " << format_count(all) << " groups; raise --limit for more\n";
  if (!complete)
    console.err << "incomplete: the counts are lower bounds, from " << format_count(count_of(page, "examined"))
                << " failed tasks; raise --scan-time or filter with --type or --since\n";
}

exit_code list_failure_groups(const command_context& context, const failure_list_options& options) {
  auto path = "/failures?limit=" + std::to_string(options.limit);
  for (const auto& type : options.types)
    path += "&task_type=" + percent_encode(escape_commas(type));
  if (!options.text.empty())
    path += "&q=" + percent_encode(options.text);
  if (!options.since.empty())
    path += "&created_from=" + percent_encode(failures_since(options.since));
  if (!options.scan_time.empty())
    path += "&scan_time=" + std::to_string(std::llround(seconds_of(options.scan_time, "--scan-time") * 1000)) + "ms";
  return answer(context, context.client().request("GET", path),
                [&](const boost::json::value& page) { print_failure_groups(context.console, page); });
}

exit_code retry_failure_group(const command_context& context, const group_retry_options& options) {
  auto body = options.flags.body();
  body["dry_run"] = options.dry_run;
  if (!options.since.empty())
    body["filter"] = boost::json::object{{"created_from", failures_since(options.since)}};
  if (!options.spread.empty())
    body["spread"] = seconds_of(options.spread, "--spread");
  return run_bulk_request(context, "/failures/" + percent_encode(options.group) + "/retry", std::move(body),
                          {"retry", "retried"});
}

} // namespace

void add_failure_commands(CLI::App& app, command_context& context) {
  constexpr const char* since_meaning = "Only tasks that were created within this time";
  auto list = std::make_shared<failure_list_options>();
  auto* failures = add_group(app, context, "failures", "List failed and held tasks, grouped by type and error",
                             [&context, list] { return list_failure_groups(context, *list); });
  add_comma_list_option(failures, "--type", list->types, "Filter by task type");
  failures->add_option("--search", list->text, "Text in the error, the task's name or its output");
  failures->add_option("--since", list->since, since_meaning)->type_name("DURATION");
  failures->add_option("--scan-time", list->scan_time, "Time limit of the search, up to 20s [120ms; with --search 2s]")
    ->type_name("DURATION");
  failures->add_option("--limit", list->limit, "Maximum number of groups")
    ->check(CLI::Range(1U, 1000U))
    ->capture_default_str();
  failures->footer("A task leaves the list when its retry completes.\n"
                   "Examples:\n"
                   "  overwatch failures --since 24h\n"
                   "  overwatch failures --search \"connection refused\"");

  auto options = std::make_shared<group_retry_options>();
  auto* retry = failures->add_subcommand("retry", "Retry the tasks of a failure group");
  retry->add_option("GROUP", options->group, "Group id")->required();
  retry->add_option("--since", options->since, since_meaning)->type_name("DURATION");
  retry->add_option("--spread", options->spread, "Start the retries evenly over this time")->type_name("DURATION");
  retry->add_flag("--dry-run", options->dry_run, "Count the tasks without retrying them");
  options->flags.add_to(retry);
  retry->footer("Example:\n  overwatch failures retry 9f2c41d07be35a10c4d2");
  runs(retry, context, [&context, list, options] {
    if (!list->types.empty() || !list->text.empty() || !list->since.empty())
      throw usage_failure("--type, --search and a --since before `retry` only filter the list; leave them out");
    return retry_failure_group(context, *options);
  });
}

} // namespace overwatch::cli
