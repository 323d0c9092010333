#include "runtime/importers/crontab/crontab_times.hpp"

#include "config/text/strings.hpp"
#include "messages/task.hpp"

#include <algorithm>
#include <bitset>
#include <optional>

namespace overwatch::cli {

namespace {

struct crontab_field {
  std::string_view name;
  unsigned low;
  unsigned high;
  std::string_view value_names; ///< three letters each, the first for `low`
};

enum crontab_position : uint8_t { at_minute, at_hour, at_day, at_month, at_weekday };

constexpr std::array<crontab_field, 5> crontab_fields{{{"minute", 0, 59, ""},
                                                       {"hour", 0, 23, ""},
                                                       {"day of month", 1, 31, ""},
                                                       {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                                       {"day of week", 0, 7, "sunmontuewedthufrisat"}}};

std::optional<unsigned> crontab_number(std::string_view text) {
  constexpr size_t max_digits = 9;
  if (text.empty() || text.size() > max_digits || text.find_first_not_of("0123456789") != std::string_view::npos)
    return std::nullopt;
  return static_cast<unsigned>(std::stoul(std::string{text}));
}

class times_converter {
public:
  times_converter(const std::array<std::string_view, 5>& fields, size_t seed) : fields_{fields}, seed_{seed} {}

  converted_times run() {
    for (at_ = 0; at_ < fields_.size() && result_.error.empty(); ++at_)
      read_field();
    if (!result_.error.empty())
      return result_;
    keep_daylight_saving_rule();
    result_.cron = strings::join(texts_, " ");
    if (!has_a_date())
      result_.error = "it never runs: none of its months has such a day";
    else if (result_.cron.size() > task_limits::label_bytes)
      result_.error = "the time fields have more than " + std::to_string(task_limits::label_bytes) +
                      " bytes: use ranges, or split the line";
    return result_;
  }

private:
  std::string about_field() const {
    constexpr size_t shown_bytes = 40;
    return std::string{crontab_fields[at_].name} + " \"" + std::string{fields_[at_].substr(0, shown_bytes)} + "\": ";
  }

  void fail(const std::string& reason) {
    if (result_.error.empty())
      result_.error = about_field() + reason;
  }

  void note(const std::string& text) { result_.notes.push_back(about_field() + text); }

  void read_field() {
    const auto text = strings::lower(fields_[at_]);
    for (size_t begin = 0; begin <= text.size() && result_.error.empty();) {
      const auto end = std::min(text.find(',', begin), text.size());
      const auto element = text.substr(begin, end - begin);
      texts_[at_] += (begin == 0 ? "" : ",") + (!element.contains('~') ? range(element) : pick(element));
      begin = end + 1;
    }
  }

  unsigned value(std::string_view text) {
    const auto& field = crontab_fields[at_];
    for (size_t i = 0; i < field.value_names.size(); i += 3)
      if (field.value_names.substr(i, 3) == text)
        return field.low + static_cast<unsigned>(i / 3);
    if (const auto number = crontab_number(text); number && *number >= field.low && *number <= field.high)
      return *number;
    fail("expected numbers from " + std::to_string(field.low) + " to " + std::to_string(field.high) +
         (field.value_names.empty() ? "" : " or three-letter names") + ", with * , - or /");
    return field.low;
  }

  // Names stay names. Numbers lose leading zeros.
  static std::string spelled(const std::string& text, unsigned number) {
    return crontab_number(text) ? std::to_string(number) : text;
  }

  // cronie's `a~b`, where either end is optional.
  std::string pick(const std::string& text) {
    const auto tilde = text.find('~');
    const auto low = tilde == 0 ? crontab_fields[at_].low : value(text.substr(0, tilde));
    const auto high = tilde + 1 == text.size() ? crontab_fields[at_].high : value(text.substr(tilde + 1));
    if (low > high) {
      fail("the range runs backwards");
      return {};
    }
    const auto picked = low + (seed_ >> (at_ * 8)) % (high - low + 1);
    values_[at_].set(picked);
    note("the random value is fixed at " + std::to_string(picked));
    return std::to_string(picked);
  }

  std::string range(const std::string& text) {
    const auto& field = crontab_fields[at_];
    const auto slash = text.find('/');
    const auto ends = text.substr(0, slash);
    const auto dash = ends.find('-');
    const auto low = ends == "*" ? field.low : value(ends.substr(0, dash));
    auto high = ends == "*" ? field.high : low;
    auto result = spelled(ends.substr(0, dash), low);
    if (dash != std::string::npos) {
      high = value(ends.substr(dash + 1));
      result += '-' + spelled(ends.substr(dash + 1), high);
    }
    if (at_ == at_weekday && high == 0 && low > 0 && slash == std::string::npos) {
      high = field.high;
      note("the range ends on Sunday, as in cronie; Debian's cron treats it as empty");
    }
    const auto step = slash == std::string::npos ? 1 : crontab_number(text.substr(slash + 1)).value_or(0);
    if (low > high)
      fail("the range runs backwards, so cron never matches it: write two ranges with a comma between");
    else if (step == 0)
      fail("a step must be at least 1");
    else if (slash != std::string::npos && dash == std::string::npos && ends != "*")
      fail("a step needs * or a range, such as " + result + '-' + std::to_string(field.high) + text.substr(slash));
    if (!result_.error.empty())
      return {};
    for (auto i = low; i <= high; i += step)
      values_[at_].set(i);
    if (step <= field.high)
      return slash == std::string::npos ? result : result + '/' + std::to_string(step);
    note("the step is larger than the field, so it matches only " + std::to_string(low));
    // A leading * decides how the two day fields combine.
    return ends == "*" && at_ >= at_day ? "*/" + std::to_string(field.high) : std::to_string(low);
  }

  // Across a clock change, cron runs a line once a day unless its minute or hour begins with *. A schedule does so if
  // its hours are single values. Clocks change between 22:00 and 04:00, so other hours keep their spelling.
  void keep_daylight_saving_rule() {
    const auto& hours = values_[at_hour];
    auto& text = texts_[at_hour];
    const bool cron_is_fixed = fields_[at_minute].front() != '*' && fields_[at_hour].front() != '*';
    const bool schedule_is_fixed = text.find_first_of("*-/") == std::string::npos;
    const bool at_night = hours[22] || hours[23] || hours[0] || hours[1] || hours[2] || hours[3];
    if (!at_night || cron_is_fixed == schedule_is_fixed)
      return;
    if (!cron_is_fixed) {
      text.insert(0, text.substr(0, text.find(',')) + '-');
      return;
    }
    text.clear();
    for (unsigned hour = 0; hour <= crontab_fields[at_hour].high; ++hour)
      if (hours[hour])
        text += (text.empty() ? "" : ",") + std::to_string(hour);
  }

  bool has_a_date() const {
    constexpr std::array<unsigned, 12> month_days{31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    if (fields_[at_day].front() != '*' && fields_[at_weekday].front() != '*') // either field may match
      return true;
    for (size_t month = 1; month <= month_days.size(); ++month)
      for (unsigned day = 1; day <= month_days[month - 1]; ++day)
        if (values_[at_month][month] && values_[at_day][day])
          return true;
    return false;
  }

  std::array<std::string_view, 5> fields_;
  size_t seed_;
  size_t at_ = 0; // the field being read
  std::array<std::string, 5> texts_;
  std::array<std::bitset<64>, 5> values_;
  converted_times result_;
};

} // namespace

converted_times convert_crontab_times(const std::array<std::string_view, 5>& fields, size_t seed) {
  return times_converter{fields, seed}.run();
}

} // namespace overwatch::cli
