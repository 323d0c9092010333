#include "runtime/cli/commands/vehicles/play_command.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/vehicles/adapters/player_port.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr size_t longest_played_file = 8u * 1024 * 1024;

struct play_options {
  std::string file;
  std::string listen = "127.0.0.1:35000";
  bool serial = false;
  bool show = false;
};

vehicles::recording read_played_file(const std::string& file, std::istream& standard_input) {
  const auto text = read_text_source(file, "FILE", longest_played_file, standard_input);
  if (text.find_first_not_of(" \t\r\n") == std::string::npos)
    throw usage_failure(printable(file) + " is empty");
  std::string problem;
  auto result = vehicles::read_recording(text, problem);
  if (!problem.empty())
    throw usage_failure(printable(file + ", " + problem));
  return result;
}

std::unique_ptr<vehicles::player_port> open_port(const play_options& options) {
  auto problem = vehicles::player_port::fault_of_address(options.listen);
  if (!problem.empty())
    throw usage_failure("--listen: " + printable(problem));
  auto result = options.serial ? vehicles::player_port::open_terminal(problem)
                               : vehicles::player_port::listen(options.listen, problem);
  if (!result)
    throw command_failure{exit_code::failed, printable(problem)};
  return result;
}

exit_code play_vehicle(const command_context& context, const play_options& options) {
  auto& out = context.console.out;
  const interrupt stop;
  vehicles::player player{read_played_file(options.file, context.console.in)};
  const auto port = open_port(options);
  const auto& about = player.vehicle().vehicle;
  if (context.options.json)
    context.print_raw(json_of(boost::json::object{{"adapter", port->adapter()}, {"vehicle", about}}));
  else
    out << (about.empty() ? "" : printable(about.substr(0, about.find('\n'))) + "\n") << "Listening at "
        << port->adapter() << " until Ctrl-C. In another terminal:\n  overwatch vehicles diagnose --adapter "
        << port->adapter() << '\n';
  out << std::flush;
  if (options.show)
    player.on_line = [&out](const std::string& line) { out << printable(line) << '\n' << std::flush; };
  const auto problem = port->serve(player, [&stop] { return stop.requested().load(); });
  if (!problem.empty())
    throw command_failure{exit_code::failed, printable(problem)};
  return exit_code::good;
}

} // namespace

void add_play_command(CLI::App* group, command_context& context) {
  auto options = std::make_shared<play_options>();
  auto* command = group->add_subcommand("play", "Simulate a vehicle and its ELM327 adapter from a recording");
  command->add_option("FILE", options->file, "Recording file; - reads standard input")->required();
  command->add_option("--listen", options->listen, "Address to listen on; port 0 selects a free port")
    ->type_name("ADDRESS:PORT")
    ->capture_default_str();
  command->add_flag("--serial", options->serial, "Use a pseudo-terminal instead, like a serial adapter")
    ->excludes("--listen");
  command->add_flag("--show", options->show, "Print each command that the adapter receives");
  command->footer("See examples/vehicles for recordings and their format.\n"
                  "Example:\n"
                  "  overwatch vehicles play examples/vehicles/van.vehicle");
  runs(command, context, [&context, options] { return play_vehicle(context, *options); });
}

} // namespace overwatch::cli
