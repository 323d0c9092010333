#include "runtime/cli/commands/monitoring/graph_command.hpp"

#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/graph.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <cmath>
#include <memory>
#include <ostream>

/// `overwatch monitors graph`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr size_t usual_columns = 80; // where nobody says how many there are
constexpr size_t widest = 200;
constexpr double longest_since_s = 2 * 366 * 86'400.0;

struct graph_options {
  std::string resource;
  std::string metric;
  std::string since = "6h";
};

// A resource that has the metric, with what the monitor reads there now.
struct watched {
  std::string resource;
  json::value reading;
};

// By `TYPE/ID`, by the id alone, or by the name of a monitor.
std::vector<watched> find_watched(const json::value& content, const graph_options& options) {
  std::vector<watched> result;
  for (const auto& monitor : list_of(content, "monitors"))
    for (const auto& resource : list_of(monitor, "resources")) {
      const auto id = text_of(resource, "resource_id");
      const auto name = text_of(resource, "resource_type") + "/" + id;
      if (options.resource != name && options.resource != id && options.resource != text_of(monitor, "name"))
        continue;
      for (const auto& reading : list_of(resource, "readings"))
        if (text_of(reading, "name") == options.metric)
          result.push_back({name, reading});
    }
  return result;
}

// Pushed values have no monitor: then the name counts as it is.
watched choose_watched(const command_context& context, const graph_options& options) {
  auto found = find_watched(content_of(context.client().request("GET", "/monitors")), options);
  const auto same = [&](const watched& x) { return x.resource == found.front().resource; };
  if (!found.empty() && std::all_of(found.begin(), found.end(), same))
    return found.front();
  if (found.empty()) {
    const auto slash = options.resource.find('/');
    if (slash == std::string::npos || slash == 0)
      throw command_failure{
        exit_code::refused,
        "no monitor reports " + printable(options.metric) + " of \"" + printable(options.resource) +
          "\"\n"
          "  `overwatch monitors show NAME` lists resources and metrics; name a resource without a monitor as TYPE/ID"};
    return {options.resource, {}};
  }
  std::string names;
  for (const auto& x : found)
    names += "\n  " + printable(x.resource);
  throw usage_failure("several resources have this name; choose one:" + names);
}

graph graph_of(const json::value& content, const json::value& reading) {
  graph result;
  result.from = parse_api_time(text_of(content, "from")).value_or(timestamp{});
  result.to = parse_api_time(text_of(content, "to")).value_or(timestamp{});
  result.step = milliseconds{std::llround(number_of(content, "step").value_or(0) * 1000)};
  for (const auto& x : list_of(content, "points"))
    if (const auto time = parse_api_time(text_of(x, "time")))
      result.points.push_back(
        {*time, number_of(x, "min").value_or(0), number_of(x, "mean").value_or(0), number_of(x, "max").value_or(0)});
  result.warning = number_of(reading, "warning");
  result.critical = number_of(reading, "critical");
  const auto side = text_of(reading, "bad_when");
  result.bad_below = side == "low" || side == "below";
  return result;
}

void print_summary(const console& console, const json::value& content, const json::value& reading, const graph& shown) {
  const auto unit = printable(text_of(content, "unit"));
  const auto with_unit = [&](double value) { return axis_number(value) + (unit.empty() ? "" : " " + unit); };
  auto least = shown.points.front().min;
  auto most = shown.points.front().max;
  for (const auto& x : shown.points) {
    least = std::min(least, x.min);
    most = std::max(most, x.max);
  }
  console.out << "last " << with_unit(number_of(reading, "value").value_or(shown.points.back().mean)) << ", between "
              << with_unit(least) << " and " << with_unit(most);
  if (shown.warning)
    console.out << "; warning at " << with_unit(*shown.warning);
  if (shown.critical)
    console.out << "; critical at " << with_unit(*shown.critical);
  console.out << '\n';
  if (const auto full = parse_api_time(text_of(content, "full_at")))
    console.out << paint(console, colour::yellow,
                         "projected to run out in " +
                           format_duration(std::max(0.0, std::chrono::duration<double>(*full - shown.to).count())) +
                           " at this rate")
                << " (" << short_time(text_of(content, "full_at")) << ")\n";
}

exit_code show_graph(const command_context& context, const graph_options& options) {
  const auto seconds = seconds_of(options.since, "--since");
  if (seconds < 1 || seconds > longest_since_s)
    throw usage_failure("--since: expected 1 s to 2 years");
  const auto chosen = choose_watched(context, options);
  const auto& console = context.console;
  graph_space space;
  space.columns = std::min(console.width > 0 ? console.width : usual_columns, widest);
  space.unicode = shows_unicode();
  const auto step = std::max(1.0, std::ceil(seconds / static_cast<double>(space.columns)));
  const auto reply = context.client().request(
    "GET", "/metrics/series?resource=" + percent_encode(chosen.resource) + "&name=" + percent_encode(options.metric) +
             "&from=-" + std::to_string(std::llround(seconds)) + "s&step=" + std::to_string(std::llround(step)) + "s");
  return answer(context, reply, [&](const json::value& content) {
    const auto shown = graph_of(content, chosen.reading);
    console.out << paint(console, colour::bold, printable(chosen.resource) + " " + printable(options.metric)) << '\n';
    if (shown.points.empty()) {
      console.out << "no data in this time range\n";
      return;
    }
    for (const auto& line : draw(shown, space)) {
      for (const auto& x : line)
        console.out << paint(console, x.shade, x.text);
      console.out << '\n';
    }
    print_summary(console, content, chosen.reading, shown);
    for (const auto& node : list_of(content, "unreachable_nodes"))
      console.err << "warning: node " << printable(text_of(node)) << " is unreachable; points may be missing\n";
  });
}

} // namespace

void add_monitor_graph(CLI::App& monitors, command_context& context) {
  auto options = std::make_shared<graph_options>();
  auto* command = monitors.add_subcommand("graph", "Plot the history of a metric");
  command->add_option("RESOURCE", options->resource, "TYPE/ID, resource id or monitor name")->required();
  command->add_option("METRIC", options->metric, "Metric name, such as cpu_percent")->required();
  command->add_option("--since", options->since, "Time range to plot, up to 2 years")
    ->type_name("DURATION")
    ->capture_default_str();
  command->footer("Examples:\n"
                  "  overwatch monitors graph system cpu_percent\n"
                  "  overwatch monitors graph disk/node-1:/var used_percent --since 30d");
  runs(command, context, [&context, options] { return show_graph(context, *options); });
}

} // namespace overwatch::cli
