#pragma once

#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/secrets.hpp"
#include "runtime/monitoring/notify/transfer.hpp"

#include <string_view>

namespace overwatch {

/// Turns the HTTP response of a receiver of this kind into one of three results:
/// - accepted, which needs the service's own confirmation if it has one;
/// - a pause (`again`, perhaps with `retry_after`);
/// - refused.
///
/// The `problem` of the last two has the service's reason. No text contains one of the `secrets`.
delivery classify_reply(std::string_view kind, const web_reply& reply, const receiver_secrets& secrets);

} // namespace overwatch
