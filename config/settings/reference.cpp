#include "config/settings/options.hpp"
#include "config/settings/reread.hpp"

namespace overwatch {

namespace {

std::string code(std::string_view text) { return text.empty() ? "" : "`" + std::string{text} + "`"; }

std::string section_of(std::string_view name) { return std::string{name.substr(0, name.find('.'))}; }

std::string sentence(const option& which) {
  auto text = std::string{which.meaning};
  if (!which.cost.empty())
    text += ". Cost: " + std::string{which.cost};
  return text;
}

template <class Named>
std::string named_reference(std::string_view title, const std::vector<named_option<Named>>& table) {
  auto result = "\n| " + code(title) + " | default | values | meaning |\n|---|---|---|---|\n";
  for (auto& one : table) {
    Named defaults;
    auto place = one.field(defaults);
    result += "| " + code(one.name) + " | " + code(value_text(place)) + " | " + describe_values(place, one.rules) +
              (one.unit.empty() ? "" : " (" + std::string{one.unit} + ")") + " | " + std::string{one.meaning} + " |\n";
  }
  return result;
}

// How it changes without a restart.
std::string change_mark(const option& which) {
  return which.live ? "(live) " : changes_when_reread(which.name) ? "(reload) " : "";
}

} // namespace

std::string help_text(const option& which) {
  auto text = sentence(which) + ". " + type_text(which);
  auto preset = default_text(which);
  return text + "; default: " + (preset.empty() ? "empty" : preset) + "; environment: " + environment_name(which);
}

std::string options_reference() {
  std::string result =
    "Every option has an environment variable `OVERWATCH_<SECTION>_<OPTION>` (`http.port`: `OVERWATCH_HTTP_PORT`); an "
    "empty variable is ignored. Options marked \"live\" can be changed with `PUT /config` (`{\"tasks.retention\": "
    "\"12h\"}`). For those marked \"live\" or \"reload\", `overwatch config reload` applies changes to the file. All "
    "others need a restart.\n"
    "\n"
    "To give a list, repeat the flag (`--backup-roots /a --backup-roots /b`), write `/a,/b` in a flag or variable, or "
    "write `[\"/a\", \"/b\"]` there or in the file. A comma inside a path or a pattern's brackets is not a separator. "
    "Maps work the same way: `--node-labels disk=ssd,rack=7` or `{ disk = \"ssd\", rack = \"7\" }`. Durations are "
    "`30s`, `5m`, `1h30m`, `2d` or a number of seconds.\n";
  std::string section;
  for (auto& one : options()) {
    if (section_of(one.name) != section) {
      section = section_of(one.name);
      result += "\n| " + code(section) + " | default | values | meaning | command line |\n|---|---|---|---|---|\n";
    }
    auto flag = one.rules.secret ? "none; use " + code(environment_name(one)) : code(flag_name(one));
    for (const auto& variable : seed_variables(one))
      if (variable != environment_name(one))
        flag += ", also " + code(variable);
    result += "| " + code(one.name.substr(section.size() + 1)) + " | " + code(default_text(one)) + " | " +
              type_text(one) + " | " + change_mark(one) + sentence(one) + " | " + flag + " |\n";
  }
  result += named_reference("maintenance { cleanup { <name> { ... } } }", cleanup_options());
  result += named_reference("maintenance { rotate { <name> { ... } } }", rotation_options());
  result += named_reference("receivers { <name> { ... } }", receiver_options());
  result += named_reference("commands { <name> { ... } }", command_options());
  result += named_reference("mcp { <name> { ... } }", mcp_options());
  result += named_reference("vehicles { <name> { ... } }", vehicle_options());
  return result;
}

} // namespace overwatch
