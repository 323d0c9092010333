#include "runtime/cli/commands/vehicles/live_view.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/report_view.hpp"
#include "runtime/vehicles/protocol/readings.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <sstream>

namespace overwatch::cli {

namespace {

std::string text_in_reading(const boost::json::value& entry) {
  const auto* value = find_field(entry, "value");
  return value == nullptr ? std::string{} : vehicle_value(*value);
}

// A field of CSV: with quotes where a comma or a quote would be read as something else.
std::string csv_field(const std::string& text) {
  const auto safe = printable(text);
  if (safe.find_first_of(",\"") == std::string::npos)
    return safe;
  std::string result = "\"";
  for (const char c : safe)
    result += c == '"' ? std::string{"\"\""} : std::string{c};
  return result + "\"";
}

std::string bound_text(const std::optional<double>& x) {
  return x ? vehicle_value(boost::json::value(*x)) : std::string{};
}

} // namespace

live_view::live_view(const console& console, form how, std::string vehicle, const std::vector<std::string>& names)
  : console_{console}, form_{how}, vehicle_{std::move(vehicle)} {
  for (const auto& name : names)
    if (!vehicles::is_parameter_id(name)) // it has names of its own
      columns_.push_back(name);
}

live_view::~live_view() {
  if (screen_ == nullptr)
    return;
  screen_.reset();
  for (const auto& line : table_lines(last_, console_.width))
    console_.out << line << '\n';
}

void live_view::take(timestamp time, const boost::json::value& reading) {
  const auto* values = reading.if_object();
  if (values == nullptr)
    return;
  last_ = time;
  switch (form_) {
  case form::json:
    console_.out << json_of(boost::json::object{{"time", format_time(time)}, {"values", *values}}) << '\n';
    break;
  case form::csv:
    write_csv(time, *values);
    break;
  case form::lines:
    note(*values);
    write_line(time);
    break;
  case form::table: {
    note(*values);
    if (screen_ == nullptr)
      screen_ = std::make_unique<full_screen>(console_.out);
    const auto size = current_terminal_size();
    auto lines = table_lines(time, size.columns);
    if (lines.size() > size.rows)
      lines.resize(size.rows);
    screen_->draw(lines);
    break;
  }
  }
  console_.out << std::flush;
}

void live_view::note(const boost::json::object& reading) {
  for (auto& row : rows_)
    row.now.clear(); // what was not measured this time is not shown as if it were
  for (const auto& entry : reading) {
    const std::string name{entry.key()};
    auto row = std::find_if(rows_.begin(), rows_.end(), [&](const auto& x) { return x.name == name; });
    if (row == rows_.end())
      row = rows_.insert(rows_.end(), {name, {}, text_of(entry.value(), "unit"), {}, {}});
    row->now = text_in_reading(entry.value());
    if (const auto number = number_of(entry.value(), "value")) {
      row->least = std::min(row->least.value_or(*number), *number);
      row->greatest = std::max(row->greatest.value_or(*number), *number);
    }
  }
}

std::vector<std::string> live_view::table_lines(timestamp time, size_t width) const {
  std::ostringstream text;
  const console page{console_.in, text, console_.err, console_.terminal, console_.colours, width};
  const auto title =
    printable(vehicle_) + "  " + local_time(time).substr(11) + (screen_ == nullptr ? "" : "  Ctrl-C to quit");
  text << paint(page, colour::bold, width == 0 ? title : cut(title, width)) << "\n\n";
  table values{
    {{"VALUE"}, {"NOW", true, true}, {"UNIT", false, true}, {"LEAST", true, true, 2}, {"GREATEST", true, true, 1}}};
  for (const auto& row : rows_)
    values.add({row.name, row.now, row.unit, bound_text(row.least), bound_text(row.greatest)});
  values.print(page);
  std::vector<std::string> result;
  std::istringstream lines{text.str()};
  for (std::string line; std::getline(lines, line);)
    result.push_back(line);
  return result;
}

void live_view::write_line(timestamp time) const {
  std::string line = local_time(time).substr(11);
  for (const auto& row : rows_)
    if (!row.now.empty())
      line += "  " + row.name + " " + row.now + (row.unit.empty() ? "" : " " + row.unit);
  console_.out << printable(line) << '\n';
}

void live_view::write_csv(timestamp time, const boost::json::object& reading) {
  const auto has_column = [&](const std::string& name) {
    return std::find(columns_.begin(), columns_.end(), name) != columns_.end();
  };
  for (const auto& entry : reading) {
    const std::string name{entry.key()};
    if (has_column(name))
      continue;
    if (!has_titles_) {
      columns_.push_back(name);
    } else if (!is_incomplete_) {
      is_incomplete_ = true;
      console_.err << printable(name)
                   << " first appeared after the header was printed: list it in --values to get a column\n";
    }
  }
  if (!has_titles_) {
    std::string titles = "time";
    for (const auto& name : columns_)
      titles += "," + csv_field(name);
    console_.out << titles << '\n';
    has_titles_ = true;
  }
  std::string line = format_time(time);
  for (const auto& name : columns_) {
    const auto* entry = reading.if_contains(name);
    line += "," + (entry == nullptr ? std::string{} : csv_field(text_in_reading(*entry)));
  }
  console_.out << line << '\n';
}

} // namespace overwatch::cli
