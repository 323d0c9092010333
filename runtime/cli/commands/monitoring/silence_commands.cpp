#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/window_text.hpp"
#include "config/monitors/alert_selectors.hpp"
#include "config/text/duration_text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <utility>

/// `overwatch silence ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

// What it holds back: `monitor=web* metric=latency_ms`.
std::string scope_of_silence(const json::value& silence) {
  std::string result;
  for (const auto* field : {"monitor", "resource_type", "resource_id", "metric", "node"})
    if (const auto pattern = text_of(silence, field); !pattern.empty())
      result += (result.empty() ? "" : " ") + std::string{field} + "=" + pattern;
  return result.empty() ? "everything" : result;
}

std::string times_of_silence(const json::value& silence) {
  const auto hours = windows_text(silence, "hours");
  const auto ends = short_time(text_of(silence, "ends_at"));
  const auto start = parse_api_time(text_of(silence, "starts_at"));
  const auto is_planned = start && *start > now() + std::chrono::minutes{1}; // the node's clock may be ahead
  const auto from = is_planned ? "from " + short_time(text_of(silence, "starts_at")) + " " : "";
  if (hours.empty())
    return from + "until " + ends;
  return from + hours + " " + text_of(silence, "time_zone") + (ends.empty() ? "" : " until " + ends);
}

// False also if the node does not report it.
bool matches_nothing(const json::value& silence) {
  const auto* matches = find_field(silence, "matches");
  return matches != nullptr && count_of(*matches, "count") == 0;
}

exit_code list_silences(const command_context& context) {
  const auto reply = context.client().request("GET", "/silences?matches=true");
  return answer(context, reply, [&](const json::value& content) {
    table result{{{"SILENCE"}, {"NOW", false, true}, {"OF"}, {"WHEN"}, {"BY", false, false, 1}, {"REASON"}}};
    for (const auto& silence : list_of(content, "silences")) {
      const bool active = is_true(silence, "active");
      result.add({text_of(silence, "name"),
                  {active ? "active" : "-", active ? colour::yellow : colour::dim},
                  scope_of_silence(silence) + (matches_nothing(silence) ? " (matches nothing)" : ""),
                  times_of_silence(silence),
                  text_of(silence, "by"),
                  text_of(silence, "reason")});
    }
    if (result.empty())
      context.console.out << "no silences\n";
    else
      result.print(context.console);
  });
}

struct silence_options {
  std::string monitor, schedule, name, type, resource, metric, node, starts, lasting, until, time_zone;
  std::vector<std::string> hours, tags;
  account who;
};

json::object body_of(const silence_options& options) {
  auto body = body_of(options.who);
  const auto add = [&](const char* field, const std::string& text) {
    if (!text.empty())
      body[field] = text;
  };
  add("monitor", options.monitor);
  add("resource_type", options.schedule.empty() ? options.type : "schedule");
  add("resource_id", options.schedule.empty() ? options.resource : options.schedule);
  add("metric", options.metric);
  add("node", options.node);
  add("time_zone", options.time_zone);
  if (options.monitor.empty() && options.type.empty() && options.resource.empty() && options.metric.empty() &&
      options.node.empty() && options.schedule.empty())
    throw usage_failure("silence add: name a monitor or a schedule, or pass a filter; '*' matches all");
  if (options.lasting.empty() && options.until.empty() && options.hours.empty())
    throw usage_failure("silence add: --for, --until or --hours is required: a silence cannot be permanent");
  const auto begin = options.starts.empty() ? std::string{} : time_text(options.starts, "--starts");
  add("starts_at", begin);
  if (!options.until.empty())
    body["ends_at"] = time_text(options.until, "--until");
  if (!options.lasting.empty()) {
    const milliseconds lasting{static_cast<int64_t>(seconds_of(options.lasting, "--for") * 1000)};
    if (const auto start = parse_api_time(begin)) {
      body["ends_at"] = format_time(*start + lasting);
    } else if (begin.empty()) {
      body["ends_at"] = format_time(now() + lasting);
    } else if (const auto delay = begin.front() == '+' ? parse_duration(begin.substr(1)) : std::nullopt) {
      body["ends_at"] = '+' + std::to_string((*delay + lasting).count()) + "ms"; // by the node's clock, like the start
    } else {
      throw usage_failure("--for: cannot be used with this form of --starts; use --until");
    }
  }
  json::array hours;
  for (const auto& window : options.hours)
    hours.push_back(window_value(window, "--hours"));
  if (!hours.empty())
    body["hours"] = std::move(hours);
  return body;
}

