#include "config/text/iso_time.hpp"

#include <algorithm>
#include <cstdint>

namespace overwatch {

namespace {

using std::chrono::microseconds;
using std::chrono::seconds;

// Takes fixed-width numbers and separators off the front of a text.
class time_scanner {
public:
  explicit time_scanner(std::string_view text) : rest_{text} {}

  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }
  bool at_digit() const { return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; }
  void fail() { ok_ = false; }

  unsigned number(size_t digits) {
    unsigned result = 0;
    for (size_t i = 0; i < digits; ++i) {
      if (!at_digit()) {
        fail();
        return 0;
      }
      result = result * 10 + static_cast<unsigned>(rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    return result;
  }

  bool take(std::string_view any_of) {
    if (rest_.empty() || !any_of.contains(rest_.front()))
      return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool take_word(std::string_view word) {
    if (!rest_.starts_with(word))
      return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  void expect(std::string_view any_of) { ok_ = take(any_of) && ok_; }

  // Digits after the decimal point, cut to microseconds.
  microseconds fraction() {
    microseconds result{0};
    ok_ = ok_ && at_digit();
    for (microseconds unit{100'000}; at_digit(); unit /= 10)
      result += number(1) * unit;
    return result;
  }

  // `[Europe/Berlin]`, which Java writes after the offset that it stands for.
  void skip_zone() {
    if (take("["))
      rest_.remove_prefix(std::min(rest_.find(']'), rest_.size()));
    else
      return;
    expect("]");
  }

private:
  std::string_view rest_;
  bool ok_ = true;
};

// Two digits more, with the separator that the part before had or had not.
bool clock_continues(time_scanner& in) { return in.take(":") || in.at_digit(); }

microseconds scan_clock(time_scanner& in) {
  auto hour = in.number(2);
  auto minute = clock_continues(in) ? in.number(2) : 0;
  auto second = clock_continues(in) ? in.number(2) : 0;
  auto fraction = in.take(".,") ? in.fraction() : microseconds{0};
  bool ends_day = hour == 24 && minute == 0 && second == 0 && fraction == microseconds{0};
  if ((hour > 23 && !ends_day) || minute > 59 || second > 60)
    in.fail();
  return seconds{hour * 3600 + minute * 60 + second} + fraction;
}

// East of UTC.
seconds scan_offset(time_scanner& in) {
  auto blank = in.take(" "); // a plus in a query string arrives so, too
  seconds result{0};
  if (!in.take("Zz") && !in.take_word("UTC") && !in.take_word("GMT")) {
    int64_t sign = in.take("-") ? -1 : 1;
    if (sign > 0 && !in.take("+") && !blank)
      in.fail();
    auto hours = in.number(2);
    auto minutes = clock_continues(in) ? in.number(2) : 0;
    auto rest = clock_continues(in) ? in.number(2) : 0;
    if (hours > 23 || minutes > 59 || rest > 59)
      in.fail();
    result = seconds{sign * static_cast<int64_t>(hours * 3600 + minutes * 60 + rest)};
  }
  in.skip_zone();
  return result;
}

} // namespace

std::chrono::sys_time<microseconds> iso_time_parts::utc() const {
  return std::chrono::sys_time<microseconds>{wall_clock.time_since_epoch() - offset.value_or(seconds{0})};
}

std::optional<iso_time_parts> parse_iso_time(std::string_view text) {
  time_scanner in{text};
  const std::chrono::year year{static_cast<int>(in.number(4))};
  const auto dashed = in.take("-");
  const std::chrono::month month{in.number(2)};
  if (dashed)
    in.expect("-");
  const auto day = year / month / std::chrono::day{in.number(2)};
  microseconds clock{0};
  if (!in.at_end()) {
    in.expect("Tt ");
    clock = scan_clock(in);
  }
  const auto offset = in.at_end() ? std::nullopt : std::optional{scan_offset(in)};
  if (!in.ok() || !in.at_end() || !day.ok() || year < std::chrono::year{1970})
    return std::nullopt;
  return iso_time_parts{std::chrono::local_days{day} + clock, offset};
}

std::optional<std::chrono::sys_time<microseconds>> parse_utc_time(std::string_view text) {
  return parse_iso_time(text).transform(&iso_time_parts::utc);
}

} // namespace overwatch
