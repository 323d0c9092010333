#pragma once

#include "messages/declarations.hpp"

#include <string>
#include <string_view>

/// The schedules that apps declare in their code, as values.
namespace overwatch {

/// The part of a schedule's name that would be its app's.
inline std::string app_in_name(std::string_view schedule) {
  return std::string{schedule.substr(0, schedule.find('.'))};
}

/// Whether the schedule is that of the app in its name. Otherwise it was made by hand.
bool belongs_to_app(const schedule_record& x);

/// Equal for definitions that differ only in their pause, in when they were read, and in what the node notes in them.
std::string content_of(schedule_definition x);

/// With nothing, it removes the mark.
void set_undeclared_time(schedule_definition& x, std::optional<timestamp> since);

/// The schedule as it is kept once no worker declares it.
schedule_definition as_undeclared(const schedule_record& x, timestamp now);

} // namespace overwatch
