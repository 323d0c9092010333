#pragma once

#include "runtime/cli/client/body_flags.hpp"

/// Who does something and why, for changes that people answer for.
namespace overwatch::cli {

/// Adds `--by`. Without it, the field has the login name of whoever runs this program.
void add_author_flag(body_flags& flags, const char* meaning = "Name to record in the history");

/// Adds `--reason` and `--by`.
void add_account_flags(body_flags& flags, bool reason_needed);

/// `body` with the login name as `by`, unless it has that field.
boost::json::object signed_body(boost::json::object body = {});

/// `?by=WHO`, for requests that have no body.
inline std::string author_query() { return '?' + query_text(signed_body()); }

} // namespace overwatch::cli
