#pragma once

#include "config/log/log.hpp"

#include <chrono>
#include <string>

namespace overwatch {

/// What one line of the log says.
struct log_record {
  std::chrono::system_clock::time_point time;
  severity level;
  std::string_view component;
  std::string_view message;
  const log_fields& fields;
};

/// A JSON object on one line, without its end: time (RFC 3339, UTC, microseconds), level, component, message, then
/// the fields. A field with one of these four names gets a `_` behind it.
std::string json_line(const log_record& record);

/// For people: local time, level, component, message, `name=value ...`, with colours if wanted.
std::string text_line(const log_record& record, bool colours);

/// Component and message with `name=value ...`, for readers that know time and level by other means.
std::string message_line(const log_record& record);

/// Text without anything that could end a line or control a terminal, cut when it is very long.
std::string one_line(std::string_view text);

} // namespace overwatch
