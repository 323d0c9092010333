#include "runtime/cli/render/local_time.hpp"

#include <array>
#include <cctype>
#include <ctime>

namespace overwatch::cli {

namespace {

using std::chrono::seconds;

// Takes numbers and marks off the front of a text.
class reader {
public:
  explicit reader(std::string_view text) : rest_{text} {}

  bool at_end() const { return rest_.empty(); }
  std::string_view rest() const { return rest_; }

  bool take(std::string_view any_of) {
    if (rest_.empty() || any_of.find(rest_.front()) == std::string_view::npos)
      return false;
    rest_.remove_prefix(1);
    return true;
  }

  // Exactly so many digits.
  bool number(size_t digits, int& result) {
    if (rest_.size() < digits || rest_.substr(0, digits).find_first_not_of("0123456789") != std::string_view::npos)
      return false;
    result = std::stoi(std::string{rest_.substr(0, digits)});
    rest_.remove_prefix(digits);
    return true;
  }

  // What stands behind a point, cut to microseconds.
  std::chrono::microseconds fraction() {
    int64_t result = 0;
    for (int64_t unit = 100'000; !rest_.empty() && std::isdigit(static_cast<unsigned char>(rest_.front()));
         unit /= 10) {
      result += (rest_.front() - '0') * unit;
      rest_.remove_prefix(1);
    }
    return std::chrono::microseconds{result};
  }

private:
  std::string_view rest_;
};

bool read_date(reader& in, std::tm& parts) {
  const bool read = in.number(4, parts.tm_year) && in.take("-") && in.number(2, parts.tm_mon) && in.take("-") &&
                    in.number(2, parts.tm_mday);
  parts.tm_year -= 1900;
  parts.tm_mon -= 1;
  return read;
}

bool read_clock(reader& in, std::tm& parts, std::chrono::microseconds& fraction) {
  if (!in.number(2, parts.tm_hour) || !in.take(":") || !in.number(2, parts.tm_min))
    return false;
  if (!in.take(":"))
    return true;
  if (!in.number(2, parts.tm_sec))
    return false;
  if (in.take(".,"))
    fraction = in.fraction();
  return true;
}

// The 30th of February becomes a day in March: then it was none.
bool is_moment(std::tm parts) {
  const auto asked = parts;
  timegm(&parts);
  return parts.tm_mon == asked.tm_mon && parts.tm_mday == asked.tm_mday && parts.tm_hour == asked.tm_hour &&
         parts.tm_min == asked.tm_min && asked.tm_sec <= 60 && asked.tm_year >= 70;
}

// `+01:00`, `+0100`, `+01`
std::optional<seconds> read_offset(std::string_view text) {
  reader in{text};
  const int sign = in.take("-") ? -1 : 1;
  int hours = 0;
  int minutes = 0;
  if ((sign > 0 && !in.take("+")) || !in.number(2, hours))
    return std::nullopt;
  in.take(":");
  if ((!in.at_end() && !in.number(2, minutes)) || !in.at_end() || hours > 23 || minutes > 59)
    return std::nullopt;
  return seconds{sign * (hours * 3600 + minutes * 60)};
}

} // namespace

std::string local_time(timestamp time) {
  tzset();
  const auto whole = std::chrono::floor<seconds>(time).time_since_epoch().count();
  const auto count = static_cast<time_t>(whole);
  std::tm parts{};
  localtime_r(&count, &parts);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S %Z", &parts)};
}

std::optional<timestamp> read_local_time(std::string_view text) {
  reader in{text};
  std::tm parts{};
  std::chrono::microseconds fraction{0};
  if (!read_date(in, parts) || (!in.at_end() && (!in.take(" Tt") || !read_clock(in, parts, fraction))) ||
      !is_moment(parts))
    return std::nullopt;
  in.take(" ");
  const auto zone = in.rest();
  if (zone == "Z" || zone == "z" || zone == "UTC" || zone == "GMT")
    return timestamp{seconds{timegm(&parts)} + fraction};
  if (const auto offset = read_offset(zone))
    return timestamp{seconds{timegm(&parts)} - *offset + fraction};
  tzset();
  if (!zone.empty() && zone != tzname[0] && zone != tzname[1])
    return std::nullopt;
  // Of a time that exists twice the name of the zone says which is meant.
  parts.tm_isdst = zone.empty() ? -1 : zone == tzname[0] ? 0 : 1;
  return timestamp{seconds{mktime(&parts)} + fraction};
}

} // namespace overwatch::cli
