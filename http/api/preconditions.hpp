#pragma once

#include "http/api/router.hpp"

#include <optional>
#include <string>

/// `If-Match` and `If-None-Match` on requests that change a resource (RFC 9110, section 13).
namespace overwatch::http {

inline bool has_preconditions(const request& x) { return !x.if_match.empty() || !x.if_none_match.empty(); }

/// `current`: the resource's entity tag with its quotes; nothing if it does not exist. `subject` names it in messages.
/// Returns `invalid` for a malformed header, and a failure with status 412 for a condition that is false.
failure evaluate_preconditions(const request& x, const std::optional<std::string>& current, const std::string& subject);

/// The failure that has status 412.
failure precondition_failed(std::string message);

} // namespace overwatch::http
