#pragma once

#include "runtime/importers/kuma/kuma_database.hpp"

#include <boost/json/object.hpp>

namespace overwatch::cli {

/// The `kind` and `options` of the managed receiver for a row of Kuma's table `notification`. Adds each difference in
/// behaviour to `changes`. Throws `kuma_omission` if no kind fits, or the node would refuse the receiver.
boost::json::object convert_kuma_channel(const kuma_row& notification, std::vector<std::string>& changes);

} // namespace overwatch::cli
