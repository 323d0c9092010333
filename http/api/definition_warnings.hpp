#pragma once

#include "http/api/service.hpp"

#include <string>
#include <vector>

namespace overwatch::http {

/// What is valid but probably not meant in a schedule, rule or monitor. `definition` is its JSON in a response.
std::vector<std::string> warnings_about(service& s, const json::value& definition);

} // namespace overwatch::http
