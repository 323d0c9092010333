#include "actors/automation/named_event_fields.hpp"

#include <string>
#include <string_view>

namespace overwatch {

namespace {

bool script_names_field(const std::string& script, const std::string& field) {
  const auto has = [&script](const std::string& text) { return script.contains(text); };
  return has('.' + field) || has('"' + field + '"') || has('\'' + field + '\'');
}

bool script_passes_event_on(const std::string& script) {
  constexpr std::string_view word = "event";
  constexpr std::string_view after_whole_value = ",;)}[";
  for (auto at = script.find(word); at != std::string::npos; at = script.find(word, at + 1))
    if (const auto next = script.find_first_not_of(" \t\r\n", at + word.size());
        next != std::string::npos && after_whole_value.contains(script[next]))
      return true;
  return false;
}

} // namespace

event_fields named_event_fields(const rule_definition& x) {
  const auto scripts = x.condition + '\n' + x.make;
  return {script_names_field(scripts, "node") || script_names_field(scripts, "monitor") ||
            script_passes_event_on(scripts),
          script_names_field(scripts, "payload"), script_names_field(scripts, "result")};
}

} // namespace overwatch
