#include "runtime/cli/commands/vehicles/commands.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/commands/vehicles/live_view.hpp"
#include "runtime/cli/commands/vehicles/vehicle_choice.hpp"
#include "runtime/vehicles/protocol/readings.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <ostream>

namespace overwatch::cli {

namespace {

// A task watches no longer at a time: if this program dies, the vehicle is free again soon.
constexpr std::chrono::minutes longest_stretch{10};
constexpr milliseconds longest_pause{500}; // at the log of a task
constexpr milliseconds shortest_pause{100};

struct live_options {
  vehicle_choice which;
  std::vector<std::string> values;
  std::string every = "1s";
  std::string lasting;
  bool csv = false;
};

struct live_times {
  milliseconds every;
  std::optional<milliseconds> lasting;
};

live_times times_of(const live_options& options) {
  const auto milliseconds_of = [](const std::string& text, const char* flag) {
    return milliseconds{static_cast<int64_t>(seconds_of(text, flag) * 1000)};
  };
  live_times result{milliseconds_of(options.every, "--every"), {}};
  if (!options.lasting.empty())
    result.lasting = milliseconds_of(options.lasting, "--for");
  return result;
}

live_view::form form_of(const command_context& context, const live_options& options) {
  if (context.options.json)
    return live_view::form::json;
  if (options.csv)
    return live_view::form::csv;
  return context.console.terminal ? live_view::form::table : live_view::form::lines;
}

exit_code watch_at_hand(const command_context& context, const live_options& options) {
  for (const auto& name : options.values)
    if (!vehicles::is_known_value(name) && !vehicles::is_custom_value(name))
      throw usage_failure(
        "--values: unknown value '" + printable(name) +
        "'; `overwatch vehicles values` lists all values, and `diagnose` shows those that this vehicle supports");
  const auto times = times_of(options);
  vehicle_at_hand vehicle{context, options.which.adapter};
  vehicle.session().set_pids(load_pids(context, options.which.pid_files));
  vehicles::session_outcome outcome;
  {
    live_view view{context.console, form_of(context, options), options.which.adapter, options.values};
    outcome = vehicle.session().watch(options.values, {times.every, times.lasting}, [&](const boost::json::object& x) {
      vehicle.end_progress();
      view.take(now(), x);
    });
  }
  vehicle.end_progress();
  if (!outcome.problem.empty() && !vehicle.stop().requested())
    throw command_failure{exit_code::failed, printable(outcome.problem)};
  return exit_code::good;
}

// Follows tasks that watch a vehicle, one after the other, until the time is over or Ctrl-C.
class live_tasks {
public:
  live_tasks(const command_context& context, const live_options& options)
    : context_{context}, options_{options}, times_{times_of(options)}, client_{context.client()},
      vehicle_{find_vehicle(context, options.which.name)}, view_{context.console, form_of(context, options),
                                                                 vehicle_.name, options.values} {}

  exit_code run() {
    for (auto left = times_.lasting; !stop_.requested();) {
      const milliseconds stretch = left ? std::min<milliseconds>(*left, longest_stretch) : longest_stretch;
      follow(start(stretch));
      if (left && (*left -= stretch) <= milliseconds{0})
        break;
    }
    return exit_code::good;
  }

private:
  std::string start(milliseconds stretch) const {
    auto payload = payload_of(vehicle_, "live");
    payload["every"] = std::to_string(times_.every.count()) + "ms";
    payload["for"] = std::to_string(stretch.count()) + "ms";
    if (!options_.values.empty())
      payload["values"] = to_array(options_.values);
    boost::json::object task{
      {"name", "watch " + vehicle_.name}, {"task_type", "obd2_diagnostic"}, {"payload", payload}};
    if (!vehicle_.node.empty())
      task["placement"] = boost::json::object{{"node", vehicle_.node}};
    return text_of(content_of(client_.request("POST", "/tasks", json_of(task))), "id");
  }

  void follow(const std::string& id) {
    const auto path = "/tasks/" + percent_encode(id);
    uint64_t after = 0;
    for (;;) {
      // The task is read before its log: so the lines of a task that has ended are complete.
      const auto task = content_of(client_.request("GET", path));
      const auto log = content_of(client_.request("GET", path + "/logs?after=" + std::to_string(after)));
      for (const auto& entry : list_of(log, "entries")) {
        after = std::max(after, count_of(entry, "sequence"));
        if (const auto* data = find_field(entry, "data"); data != nullptr && data->is_object())
          view_.take(parse_api_time(text_of(entry, "time")).value_or(now()), *data);
      }
      if (is_ended(task)) {
        if (outcome_of(task) != exit_code::good)
          throw command_failure{exit_code::failed, printable(text_of(task, "error_message"))};
        return;
      }
      say_what_it_waits_for(task);
      if (stop_.wait_for(std::clamp(times_.every, shortest_pause, longest_pause))) {
        client_.send("POST", path + "/cancel", R"({"reason": "the live view was closed"})"); // refused: it has ended
        return;
      }
    }
  }

  void say_what_it_waits_for(const boost::json::value& task) {
    const auto reason = text_of(task, "waits_for");
    if (!reason.empty() && reason != waits_for_)
      context_.console.err << "waiting for " << printable(reason) << '\n';
    waits_for_ = reason;
  }

  const command_context& context_;
  const live_options& options_;
  const live_times times_;
  rest_client client_;
  const cluster_vehicle vehicle_;
  interrupt stop_;
  std::string waits_for_;
  live_view view_;
};

} // namespace

void add_live_command(CLI::App* group, command_context& context) {
  auto options = std::make_shared<live_options>();
  auto* command = group->add_subcommand("live", "Show live values until Ctrl-C");
  add_vehicle_choice(command, options->which);
  add_pids_option(command, options->which.pid_files);
  add_comma_list_option(
    command, "--values", options->values,
    "Names from `vehicles values`, such as engine_rpm,coolant_temp, or ids such as 010C [common values]", "NAMES");
  command->add_option("--every", options->every, "Interval between readings; 0s: as fast as the vehicle responds")
    ->type_name("DURATION")
    ->capture_default_str();
  command->add_option("--for", options->lasting, "Exit after this time")->type_name("DURATION");
  command->add_flag("--csv", options->csv, "Print CSV: a header, then one row per reading, with times in UTC");
  command->footer(
    "Prints a table on a terminal, and otherwise one line per reading. --json prints one object per line.\n"
    "Examples:\n"
    "  overwatch vehicles live van --values engine_rpm,coolant_temp --every 500ms\n"
    "  overwatch vehicles live --adapter tcp:127.0.0.1:35000 --for 1m --csv > drive.csv");
  runs(command, context, [&context, options] {
    return options->which.adapter.empty() ? live_tasks{context, *options}.run() : watch_at_hand(context, *options);
  });
}

} // namespace overwatch::cli
