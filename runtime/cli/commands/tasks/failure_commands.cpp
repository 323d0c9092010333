#include "messages/worker_identity.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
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

std::string failures_since(const std::string& age, const char* flag) {
  return format_time(now() - milliseconds{std::llround(seconds_of(age, flag) * 1000)});
}

std::string in_milliseconds(const std::string& duration, const char* flag) {
  return std::to_string(std::llround(seconds_of(duration, flag) * 1000)) + "ms";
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

exit_code list_failure_groups(const command_context& context, const boost::json::object& filter) {
  return answer(context, context.client().request("GET", "/failures?" + query_text(filter)),
                [&](const boost::json::value& page) { print_failure_groups(context.console, page); });
}

} // namespace

void add_failure_commands(CLI::App& app, command_context& context) {
  constexpr const char* since_meaning = "Only tasks that were created within this time";
  auto* failures = add_group(app, context, "failures", "List failed and held tasks, grouped by type and error");
  body_flags filter{failures, context};
  filter.comma_list("--type", "task_type", "Filter by task type");
  filter.text("--search", "q", "Text in the error, the task's name or its output");
  filter.value("--since", "created_from", since_meaning, "DURATION", failures_since);
  filter.value("--scan-time", "scan_time", "Time limit of the search, up to 20s [120ms; with --search 2s]", "DURATION",
               in_milliseconds);
  filter.count("--limit", "limit", "Maximum number of groups", 20, 1'000);
  runs(failures, context, [=, &context] { return list_failure_groups(context, filter.read()); });
  failures->footer("A task leaves the list when its retry completes.\n"
                   "Examples:\n"
                   "  overwatch failures --since 24h\n"
                   "  overwatch failures --search \"connection refused\"");

  auto* retry = failures->add_subcommand("retry", "Retry the tasks of a failure group");
  const auto group = required_argument(retry, "GROUP", "Group id");
  body_flags options{retry, context};
  options.value("--since", "filter.created_from", since_meaning, "DURATION", failures_since);
  options.duration("--spread", "spread", "Start the retries evenly over this time");
  options.sets("--dry-run", "dry_run", "Count the tasks without retrying them");
  add_retry_flags(options);
  retry->footer("Example:\n  overwatch failures retry 9f2c41d07be35a10c4d2");
  runs(retry, context, [=, &context] {
    if (const auto x = filter.read(); x.contains("task_type") || x.contains("q") || x.contains("created_from"))
      throw usage_failure("--type, --search and a --since before `retry` only filter the list; leave them out");
    return run_bulk_request(context, "/failures/" + percent_encode(*group) + "/retry",
                            options.read({{"dry_run", false}}), {"retry", "retried"});
  });
}

} // namespace overwatch::cli
