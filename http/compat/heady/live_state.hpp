#pragma once

#include "http/compat/heady/json.hpp"
#include "http/compat/heady/live_feed.hpp"
#include "messages/requests.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::http::heady {

/// What a new client is told first, by what it can subscribe to.
using live_state = std::map<live_topic, std::vector<live_message>>;

/// Numbers and metrics are left out when there are none.
live_state state_of(const live_feed& feed, const std::map<std::string, service_status>& services,
                    const std::optional<machine_sample>& machine, const std::optional<stats_reply>& stats);

} // namespace overwatch::http::heady
