#include "runtime/cli/client/command.hpp"

#include "config/text/strings.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/commands/vehicles/commands.hpp"
#include "runtime/cli/commands/vehicles/decode_command.hpp"
#include "runtime/cli/commands/vehicles/play_command.hpp"
#include "runtime/cli/commands/vehicles/record_command.hpp"
#include "runtime/cli/views/report_view.hpp"
#include "runtime/cli/commands/vehicles/values_command.hpp"

#include <boost/json.hpp>
#include <ostream>

/// `overwatch vehicles ...`
namespace overwatch::cli {

namespace {

table::cell connection_cell(const boost::json::value& vehicle) {
  if (const auto* present = find_field(vehicle, "present");
      present != nullptr && present->is_bool() && !present->get_bool())
    return table::cell{"node unreachable", colour::yellow};
  const auto status = text_of(vehicle, "connection_status");
  return status.empty() ? table::cell{"not read yet", colour::dim}
                        : table::cell{status, status == "connected" ? colour::green : colour::yellow};
}

// What a list says of codes: `P0301, P0420`, `none`, nothing when nobody knows.
table::cell codes_cell(const boost::json::value& vehicle) {
  const auto* codes = find_field(vehicle, "diagnostic_codes");
  if (codes == nullptr || !codes->is_array())
    return "";
  const auto result = strings::join(texts_of(codes->get_array(), "code"), ", ");
  return result.empty() ? table::cell{"none", colour::green} : table::cell{result, colour::red};
}

exit_code list_vehicles(const command_context& context) {
  const auto reply = context.client().request("GET", "/vehicles");
  return answer(context, reply, [&](const boost::json::value& content) {
    table result{{{"VEHICLE", false, true},
                  {"LAST READ", false, true, 1},
                  {"CONNECTION", false, true},
                  {"CODES"},
                  {"BATTERY", true, true, 2},
                  {"NODE", false, false, 3},
                  {"ADAPTER", false, false, 4},
                  {"DESCRIPTION", false, false, 5}}};
    for (const auto& vehicle : list_of(content, "vehicles")) {
      const auto* volts = find_field(vehicle, "battery_voltage");
      result.add({text_of(vehicle, "name"), short_time(text_of(vehicle, "timestamp")), connection_cell(vehicle),
                  codes_cell(vehicle), volts == nullptr || volts->is_null() ? "" : vehicle_value(*volts) + " V",
                  text_of(vehicle, "node"), text_of(vehicle, "adapter"), text_of(vehicle, "description")});
    }
    if (result.empty())
      context.console.out << "no vehicles: add one to the configuration, as in vehicles { van { adapter = "
                             "\"tcp:127.0.0.1:35000\" } }, or use --adapter\n";
    else
      result.print(context.console);
  });
}

} // namespace

void add_vehicle_commands(CLI::App& app, command_context& context) {
  auto* group = add_group(app, context, "vehicles", "Diagnose vehicles over OBD2 (default: list)",
                          [&context] { return list_vehicles(context); });
  group->footer("`diagnose`, `live` and `raw` need no node with --adapter. `values`, `decode`, `record` and `play` "
                "never need one.\n"
                "Examples:\n"
                "  overwatch vehicles diagnose van\n"
                "  overwatch vehicles diagnose --adapter tcp:192.168.0.10:35000");
  auto* list = group->add_subcommand("list", "List the node's vehicles and their latest readings");
  list->footer("Example:\n  overwatch vehicles list");
  runs(list, context, [&context] { return list_vehicles(context); });
  add_diagnose_command(group, context);
  add_live_command(group, context);
  add_clear_command(group, context);
  add_raw_command(group, context);
  add_values_command(group, context);
  add_decode_command(group, context);
  add_record_command(group, context);
  add_play_command(group, context);
}

} // namespace overwatch::cli
