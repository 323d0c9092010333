#pragma once

#include "config/settings/settings.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// Where the API listens: `http.listen`, or `http.address` and `http.port` when that is empty. Entries that cannot be
/// read are left out.
std::vector<std::pair<std::string, uint16_t>> http_addresses(const settings& values);

/// The URL at which programs on this machine find the API.
std::string local_api_url(const settings& values);

/// The URL to tell people: `host_name` is this machine's, for a node that listens on all its addresses.
std::string shown_api_url(const settings& values, const std::string& host_name);

} // namespace overwatch
