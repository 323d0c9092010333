#pragma once

#include "http/json/query.hpp"
#include "messages/requests.hpp"

#include <string_view>

/// Which tasks are meant: the same conditions for lists and for what is done with many tasks at once.
namespace overwatch::http {

/// Their names.
inline constexpr std::string_view task_conditions =
  "status task_type priority tags assigned_to subsystem context.* origin origin_id workflow created_from created_to "
  "waits_for q search held unique_key fairness_key required_gate pinned_version";

/// True when all conditions were understood.
bool read_conditions(const query& parameters, task_filter& filter, error_list& errors);

/// The same from an object, whose values are texts or lists of texts.
bool read_conditions(const input& in, task_filter& filter);

} // namespace overwatch::http
