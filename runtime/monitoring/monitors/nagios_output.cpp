#include "runtime/monitoring/monitors/nagios_output.hpp"

#include "runtime/handlers/output_lines.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"

#include <algorithm>
#include <charconv>

namespace overwatch::monitors {

namespace {

constexpr int plugin_critical = 2;
constexpr size_t max_plugin_output_bytes = 64 * 1024;
constexpr size_t max_plugin_summary_bytes = 500;
constexpr size_t max_plugin_label_bytes = 80; // replacing invalid bytes can triple it
constexpr std::string_view plugin_blanks = " \t\r\n";

// Removes and returns everything in front of the first of `ends`, which stays.
std::string_view take_plugin_text(std::string_view& text, std::string_view ends) {
  auto result = text.substr(0, text.find_first_of(ends));
  text.remove_prefix(result.size());
  return result;
}

bool skip_plugin_character(std::string_view& text, char c) {
  if (text.empty() || text.front() != c)
    return false;
  text.remove_prefix(1);
  return true;
}

// A quoted label can contain blanks, and two quotes in it stand for one.
std::string take_plugin_label(std::string_view& text) {
  if (!skip_plugin_character(text, '\''))
    return std::string{take_plugin_text(text, "= \t\r\n")};
  std::string result{take_plugin_text(text, "'\n")};
  while (text.starts_with("''")) {
    text.remove_prefix(2);
    result.append("'").append(take_plugin_text(text, "'\n"));
  }
  skip_plugin_character(text, '\'');
  return result;
}

// Items are `label=value[unit];warning;critical;minimum;maximum`. The plugin has applied the thresholds itself.
void read_performance_data(std::string_view text, std::vector<probe_finding::value>& values) {
  while (values.size() < max_metrics_of_resource) {
    text.remove_prefix(std::min(text.find_first_not_of(plugin_blanks), text.size()));
    if (text.empty())
      return;
    auto label = valid_utf8(take_plugin_label(text), max_plugin_label_bytes);
    auto has_value = skip_plugin_character(text, '=');
    auto fields = take_plugin_text(text, plugin_blanks);
    auto is_repeated = std::ranges::any_of(values, [&](const auto& x) { return x.metric == label; });
    if (!has_value || label.empty() || is_repeated)
      continue;
    std::string value{take_plugin_text(fields, ";")};
    std::ranges::replace(value, ',', '.'); // the decimal comma of some locales
    double number = 0;
    auto read = std::from_chars(value.data(), value.data() + value.size(), number);
    if (read.ec == std::errc{})
      values.push_back({label, number, valid_utf8(read.ptr, max_plugin_label_bytes), {}});
    else if (value == "U")
      values.push_back({label, std::nullopt, {}, "the plugin could not determine the value"});
  }
}

} // namespace

probe_finding read_nagios_output(const program_answer& plugin) {
  auto rest = std::string_view{plugin.output}.substr(0, max_plugin_output_bytes);
  auto first_line = take_plugin_text(rest, "\n");
  const auto masked_line = plugin.secrets.hide(first_line);
  const auto text = std::string_view{masked_line}.substr(0, masked_line.find('|'));
  take_plugin_text(first_line, "|");
  auto summary = valid_utf8(text.substr(0, text.find_last_not_of(plugin_blanks) + 1), max_plugin_summary_bytes);
  probe_finding result;
  if (plugin.exit_status < 0 || plugin.exit_status > plugin_critical) {
    result.unreachable = true;
    result.problem = "the plugin exited with status " + std::to_string(plugin.exit_status) + ": " +
                     (plugin.errors.empty() && !summary.empty() ? summary : plugin.complaint());
    return result;
  }
  if (summary.empty() && !plugin.errors.empty())
    summary = plugin.complaint();
  result.values.push_back(measured(monitor_kind::custom, "plugin_status", plugin.exit_status, std::move(summary)));
  take_plugin_text(rest, "|"); // further lines of text; everything after their first bar is performance data
  for (auto data : {first_line, rest})
    if (skip_plugin_character(data, '|'))
      read_performance_data(data, result.values);
  return result;
}

} // namespace overwatch::monitors
