#include "runtime/cli/render/local_time.hpp"

#include "config/text/iso_time.hpp"
#include "config/text/strings.hpp"

#include <array>
#include <ctime>

namespace overwatch::cli {

namespace {

using std::chrono::seconds;

std::string format_calendar(const std::tm& parts, const char* format) {
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

// True for `2026-12-20` and for text that begins like `2026-12-20 10:00`. The API's other forms, such as
// `20261220T1000` and `24:00`, go to the node unchanged, which reads them as UTC.
bool has_usual_form(std::string_view text, const std::tm& parts) {
  const auto day = format_calendar(parts, "%F");
  return text == day ||
         (text.starts_with(day) && text.substr(day.size() + 1).starts_with(format_calendar(parts, "%R")));
}

} // namespace

std::string local_time(timestamp time) {
  tzset();
  const auto whole = std::chrono::floor<seconds>(time).time_since_epoch().count();
  const auto count = static_cast<time_t>(whole);
  std::tm parts{};
  localtime_r(&count, &parts);
  return format_calendar(parts, "%Y-%m-%d %H:%M:%S %Z");
}

std::optional<timestamp> read_local_time(std::string_view text) {
  auto written = parse_iso_time(strings::trim(text, " "));
  int is_summer = -1; // of a time that exists twice, the name of the zone tells which is meant
  for (int i = 0; !written && i < 2; ++i) {
    tzset();
    if (const std::string_view zone = tzname[i]; text.ends_with(zone)) {
      written = parse_iso_time(strings::trim(text.substr(0, text.size() - zone.size()), " "));
      is_summer = i;
    }
  }
  if (!written || (written->offset && is_summer >= 0))
    return std::nullopt;
  const auto whole = std::chrono::floor<seconds>(written->wall_clock);
  const auto count = static_cast<time_t>(whole.time_since_epoch().count());
  std::tm parts{};
  gmtime_r(&count, &parts);
  if (!has_usual_form(text, parts))
    return std::nullopt;
  if (written->offset)
    return written->utc();
  parts.tm_isdst = is_summer;
  return timestamp{seconds{mktime(&parts)} + (written->wall_clock - whole)};
}

} // namespace overwatch::cli
