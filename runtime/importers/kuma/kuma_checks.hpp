#pragma once

#include "runtime/importers/kuma/kuma_database.hpp"

#include <boost/json/object.hpp>

namespace overwatch::cli {

/// The `kind`, `target`, `interval`, `timeout`, `options` and `thresholds` for a row of Kuma's table `monitor`. Adds
/// each difference in behaviour to `changes`. Throws `kuma_omission` if the check cannot be expressed.
boost::json::object convert_kuma_check(const kuma_row& monitor, const kuma_database& database,
                                       std::vector<std::string>& changes);

/// `host:port`, with an IPv6 address in brackets. Throws `kuma_omission` if one of them is invalid.
std::string kuma_endpoint(const std::string& host, int64_t port);

} // namespace overwatch::cli
