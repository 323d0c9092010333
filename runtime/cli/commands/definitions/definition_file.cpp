#include "runtime/cli/commands/definitions/definition_file.hpp"

#include "config/text/bounded_json.hpp"
#include "config/text/encoding.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <set>

namespace overwatch::cli {

namespace {

constexpr size_t max_reported_errors = 100; // of one file
constexpr size_t max_section_entries = 100'000;

// The parser keeps the last of two equal keys, which would drop a whole section silently. `text` is valid JSON.
std::vector<std::string> repeated_json_keys(std::string_view text) {
  std::vector<std::string> result;
  std::vector<std::set<std::string_view>> open_objects;
  size_t begin = 0; // of the last string
  std::string_view last_string;
  for (size_t i = 0; i < text.size() && result.size() < max_reported_errors; ++i) {
    if (text[i] == '"') {
      for (begin = i++; text[i] != '"'; ++i)
        i += text[i] == '\\' ? 1 : 0;
      last_string = text.substr(begin, i + 1 - begin);
    } else if (text[i] == '{') {
      open_objects.emplace_back();
    } else if (text[i] == '}') {
      open_objects.pop_back();
    } else if (text[i] == ':' && !open_objects.back().insert(last_string).second) {
      result.push_back(std::string{last_string} + " is repeated at " + position_text(text, begin) + ": keep one");
    }
  }
  return result;
}

} // namespace

std::string definition_label(std::string_view section, const std::string& name) {
  if (section == task_types_section)
    return "task type " + name;
  return std::string{section.substr(0, section.size() - 1)} + ' ' + name;
}

void definition_files::add(const std::string& file, std::string_view text) {
  size_t failures = 0;
  const auto fail = [&](const std::string& message) {
    if (++failures <= max_reported_errors + 1)
      errors.push_back(file + ": " + (failures <= max_reported_errors ? message : "further errors are not shown"));
  };
  boost::json::value document;
  if (const auto error = parse_bounded_json(text, {}, document))
    return fail(error->message);
  if (!document.is_object())
    return fail(
      R"(expected an object such as {"schedules": [{"name": "nightly", ...}]}, as `overwatch export` prints)");
  for (const auto& message : repeated_json_keys(text))
    fail(message);
  for (const auto& member : document.get_object()) {
    const std::string section{member.key().data(), member.key().size()};
    if (section != task_types_section && !std::ranges::contains(definition_sections, section)) {
      fail('"' + section +
           "\" is not a section: expected schedules, monitors, rules, gates, silences, receivers or task_types");
      continue;
    }
    if (!member.value().is_array()) {
      fail('"' + section + R"(" must be an array of objects, each with a "name")");
      continue;
    }
    if (member.value().get_array().size() > max_section_entries) {
      fail('"' + section + "\" has more than " + std::to_string(max_section_entries) + " entries: remove some");
      continue;
    }
    auto& definitions = sections[section];
    size_t number = 0;
    for (const auto& item : member.value().get_array()) {
      ++number;
      const auto* field = item.is_object() ? item.get_object().if_contains("name") : nullptr;
      const std::string name{field != nullptr ? if_text(*field).value_or("") : ""};
      if (name.empty()) {
        fail("entry " + std::to_string(number) + " of \"" + section + R"(" must be an object with a "name" string)");
        continue;
      }
      const auto [place, is_new] = definitions.emplace(name, file_definition{file, item.get_object()});
      place->second.body.erase("name");
      if (!is_new && section != task_types_section) // several files may need the same type
        fail(definition_label(section, name) + " is already defined in " + place->second.file);
    }
  }
}

} // namespace overwatch::cli
