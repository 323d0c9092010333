#pragma once

#include "actors/seams/probe.hpp"
#include "runtime/monitoring/monitors/http_look.hpp"

#include <map>
#include <string>

namespace overwatch::monitors {

/// What a monitor requires of an HTTP response. Empty members require nothing. A JSON path is a list of member names
/// and array indexes separated by dots: `checks.0.status`.
struct http_expectations {
  status_ranges statuses;
  std::string text;                                ///< must occur in the body
  std::string absent_text;                         ///< must not occur in the body
  std::map<std::string, std::string> headers;      ///< by name: text that the value must contain
  std::map<std::string, std::string> json_fields;  ///< by path: the value; empty: anything but null
  std::map<std::string, std::string> json_metrics; ///< by metric name: the path of a number, boolean or array
  bool loose_json = false;                         ///< the option `loose-json`

  bool needs_body() const {
    return !text.empty() || !absent_text.empty() || !json_fields.empty() || !json_metrics.empty();
  }
};

/// Sets `result.problem` to the first expectation that `response` does not meet, and adds the JSON metrics. `result` is
/// `unreachable` if the outcome depends on the part of the body that was not read. Requires `response.status`.
void evaluate_response(const http_expectations& expected, const http_look& response, probe_finding& result);

} // namespace overwatch::monitors
