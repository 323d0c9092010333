#pragma once

#include "http/api/route.hpp"

#include <string>

namespace overwatch::http {

/// Removes the members that only the route's response has from a request body, so that a client can store what it has
/// read. The OpenAPI document, which is derived from the tables of fields, says which members those are.
///
/// A body with such a member also loses those that the response has for every `kind`, and the request only for other
/// kinds. Any other body stays as it is, also one that is no JSON. Returns whether the body had such a member.
/// Thread-safe.
bool drop_reply_fields(const route& target, std::string& body);

} // namespace overwatch::http
