#include "runtime/cli/commands/vehicles/decode_command.hpp"

#include "runtime/cli/render/text.hpp"
#include "runtime/cli/commands/vehicles/decode.hpp"

#include <fstream>
#include <memory>

namespace overwatch::cli {

namespace {

// A directory opens, and fails at the first read.
void open_entries(std::ifstream& in, const std::string& file) {
  in.open(file, std::ios::binary);
  if (!in || (in.peek() == std::ifstream::traits_type::eof() && in.bad()))
    throw command_failure{exit_code::usage, "the file '" + printable(file) + "' cannot be read"};
  in.clear();
}

} // namespace

void add_decode_command(CLI::App* group, command_context& context) {
  auto* command = group->add_subcommand("decode", "Decode raw OBD2 responses; needs no node or adapter");
  auto file = std::make_shared<std::string>("-");
  command->add_option("FILE", *file, "File with one entry per line; omitted or -: standard input")->type_name("");
  command->footer(
    "Each entry is a JSON object with a request and its response, or a raw trouble code. It prints one line:\n"
    "  {\"cmd\": \"010C\", \"hex\": \"41 0C 1A F8\"}   {\"value\":1726,\"unit\":\"rpm\",\"name\":\"engine_rpm\"}\n"
    "  {\"dtc\": \"0301\"}                          {\"code\":\"P0301\",\"description\":\"...\"}\n"
    "Unknown values are null. An invalid line prints an error with its line number; decoding continues, and\n"
    "the exit code is 1.\n"
    "Examples:\n"
    "  echo '{\"cmd\": \"010C\", \"hex\": \"410C1AF8\"}' | overwatch vehicles decode\n"
    "  overwatch vehicles decode responses.jsonl");
  runs(command, context, [&context, file] {
    std::ifstream opened;
    if (*file != "-")
      open_entries(opened, *file);
    const auto errors = *file == "-" ? decode_lines(context.console.in, "standard input", context.console.out)
                                     : decode_lines(opened, "'" + printable(*file) + "'", context.console.out);
    return errors == 0 ? exit_code::good : exit_code::failed;
  });
}

} // namespace overwatch::cli
