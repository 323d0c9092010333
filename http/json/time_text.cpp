#include "http/json/time_text.hpp"

#include "config/text/iso_time.hpp"

#include <chrono>

namespace overwatch::http {

namespace {

void put_digits(char* at, uint64_t number, int digits) {
  for (int i = digits - 1; i >= 0; --i, number /= 10)
    at[i] = static_cast<char>('0' + number % 10);
}

} // namespace

void append_time(std::string& out, timestamp time) {
  auto midnight = std::chrono::floor<std::chrono::days>(time);
  std::chrono::year_month_day day{midnight};
  auto clock = std::chrono::hh_mm_ss{time - midnight};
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
  return parse_utc_time(text);
}

} // namespace overwatch::http
