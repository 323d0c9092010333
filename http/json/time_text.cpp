#include "http/json/time_text.hpp"

#include <date/date.h>

#include <algorithm>

namespace overwatch::http {

namespace {

using std::chrono::microseconds;
using std::chrono::seconds;

void put_digits(char* at, uint64_t number, int digits) {
  for (int i = digits - 1; i >= 0; --i, number /= 10)
    at[i] = static_cast<char>('0' + number % 10);
}

// Takes fixed-width numbers and separators off the front of a text.
class scanner {
public:
  explicit scanner(std::string_view text) : rest_{text} {}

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
    if (rest_.empty() || any_of.find(rest_.front()) == std::string_view::npos)
      return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool take_word(std::string_view word) {
    if (rest_.substr(0, word.size()) != word)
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
bool continues(scanner& in) { return in.take(":") || in.at_digit(); }

microseconds scan_clock(scanner& in) {
  auto hour = in.number(2);
  auto minute = continues(in) ? in.number(2) : 0;
  auto second = continues(in) ? in.number(2) : 0;
  auto fraction = in.take(".,") ? in.fraction() : microseconds{0};
  bool ends_day = hour == 24 && minute == 0 && second == 0 && fraction == microseconds{0};
  if ((hour > 23 && !ends_day) || minute > 59 || second > 60)
    in.fail();
  return seconds{hour * 3600 + minute * 60 + second} + fraction;
}

// East of UTC; none given: 0.
seconds scan_offset(scanner& in) {
  if (in.at_end())
    return seconds{0};
  auto blank = in.take(" "); // a plus in a query string arrives so, too
  seconds result{0};
  if (!in.take("Zz") && !in.take_word("UTC") && !in.take_word("GMT")) {
    int64_t sign = in.take("-") ? -1 : 1;
    if (sign > 0 && !in.take("+") && !blank)
      in.fail();
    auto hours = in.number(2);
    auto minutes = continues(in) ? in.number(2) : 0;
    auto rest = continues(in) ? in.number(2) : 0;
    if (hours > 23 || minutes > 59 || rest > 59)
      in.fail();
    result = seconds{sign * static_cast<int64_t>(hours * 3600 + minutes * 60 + rest)};
  }
  in.skip_zone();
  return result;
}

} // namespace

void append_time(std::string& out, timestamp time) {
  auto midnight = date::floor<date::days>(time);
  date::year_month_day day{midnight};
  auto clock = date::make_time(time - midnight);
  char text[] = "0000-00-00T00:00:00.000000Z";
  put_digits(text, static_cast<uint64_t>(static_cast<int>(day.year())), 4);
  put_digits(text + 5, static_cast<unsigned>(day.month()), 2);
  put_digits(text + 8, static_cast<unsigned>(day.day()), 2);
  put_digits(text + 11, static_cast<uint64_t>(clock.hours().count()), 2);
  put_digits(text + 14, static_cast<uint64_t>(clock.minutes().count()), 2);
  put_digits(text + 17, static_cast<uint64_t>(clock.seconds().count()), 2);
  put_digits(text + 20, static_cast<uint64_t>(clock.subseconds().count()), 6);
  out.append(text, sizeof(text) - 1);
}

std::string to_text(timestamp time) {
  std::string out;
  append_time(out, time);
  return out;
}

std::optional<timestamp> parse_time(std::string_view text, timestamp now) {
  if (text.size() > 1 && (text.front() == '+' || text.front() == '-' || text.front() == ' ')) {
    auto distance = parse_duration(text.substr(1));
    if (!distance)
      return std::nullopt;
    return text.front() == '-' ? now - *distance : now + *distance;
  }
  scanner in{text};
  date::year year{static_cast<int>(in.number(4))};
  auto dashed = in.take("-");
  date::month month{in.number(2)};
  if (dashed)
    in.expect("-");
  auto day = year / month / date::day{in.number(2)};
  microseconds clock{0};
  seconds offset{0};
  if (!in.at_end()) {
    in.expect("Tt ");
    clock = scan_clock(in);
    offset = scan_offset(in);
  }
  if (!in.ok() || !in.at_end() || !day.ok() || year < date::year{1970})
    return std::nullopt;
  return date::sys_days{day} + clock - offset;
}

} // namespace overwatch::http
