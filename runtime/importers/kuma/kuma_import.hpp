#pragma once

#include "runtime/importers/kuma/kuma_database.hpp"

#include <boost/json/array.hpp>

namespace overwatch::cli {

struct kuma_remark {
  std::string subject; ///< such as `monitor "Shop"`
  std::string message;
};

struct kuma_definitions {
  boost::json::array monitors;  ///< entries of a definitions file
  boost::json::array receivers; ///< likewise
  std::vector<kuma_remark> omissions;
  std::vector<kuma_remark> changes; ///< imported, but with a difference
};

/// Each monitor, channel, status page and maintenance is converted, or has a remark.
kuma_definitions convert_kuma_database(const kuma_database& database);

} // namespace overwatch::cli
