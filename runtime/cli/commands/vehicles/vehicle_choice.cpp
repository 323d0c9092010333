#include "runtime/cli/commands/vehicles/vehicle_choice.hpp"

#include "config/text/strings.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/vehicles/adapters/make_channel.hpp"

#include <boost/json.hpp>
#include <cmath>
#include <ostream>
#include <utility>

namespace overwatch::cli {

void add_adapter_option(CLI::App* command, std::string& place) {
  command
    ->add_option("--adapter", place,
                 "Connect to this adapter directly, without a node: tcp:HOST:PORT, serial:/dev/ttyUSB0, "
                 "bluetooth:AA:BB:CC:DD:EE:FF, can:can0. Append ?protocol=N (1 to 9) to use only that OBD2 protocol")
    ->type_name("ADDRESS")
    ->check([](const std::string& address) { return printable(vehicles::fault_of_adapter(address)); });
}

void add_vehicle_choice(CLI::App* command, vehicle_choice& place) {
  auto* name = command->add_option(
    "NAME", place.name,
    "Vehicle name in a node's configuration, or an edge node that has one vehicle [the only vehicle]");
  add_adapter_option(command, place.adapter);
  command->get_option("--adapter")->excludes(name);
}

void add_pids_option(CLI::App* command, std::vector<std::string>& place) {
  auto* option =
    add_list_option(command, "--pids", place, "CSV file with user-defined PIDs, in Torque's format", "FILE");
  if (auto* adapter = command->get_option_no_throw("--adapter"))
    option->needs(adapter);
}

vehicles::pid_set load_pids(const command_context& context, const std::vector<std::string>& files) {
  auto result = vehicles::read_pid_files(files);
  if (!result.errors.empty())
    throw usage_failure(printable(result.errors.front()));
  for (const auto& warning : std::exchange(result.warnings, {}))
    context.console.err << printable(warning) << '\n';
  return result;
}

cluster_vehicle find_vehicle(const command_context& context, const std::string& name) {
  const auto client = context.client();
  if (!name.empty()) {
    const auto vehicle = content_of(client.request("GET", "/vehicles/" + percent_encode(name)));
    return {name, is_true(vehicle, "named_by_node") ? name : std::string{}};
  }
  const auto names = texts_of(list_of(content_of(client.request("GET", "/vehicles")), "vehicles"), "name");
  if (names.size() == 1)
    return {names.front(), {}};
  if (names.empty())
    throw command_failure{exit_code::refused,
                          "the node has no vehicles: add one to its configuration, as in vehicles { van "
                          "{ adapter = \"tcp:127.0.0.1:35000\" } }, name an edge node, or use --adapter"};
  const auto all = strings::join(names, ", ", printable);
  throw usage_failure("the node has several vehicles; specify one of: " + all);
}

boost::json::object payload_of(const cluster_vehicle& vehicle, const char* action) {
  boost::json::object payload;
  payload["action"] = action;
  if (vehicle.node.empty())
    payload["vehicle"] = vehicle.name;
  return payload;
}

vehicle_at_hand::vehicle_at_hand(const command_context& context, const std::string& adapter, const listener& listens)
  : context_{context}, session_{listens(vehicles::make_channel(adapter, [this] { return stop_.requested().load(); })),
                                memory_, options()} {}

vehicles::session_options vehicle_at_hand::options() {
  vehicles::session_options result;
  result.stop = [this] { return stop_.requested().load(); };
  result.progress = [this](double percent, const std::string& text) { show_progress(percent, text); };
  return result;
}

void vehicle_at_hand::show_progress(double percent, const std::string& text) {
  if (!context_.console.terminal || context_.options.json)
    return;
  auto line = pad(std::to_string(std::lround(percent)), 3, true) + " %  " + printable(text);
  if (context_.console.width > 1)
    line = cut(line, context_.console.width - 1);
  context_.console.out << "\r\x1b[K" << paint(context_.console, colour::cyan, line) << std::flush;
  shown_ = true;
}

void vehicle_at_hand::end_progress() {
  if (shown_)
    context_.console.out << "\r\x1b[K" << std::flush;
  shown_ = false;
}

boost::json::object result_at_hand(vehicles::session_outcome outcome) {
  if (outcome.result.empty() && !outcome.problem.empty())
    throw command_failure{exit_code::failed, printable(outcome.problem)};
  if (!outcome.problem.empty())
    outcome.result["problem"] = outcome.problem;
  return std::move(outcome.result);
}

} // namespace overwatch::cli
