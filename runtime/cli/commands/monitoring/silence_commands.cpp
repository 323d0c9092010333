#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/account.hpp"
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

constexpr std::array silence_scope_fields{"monitor", "resource_type", "resource_id", "metric", "node"};

// What it holds back: `monitor=web* metric=latency_ms`.
std::string scope_of_silence(const json::value& silence) {
  std::string result;
  for (const auto* field : silence_scope_fields)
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

void select_schedule(json::object& silence, const std::string& name) {
  silence["resource_type"] = "schedule";
  silence["resource_id"] = name;
}

// `--for` counts from the start.
void set_end_of_silence(json::object& silence, const std::string& text) {
  const milliseconds lasting{static_cast<int64_t>(seconds_of(text, "--for") * 1000)};
  const auto begin = text_in(silence, "starts_at");
  if (const auto start = parse_api_time(begin))
    silence["ends_at"] = format_time(*start + lasting);
  else if (begin.empty())
    silence["ends_at"] = format_time(now() + lasting);
  else if (const auto delay = begin.front() == '+' ? parse_duration(begin.substr(1)) : std::nullopt)
    silence["ends_at"] = '+' + std::to_string((*delay + lasting).count()) + "ms"; // by the node's clock, like the start
  else
    throw usage_failure("--for: cannot be used with this form of --starts; use --until");
}

/// The kinds of the first things that the silence would apply to. Nothing if the node does not report them.
std::optional<std::set<std::string>> matched_kinds(const command_context& context, const json::object& silence) {
  const auto reply = context.client().send("PUT", "/silences/draft?dry_run=true", json_of(silence));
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
json::object with_resolved_name(const command_context& context, const json::object& given) {
  using kinds = std::set<std::string>;
  if (!given.contains("monitor") || given.contains("resource_type") || given.contains("resource_id") ||
      matched_kinds(context, given) != kinds{})
    return given;
  auto resource = given;
  resource.erase("monitor");
  auto schedule = resource;
  select_schedule(schedule, text_in(given, "monitor"));
  resource["resource_id"] = given.at("monitor");
  if (matched_kinds(context, schedule) == kinds{"schedule"})
    return schedule;
  return matched_kinds(context, resource) == kinds{"resource"} ? resource : given;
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

exit_code store_silence(const command_context& context, const std::string& name, const json::object& body) {
  const auto path = name.empty() ? "/silences" : "/silences/" + percent_encode(name);
  const auto reply = context.client().request(name.empty() ? "POST" : "PUT", path, json_of(body));
  return answer(context, reply, [&](const json::value& silence) {
    context.console.out << printable(text_of(silence, "name")) << "  suppresses notifications for "
                        << printable(scope_of_silence(silence)) << ", " << printable(times_of_silence(silence)) << '\n';
  });
}

struct silence_options {
  std::string name, lasting;
  std::vector<std::string> tags;
};

exit_code add_silence(const command_context& context, json::object body, const silence_options& given) {
  if (given.tags.empty() && std::ranges::none_of(silence_scope_fields, [&](auto x) { return body.contains(x); }))
    throw usage_failure("silence add: name a monitor or a schedule, or pass a filter; '*' matches all");
  if (!given.lasting.empty())
    set_end_of_silence(body, given.lasting);
  if (!body.contains("ends_at") && !body.contains("hours"))
    throw usage_failure("silence add: --for, --until or --hours is required: a silence cannot be permanent");
  if (given.tags.empty())
    return store_silence(context, given.name, with_resolved_name(context, body));
  const auto sources = tagged_sources(context, given.tags);
  if (sources.empty())
    throw command_failure{exit_code::failed, "--tag: no monitor or schedule has the tag " +
                                               strings::join(given.tags, " or ") + ", so nothing was silenced"};
  for (const auto& x : sources)
    if (x.name.find_first_of("*?") != std::string::npos)
      throw usage_failure("--tag: the name " + printable(x.name) +
                          " has a wildcard, so its silence could match others: silence each by name");
  for (const auto& x : sources) {
    auto one = body;
    if (x.is_schedule)
      select_schedule(one, x.name);
    else
      one["monitor"] = x.name;
    store_silence(context, {}, one);
  }
  return exit_code::good;
}

exit_code remove_silences(const command_context& context, const std::vector<std::string>& names) {
  for (const auto& name : names)
    answer(context, context.client().request("DELETE", "/silences/" + percent_encode(name) + author_query()),
           [&](const json::value&) { context.console.out << printable(name) << "  removed: notifications resume\n"; });
  return exit_code::good;
}

void add_add_command(CLI::App* silences, command_context& context) {
  auto options = std::make_shared<silence_options>();
  auto* add = silences->add_subcommand("add", "Suppress alert notifications; monitors keep running");
  body_flags silence{add, context};
  auto* named = silence.text("MONITOR", "monitor",
                             "Monitor to silence, or a schedule if no monitor matches; * is a wildcard", "PATTERN");
  auto* schedule = silence.apply("--schedule", "Schedule to silence", "PATTERN", select_schedule)->excludes(named);
  auto* tags =
    add_list_option(add, "--tag", options->tags,
                    "Add a silence for each monitor and schedule that has this tag now; repeatable", "PATTERN")
      ->excludes(named, schedule);
  silence.text("--type", "resource_type", "Match only this resource type", "PATTERN")->excludes(schedule, tags);
  silence.text("--resource", "resource_id", "Match only these resources", "PATTERN")->excludes(schedule, tags);
  silence.text("--metric", "metric", "Match only this metric", "PATTERN");
  silence.text("--node", "node", "Match only alerts from this node", "PATTERN");
  auto* lasting = add->add_option("--for", options->lasting, "Duration of the silence")->type_name("DURATION");
  silence.time("--until", "ends_at", "End time")->excludes(lasting);
  silence.time("--starts", "starts_at", "Start time [now]");
  silence.list("--hours", "hours", "Apply only in this recurring window; repeatable", "[DAYS] FROM-TO", window_value);
  silence.text("--time-zone", "time_zone", "Time zone of --hours [UTC]", "ZONE");
  add->add_option("--name", options->name, "Silence name; replaces an existing silence of that name [generated]")
    ->type_name("NAME")
    ->excludes(tags);
  add_account_flags(silence, true);
  add->footer("Examples:\n"
              "  overwatch silence add web --for 2h --reason \"upgrade\"\n"
              "  overwatch silence add \"*\" --name nightly --hours \"sun 02:00-04:00\" --time-zone Europe/Berlin \\\n"
              "    --reason \"maintenance window\"");
  runs(add, context, [=, &context] { return add_silence(context, silence.read(), *options); });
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
