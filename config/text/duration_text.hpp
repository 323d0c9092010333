#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// The duration syntax of the configuration, the command line and the API: `250ms`, `30s`, `5m` or `5min`, `1h30m`,
/// `1 h 30 min`, `1.5h`, `2d`, `1w`, ISO 8601 (`PT1H30M`), or a plain number of seconds. Ignores surrounding whitespace
/// and a leading `+`. Nothing for other text, for a negative duration, and for more than 100 years. Thread-safe.
/// `tests/clients/duration_cases.json` keeps the libraries and the web UI in agreement with it.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);

/// An exact duration for a message: `30 days`, `90 s` or `1500 ms`.
std::string duration_in_words(std::chrono::milliseconds x);

} // namespace overwatch