/// The kinds of the first things that the silence would apply to. Nothing if the node does not report them.
std::optional<std::set<std::string>> matched_kinds(const command_context& context, const silence_options& options) {
  const auto reply = context.client().send("PUT", "/silences/draft?dry_run=true", json_of(body_of(options)));
  const auto content = reply.good() ? content_of(reply) : json::value{};
  const auto* matches = find_field(content, "matches");
  if (matches == nullptr)
    return std::nullopt;
  std::set<std::string> result;
  for (const auto& x : list_of(*matches, "first"))
    result.insert(text_of(x, "kind"));
  return result;
}

// A name selects what it would for a receiver: a monitor, else a schedule, else a pushed resource without a monitor.
silence_options with_resolved_name(const command_context& context, const silence_options& given) {
  using kinds = std::set<std::string>;
  if (given.monitor.empty() || !given.type.empty() || !given.resource.empty() ||
      matched_kinds(context, given) != kinds{})
    return given;
  for (const auto& [field, kind] :
       {std::pair{&silence_options::schedule, "schedule"}, std::pair{&silence_options::resource, "resource"}}) {
    auto other = given;
    other.*field = std::exchange(other.monitor, {});
    if (matched_kinds(context, other) == kinds{kind})
      return other;
  }
  return given;
}

/// The monitors and schedules that a receiver with these tags selects now.
std::vector<alert_source> tagged_sources(const command_context& context, const std::vector<std::string>& tags) {
  const struct { std::vector<std::string> monitors, schedules, tags; } receiver{{}, {}, tags};
  std::vector<alert_source> result;
  for (const std::string kind : {"monitors", "schedules"}) {
    const auto content = content_of(context.client().request("GET", "/" + kind));
    for (const auto& record : list_of(content, kind)) {
      alert_source x{kind == "schedules", text_of(record, "name")};
      if (const auto* options = find_field(record, "options"))
        x.tags = tags_in(text_of(*options, "tags"));
      else if (const auto* task = find_field(record, "task"))
        for (const auto& tag : list_of(*task, "tags"))
          x.tags.push_back(text_of(tag));
      if (selects_source(receiver, x))
        result.push_back(std::move(x));
    }
  }
  return result;
}

exit_code store_silence(const command_context& context, const silence_options& options) {
  const auto path = options.name.empty() ? "/silences" : "/silences/" + percent_encode(options.name);
  const auto reply = context.client().request(options.name.empty() ? "POST" : "PUT", path, json_of(body_of(options)));
  return answer(context, reply, [&](const json::value& silence) {
    context.console.out << printable(text_of(silence, "name")) << "  suppresses notifications for "
                        << printable(scope_of_silence(silence)) << ", " << printable(times_of_silence(silence)) << '\n';
  });
}

exit_code add_silence(const command_context& context, const silence_options& given) {
  if (given.tags.empty())
    return store_silence(context, with_resolved_name(context, given));
  const auto sources = tagged_sources(context, given.tags);
  if (sources.empty())
    throw command_failure{exit_code::failed, "--tag: no monitor or schedule has the tag " +
                                               strings::join(given.tags, " or ") + ", so nothing was silenced"};
  for (const auto& x : sources)
    if (x.name.find_first_of("*?") != std::string::npos)
      throw usage_failure("--tag: the name " + printable(x.name) +
                          " has a wildcard, so its silence could match others: silence each by name");
  for (const auto& x : sources) {
    auto one = given;
    (x.is_schedule ? one.schedule : one.monitor) = x.name;
    store_silence(context, one);
  }
  return exit_code::good;
}

