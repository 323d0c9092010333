#pragma once

#include "messages/worker.hpp"

#include <caf/error.hpp>

#include <string>
#include <string_view>
#include <vector>

/// Which named app serves a task type. The first one whose worker registers the type owns it until an operator changes
/// or deletes its KV key, so the type stays protected while the app has no worker.
namespace overwatch::http {

struct service;

/// Followed by the task type, it names the KV key whose value is the owner's name.
inline constexpr std::string_view type_owner_prefix = "overwatch/type-owners/";

/// Makes `app` the owner of those types that have none. `ec::conflict` if another app owns one of them. An app
/// without a name owns none. Blocks.
caf::error claim_task_types(service& s, const std::string& app, const std::vector<served_type>& types);

} // namespace overwatch::http
