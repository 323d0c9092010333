#pragma once

#include "actors/health/delivery/receiver_book.hpp"
#include "actors/health/delivery/receiver_view.hpp"
#include "actors/seams/handler.hpp"
#include "actors/seams/notification.hpp"
#include "config/settings/settings.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

/// What of a receiver's configuration decides when it is told.
receiver_rule rule_of(const std::string& name, const receiver_settings& x);

/// The same of all receivers.
std::vector<receiver_rule> receiver_rules(const settings& config);

/// What the configuration means for managed receivers.
receiver_terms receiver_terms_of(const settings& config);

/// Their names and kinds: all that anybody may see of them.
std::map<std::string, std::string> receiver_kinds(const settings& config);

/// Registers the handler of `notification`: brings the message in the payload to its receiver.
void add_notification_handler(handler_registry& registry, const settings& config,
                              std::shared_ptr<const receiver_view> managed = nullptr);

} // namespace overwatch
