#include "runtime/cli/views/report_view.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <cmath>
#include <cstdio>
#include <ostream>
#include <set>
#include <utility>
#include <vector>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

const json::object& object_in(const json::value& value, std::string_view name) {
  static const json::object none;
  const auto* field = find_field(value, name);
  return field != nullptr && field->is_object() ? field->get_object() : none;
}

/// `evaporative_system` as people write it.
std::string words_of_name(std::string_view name) {
  std::string result{name};
  std::replace(result.begin(), result.end(), '_', ' ');
  return result;
}

void add_part(std::string& line, const std::string& text) {
  if (!text.empty())
    line += (line.empty() ? "" : ", ") + text;
}

/// A text that may be longer than the console is wide.
void print_sentence(const console& console, std::string_view text, colour shade = colour::plain) {
  const auto safe = printable(text);
  std::string_view rest = safe;
  while (!rest.empty()) {
    auto part = console.width > 0 ? front_columns(rest, console.width) : rest;
    if (const auto space = part.rfind(' '); part.size() < rest.size() && space != std::string_view::npos && space > 0)
      part = part.substr(0, space);
    if (part.empty())
      part = rest;
    console.out << paint(console, shade, part) << '\n';
    rest.remove_prefix(part.size());
    while (!rest.empty() && rest.front() == ' ')
      rest.remove_prefix(1);
  }
}

void print_connection(const console& console, const json::value& report) {
  const auto status = text_of(report, "connection_status");
  const bool connected = status == "connected";
  std::string line;
  if (const auto volts = number_of(report, "battery_voltage"))
    add_part(line, vehicle_value(json::value(*volts)) + " V");
  add_part(line, text_of(report, "protocol"));
  add_part(line, text_of(report, "adapter"));
  console.out << paint(console, connected ? colour::green : colour::red, printable(status))
              << (line.empty() ? "" : ", " + printable(line)) << '\n';
  if (const auto problem = text_of(report, "problem"); !problem.empty())
    print_sentence(console, problem, colour::red);
  if (const auto vin = text_of(report, "vin"); !vin.empty())
    console.out << "VIN " << printable(vin) << '\n';
}

// -- codes ---------------------------------------------------------------------

struct listed_code {
  std::string code, unit, states, description;
  colour shade;
};

/// A code that is stored and permanent is one line.
std::vector<listed_code> all_codes(const json::value& report) {
  struct kind {
    const char *key, *name;
    colour shade;
  };
  constexpr kind kinds[] = {{"diagnostic_codes", "stored", colour::red},
                            {"pending_codes", "pending", colour::yellow},
                            {"permanent_codes", "permanent", colour::yellow}};
  std::vector<listed_code> result;
  for (const auto& [key, name, shade] : kinds)
    for (const auto& entry : list_of(report, key)) {
      const auto code = text_of(entry, "code");
      const auto unit = text_of(entry, "unit");
      const auto known =
        std::find_if(result.begin(), result.end(), [&](const auto& x) { return x.code == code && x.unit == unit; });
      if (known == result.end())
        result.push_back({code, unit, name, text_of(entry, "description"), shade});
      else if (known->states.find(name) == std::string::npos)
        add_part(known->states, name);
    }
  return result;
}

void print_codes(const console& console, const json::value& report) {
  const auto codes = all_codes(report);
  const auto* lamp = find_field(report, "malfunction_lamp");
  if (lamp != nullptr && lamp->is_bool())
    console.out << (lamp->get_bool() ? paint(console, colour::red, "the check engine light is on")
                                     : "the check engine light is off")
                << '\n';
  if (find_field(report, "diagnostic_codes") == nullptr)
    console.out << "no ECU reported its stored trouble codes\n";
  else if (codes.empty())
    console.out << "no trouble codes\n";
  if (codes.empty())
    return;
  std::set<std::string> units;
  for (const auto& x : codes)
    units.insert(x.unit);
  std::vector<table::column> columns{{"CODE", false, true}, {"STATE", false, true}, {"MEANING"}};
  if (units.size() > 1)
    columns.push_back({"UNIT", false, true, 1});
  table result{columns};
  for (const auto& x : codes) {
    std::vector<table::cell> cells{{x.code, x.shade}, x.states, x.description};
    if (units.size() > 1)
      cells.emplace_back(x.unit);
    result.add(std::move(cells));
  }
  console.out << '\n';
  result.print(console);
}

