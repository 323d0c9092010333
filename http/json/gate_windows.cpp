#include "http/json/gate_windows.hpp"

#include "http/json/json_text.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

constexpr std::array<std::string_view, 7> day_names{"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
constexpr std::string_view expected_days =
  "days or ranges such as \"mon\" or \"mon-fri\" (mon, tue, wed, thu, fri, sat, sun)";
constexpr uint16_t minutes_per_hour = 60;
constexpr size_t max_days_text_bytes = 256;

std::optional<size_t> parse_day(std::string_view text) {
  auto found = std::find(day_names.begin(), day_names.end(), text);
  if (found == day_names.end())
    return std::nullopt;
  return static_cast<size_t>(found - day_names.begin());
}

// The bits of `mon` or `fri-mon`; 0 when it is neither.
uint8_t parse_days(std::string_view text) {
  auto dash = text.find('-');
  auto first = parse_day(text.substr(0, dash));
  auto last = dash == std::string_view::npos ? first : parse_day(text.substr(dash + 1));
  if (!first || !last)
    return 0;
  uint8_t out = 0;
  for (auto day = *first;; day = (day + 1) % day_names.size()) {
    out = static_cast<uint8_t>(out | 1U << day);
    if (day == *last)
      return out;
  }
}

void read_day_text(const input& in, uint8_t& days) {
  std::string text;
  if (!read_text(in, 1, max_days_text_bytes, text))
    return;
  std::string_view left = text;
  while (true) {
    auto end = left.find(',');
    auto bits = parse_days(left.substr(0, end));
    if (bits == 0) {
      in.refuse(expected_days, {day_names.begin(), day_names.end()});
      return;
    }
    days = static_cast<uint8_t>(days | bits);
    if (end == std::string_view::npos)
      return;
    left.remove_prefix(end + 1);
  }
}

std::optional<uint16_t> parse_clock(std::string_view text) {
  auto digit = [&](size_t i) { return text[i] >= '0' && text[i] <= '9' ? text[i] - '0' : 100; };
  if (text.size() != 5 || text[2] != ':')
    return std::nullopt;
  auto hours = digit(0) * 10 + digit(1);
  auto minutes = digit(3) * 10 + digit(4);
  if (hours > 23 || minutes > 59)
    return std::nullopt;
  return static_cast<uint16_t>(hours * minutes_per_hour + minutes);
}

} // namespace

bool read_weekdays(const input& in, int64_t& out) {
  uint8_t days = 0;
  auto before = in.errors.count();
  if (const auto* array = in.value.if_array(); array == nullptr)
    read_day_text(in, days);
  else if (array->empty() || array->size() > day_names.size())
    in.refuse("1 to 7 " + std::string{expected_days});
  else
    for (size_t i = 0; i < array->size(); ++i)
      read_day_text({(*array)[i], in.at.child(i), in.errors}, days);
  out = days;
  return in.errors.count() == before;
}

void append_weekdays(std::string& out, int64_t days) {
  std::vector<std::string_view> names;
  for (size_t day = 0; day < day_names.size(); ++day)
    if ((days >> day & 1) != 0)
      names.push_back(day_names[day]);
  append_array(out, names, [&](std::string_view name) { append_quoted(out, name); });
}

bool read_time_of_day(const input& in, int64_t& out) {
  auto text = if_text(in.value);
  auto minutes = text ? parse_clock(*text) : std::nullopt;
  if (minutes)
    out = *minutes;
  else
    in.refuse("a time of day from \"00:00\" to \"23:59\"");
  return minutes.has_value();
}

std::string time_of_day_text(int64_t minutes) {
  std::string out = "00:00";
  out[0] = static_cast<char>('0' + minutes / minutes_per_hour / 10);
  out[1] = static_cast<char>('0' + minutes / minutes_per_hour % 10);
  out[3] = static_cast<char>('0' + minutes % minutes_per_hour / 10);
  out[4] = static_cast<char>('0' + minutes % 10);
  return out;
}

} // namespace overwatch::http
