#pragma once

#include "messages/inspect_std.hpp"

#include <string>

namespace overwatch {

/// What is stored of an alert. Both parts may grow at their ends.
struct alert_document {
  std::string record; ///< an `alert_record`
  std::string memory; ///< what the health manager goes by
  uint32_t news = 0;  ///< lines at the end of its story that are new in this version of it
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alert_document& x) {
  return f(x.record, x.memory, x.news);
}

} // namespace overwatch