// -- readiness -----------------------------------------------------------------

table::cell readiness_cell(const json::object& monitors, std::string_view name) {
  const auto* ready = monitors.if_contains({name.data(), name.size()});
  if (ready == nullptr || !ready->is_bool())
    return "";
  return ready->get_bool() ? table::cell{"ready", colour::green} : table::cell{"not ready", colour::yellow};
}

void print_readiness(const console& console, const json::value& report) {
  const auto& since_clearing = object_in(report, "readiness");
  const auto& this_drive = object_in(report, "readiness_this_drive");
  std::vector<std::string> names;
  for (const auto* monitors : {&since_clearing, &this_drive})
    for (const auto& monitor : *monitors)
      if (std::find(names.begin(), names.end(), monitor.key()) == names.end())
        names.emplace_back(monitor.key());
  if (names.empty())
    return;
  std::vector<table::column> columns{{"MONITOR"}, {"SINCE CODES WERE CLEARED", false, true}};
  if (!this_drive.empty())
    columns.push_back({"THIS DRIVE", false, true, 1});
  table result{columns};
  for (const auto& name : names) {
    std::vector<table::cell> cells{words_of_name(name), readiness_cell(since_clearing, name)};
    if (!this_drive.empty())
      cells.push_back(readiness_cell(this_drive, name));
    result.add(std::move(cells));
  }
  console.out << '\n';
  result.print(console);
}

// -- values --------------------------------------------------------------------

/// `812.25 rpm`
std::string measured(const json::object& values, std::string_view name, const json::object& units) {
  const auto* value = values.if_contains({name.data(), name.size()});
  if (value == nullptr)
    return {};
  const auto* unit = units.if_contains({name.data(), name.size()});
  return vehicle_value(*value) + (unit == nullptr ? "" : " " + text_of(*unit));
}

/// What is measured now, beside what was measured when a code was stored.
void print_values(const console& console, const json::value& report) {
  const auto& now = object_in(report, "live_data");
  const auto& units = object_in(report, "units");
  std::vector<const json::object*> moments{&now};
  std::vector<table::column> columns{{"VALUE", false, true}, {"NOW"}};
  for (const auto& frame : list_of(report, "freeze_frames"))
    if (const auto& frozen = object_in(frame, "live_data"); !frozen.empty()) {
      columns.push_back(
        {"AT " + printable(text_of(frame, "code")), false, false, static_cast<unsigned>(moments.size())});
      moments.push_back(&frozen);
    }
  std::vector<std::string> names;
  std::set<std::string> known;
  for (const auto* values : moments)
    for (const auto& value : *values)
      if (known.emplace(value.key()).second)
        names.emplace_back(value.key());
  table result{columns};
  for (const auto& name : names) {
    std::vector<table::cell> cells{name};
    for (const auto* values : moments)
      cells.emplace_back(measured(*values, name, units));
    result.add(std::move(cells));
  }
  // A second control unit measures some of them, too.
  for (const auto& unit : list_of(report, "control_units")) {
    const auto& values = object_in(unit, "live_data");
    for (const auto& value : values)
      result.add({std::string{value.key()} + " (" + text_of(unit, "unit") + ")", measured(values, value.key(), units)});
  }
  if (result.empty())
    return;
  console.out << '\n';
  result.print(console);
}

