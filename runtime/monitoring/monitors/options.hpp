#pragma once

#include "config/monitors/monitor_option_table.hpp"
#include "messages/monitor.hpp"

#include <caf/expected.hpp>

#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Validates and reads the options of monitors.
namespace overwatch::monitors {

/// The row for an option or its family; null if the kind has none.
const option* find_option(monitor_kind kind, std::string_view name);

/// Fails with the option that the kind does not have, or whose value is wrong.
caf::error check_options(const monitor_definition& x);

/// The value of an option, or its default. Of a definition that was checked.
std::string text_option(const monitor_definition& x, std::string_view name);
int64_t number_option(const monitor_definition& x, std::string_view name);
bool flag_option(const monitor_definition& x, std::string_view name);
milliseconds duration_option(const monitor_definition& x, std::string_view name);

/// The items of a comma-separated option, trimmed. Empty items are skipped.
std::vector<std::string> list_option(const monitor_definition& x, std::string_view name);

/// The options whose names begin with `prefix`, by the rest of their names.
std::map<std::string, std::string> option_family(const monitor_definition& x, std::string_view prefix);

/// An error about an option.
caf::error wrong_option(const monitor_definition& x, std::string_view name, const std::string& way_out);

/// An error about the target.
caf::error wrong_target(const monitor_definition& x, const std::string& way_out);

} // namespace overwatch::monitors
