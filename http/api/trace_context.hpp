#pragma once

#include "messages/requests.hpp"

#include <string_view>

namespace overwatch::http {

/// The W3C Trace Context headers of a request; empty when absent.
struct trace_headers {
  std::string_view traceparent;
  std::string_view tracestate;
};

/// Copies them into the task's `context`, unless that has a `traceparent` or no room for two more entries. As the
/// standard requires, an invalid `traceparent` is ignored together with `tracestate`, and a `tracestate` beyond the
/// size of a context value loses whole members from its end.
void add_trace_context(const trace_headers& headers, submission& task);

} // namespace overwatch::http