void print_control_units(const console& console, const json::value& report) {
  table result{
    {{"CONTROL UNIT", false, true}, {"NAME", false, false, 1}, {"CALIBRATION"}, {"NUMBER", false, false, 2}}};
  for (const auto& unit : list_of(report, "control_units")) {
    const auto several = [&](const char* name) {
      const auto* field = find_field(unit, name);
      return field == nullptr ? std::string{} : vehicle_value(*field);
    };
    if (find_field(unit, "name") == nullptr && find_field(unit, "calibration_ids") == nullptr)
      continue;
    result.add(
      {text_of(unit, "unit"), text_of(unit, "name"), several("calibration_ids"), several("calibration_numbers")});
  }
  if (result.empty())
    return;
  console.out << '\n';
  result.print(console);
}

void print_notes(const console& console, const json::value& report) {
  const auto& notes = list_of(report, "notes");
  if (!notes.empty())
    console.out << '\n';
  for (const auto& note : notes)
    print_sentence(console, "note: " + text_of(note), colour::yellow);
}

// -- what else can be done with a vehicle ----------------------------------------

void print_answers(const console& console, const json::array& answers) {
  for (const auto& entry : answers) {
    console.out << paint(console, colour::bold, "> " + printable(text_of(entry, "line"))) << '\n';
    const auto answer = text_of(entry, "answer");
    for (size_t from = 0; from < answer.size();) {
      const auto to = std::min(answer.find_first_of("\r\n", from), answer.size());
      if (to > from)
        console.out << printable(std::string_view{answer}.substr(from, to - from)) << '\n';
      from = to + 1;
    }
  }
}

bool is_clearing(const json::value& result) {
  const auto& units = list_of(result, "control_units");
  return std::any_of(units.begin(), units.end(),
                     [](const json::value& unit) { return find_field(unit, "cleared") != nullptr; });
}

void print_clearing(const console& console, const json::value& result) {
  for (const auto& unit : list_of(result, "control_units")) {
    const auto name = text_of(unit, "unit");
    const auto problem = text_of(unit, "problem");
    console.out << "ECU" << (name.empty() ? "" : " " + printable(name)) << ": "
                << (is_true(unit, "cleared") ? paint(console, colour::green, "cleared")
                                             : paint(console, colour::red, "not cleared"))
                << (problem.empty() ? "" : ", " + printable(problem)) << '\n';
  }
  if (const auto problem = text_of(result, "problem"); !problem.empty())
    print_sentence(console, problem, colour::red);
  console.out << "\nafter clearing:\n";
  print_codes(console, result);
  if (!list_of(result, "permanent_codes").empty())
    print_sentence(console,
                   "Permanent codes clear automatically once the vehicle has verified the repair while driving.");
}

} // namespace

std::string vehicle_value(const boost::json::value& value) {
  if (value.is_array()) {
    std::string result;
    for (const auto& entry : value.get_array())
      add_part(result, vehicle_value(entry));
    return result;
  }
  if (value.is_bool())
    return value.get_bool() ? "yes" : "no";
  const auto number = overwatch::number_of(value);
  if (!number)
    return text_of(value);
  constexpr double most = 1e15; // above it the text would be longer than the number is exact
  if (!(std::abs(*number) < most))
    return text_of(value);
  char text[32];
  std::string result{text, static_cast<size_t>(std::snprintf(text, sizeof(text), "%.3f", *number))};
  result.erase(result.find_last_not_of('0') + 1);
  if (result.back() == '.')
    result.pop_back();
  return result == "-0" ? "0" : result;
}

bool print_vehicle(const console& console, const boost::json::value& result) {
  if (const auto& answers = list_of(result, "answers"); !answers.empty()) {
    print_answers(console, answers);
    return true;
  }
  if (is_clearing(result)) {
    print_clearing(console, result);
    return true;
  }
  if (text_of(result, "connection_status").empty())
    return false;
  print_connection(console, result);
  if (find_field(result, "live_data") != nullptr || find_field(result, "diagnostic_codes") != nullptr)
    print_codes(console, result);
  print_readiness(console, result);
  print_values(console, result);
  print_control_units(console, result);
  print_notes(console, result);
  return true;
}

} // namespace overwatch::cli
