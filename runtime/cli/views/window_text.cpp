#include "runtime/cli/views/window_text.hpp"

#include "config/text/strings.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

namespace overwatch::cli {

boost::json::object window_value(const std::string& text, const char* flag) {
  const auto space = text.rfind(' ');
  const auto days = space == std::string::npos ? std::string{} : text.substr(0, space);
  const auto times = space == std::string::npos ? text : text.substr(space + 1);
  const auto dash = times.find('-');
  if (dash == std::string::npos || times.find(':') > dash || times.find(':', dash) == std::string::npos)
    throw usage_failure(std::string{flag} + ": '" + printable(text) +
                        "' is not [DAYS] FROM-TO, such as 'mon-fri 08:00-18:00'");
  boost::json::object result{{"from", times.substr(0, dash)}, {"to", times.substr(dash + 1)}};
  if (!days.empty())
    result["days"] = days;
  return result;
}

std::string window_text(const boost::json::value& window) {
  const auto days = strings::join(list_of(window, "days"), ",", [](const auto& day) { return text_of(day); });
  return days + " " + text_of(window, "from") + "-" + text_of(window, "to");
}

std::string windows_text(const boost::json::value& value, std::string_view name) {
  return strings::join(list_of(value, name), ", ", window_text);
}

} // namespace overwatch::cli
