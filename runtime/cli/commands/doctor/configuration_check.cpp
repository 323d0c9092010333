#include "config/settings/options.hpp"
#include "runtime/cli/commands/doctor/certificate_options.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/platform/system/system_program.hpp"

/// Would the node start with it, and does it run with it?
namespace overwatch::cli::doctor {

namespace {

// The file may have changed since the node was started.
void compare_with_running(const subject& x, const load_result& loaded, report& out) {
  const auto* running = find_field(x.answers.at("/config"), "restart_settings");
  if (running == nullptr || x.config_file.empty())
    return;
  for (const auto& option : options()) {
    const auto source = loaded.sources.find(std::string{option.name});
    const auto* value = find_field(*running, option.name);
    const auto is_from_file =
      source != loaded.sources.end() && source->second.compare(0, x.config_file.size() + 1, x.config_file + ":") == 0;
    if (value == nullptr || !is_from_file || option.name == "node.data-dir" || option.name == "log.file")
      continue;
    if (const auto wanted = option_text(option, loaded.values); wanted != text_of(*value))
      out.warn("`" + std::string{option.name} + "` is " + wanted + " in " + x.config_file +
               ", but the node runs with " + text_of(*value) + ": restart the node to apply the file");
  }
}

void check_receiver_options(const settings& values, report& out) {
  for (const auto& [name, x] : values.receivers)
    if (x.kind == "apprise" && find_system_program("apprise").empty())
      out.fail("receiver " + name + " needs the program apprise, which is not installed: run `apt install apprise`");
    else if ((x.kind == "alertmanager" || (x.kind == "webhook" && x.body.empty())) && x.standard_severities != "true")
      out.note("receiver " + name +
               " gets an outage with the label severity=\"unhealthy\", which a route for \"critical\" misses: set "
               "`standard-severities = true`, unless your routes match the present labels");
}

} // namespace

void check_configuration(const subject& x, report& out) {
  const auto loaded = x.load();
  for (const auto& problem : loaded.problems)
    if (!is_about_certificates(problem))
      out.fail(problem.to_string());
  for (const auto& warning : loaded.warnings)
    if (!is_about_certificates(warning))
      out.warn(warning.to_string());
  compare_with_running(x, loaded, out);
  check_receiver_options(loaded.values, out);
  if (!out.is_well())
    return;
  out.good(x.config_file.empty() ? "no configuration file: using defaults, environment variables and flags"
                                 : x.config_file + " is valid");
}

} // namespace overwatch::cli::doctor
