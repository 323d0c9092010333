#pragma once

#include "http/api/service.hpp"

namespace overwatch::http {

/// Reads the uptime of monitors from the metric history, for one request. Not thread-safe.
class uptime_reader {
public:
  explicit uptime_reader(service& s) : service_{s} {}

  /// A JSON object with the percentages of `day`, `month` and `year`; a period without samples is null.
  /// Empty if the history could not be read, and for all monitors after that or after `time_limit`.
  std::string read(const monitor_record& x);

  /// True if `read` has returned an empty string.
  bool is_incomplete() const { return failed_; }

  static constexpr std::chrono::seconds time_limit{5};

private:
  service& service_;
  std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + time_limit;
  bool failed_ = false;
};

} // namespace overwatch::http