exit_code remove_silences(const command_context& context, const std::vector<std::string>& names) {
  for (const auto& name : names)
    answer(context, context.client().request("DELETE", "/silences/" + percent_encode(name) + query_of(account{})),
           [&](const json::value&) { context.console.out << printable(name) << "  removed: notifications resume\n"; });
  return exit_code::good;
}

void add_add_command(CLI::App* silences, command_context& context) {
  auto options = std::make_shared<silence_options>();
  auto* add = silences->add_subcommand("add", "Suppress alert notifications; monitors keep running");
  auto* named = add
                  ->add_option("MONITOR", options->monitor,
                               "Monitor to silence, or a schedule if no monitor matches; * is a wildcard")
                  ->type_name("PATTERN");
  auto* schedule =
    add->add_option("--schedule", options->schedule, "Schedule to silence")->type_name("PATTERN")->excludes(named);
  auto* tags =
    add_list_option(add, "--tag", options->tags,
                    "Add a silence for each monitor and schedule that has this tag now; repeatable", "PATTERN")
      ->excludes(named, schedule);
  add->add_option("--type", options->type, "Match only this resource type")
    ->type_name("PATTERN")
    ->excludes(schedule, tags);
  add->add_option("--resource", options->resource, "Match only these resources")
    ->type_name("PATTERN")
    ->excludes(schedule, tags);
  add->add_option("--metric", options->metric, "Match only this metric")->type_name("PATTERN");
  add->add_option("--node", options->node, "Match only alerts from this node")->type_name("PATTERN");
  auto* lasting = add->add_option("--for", options->lasting, "Duration of the silence")->type_name("DURATION");
  add->add_option("--until", options->until, "End time")->type_name("TIME|+DURATION")->excludes(lasting);
  add->add_option("--starts", options->starts, "Start time [now]")->type_name("TIME|+DURATION");
  add_list_option(add, "--hours", options->hours, "Apply only in this recurring window; repeatable", "[DAYS] FROM-TO");
  add->add_option("--time-zone", options->time_zone, "Time zone of --hours [UTC]")->type_name("ZONE");
  add->add_option("--name", options->name, "Silence name; replaces an existing silence of that name [generated]")
    ->type_name("NAME")
    ->excludes(tags);
  add_account_options(add, options->who, true);
  add->footer("Examples:\n"
              "  overwatch silence add web --for 2h --reason \"upgrade\"\n"
              "  overwatch silence add \"*\" --name nightly --hours \"sun 02:00-04:00\" --time-zone Europe/Berlin \\\n"
              "    --reason \"maintenance window\"");
  runs(add, context, [&context, options] { return add_silence(context, *options); });
}

} // namespace

void add_silence_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_silences(context); };
  auto* silences =
    add_group(app, context, "silence", "Manage silences, which suppress notifications (default: list)", list);
  silences->footer("Examples:\n"
                   "  overwatch silence\n"
                   "  overwatch silence add web --for 2h --reason \"upgrade\"");
  add_add_command(silences, context);
  auto* all = silences->add_subcommand("list", "List silences");
  all->footer("Example:\n  overwatch silence list");
  runs(all, context, list);
  auto names = std::make_shared<std::vector<std::string>>();
  auto* remove = silences->add_subcommand("remove", "Remove silences");
  remove->add_option("NAME", *names, "Silence names")->required();
  remove->footer("Example:\n  overwatch silence remove nightly");
  runs(remove, context, [&context, names] { return remove_silences(context, *names); });
}

} // namespace overwatch::cli
