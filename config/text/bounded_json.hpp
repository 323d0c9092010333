#pragma once

#include "config/text/json.hpp"

#include <cstdint>

namespace overwatch {

/// Where a document holds the user's own data, which is stored or passed on but not interpreted.
enum class user_data : uint8_t {
  in_members, ///< under `payload`, `metadata`, `result`, `parameters`, `context` or `data`, at any depth
  whole       ///< the document itself
};

/// `parse_json` for input from clients: the tree takes at most about five times the size of `text` plus 5 MiB. (With
/// `parse_json`, `[0,0,...]` takes 36 times its size.)
///
/// Dense user data is accepted. Beyond its share of the memory it stays compact text inside its container, which
/// `append_json` writes back; duplicate keys in that text are kept. The first 64 members of a user data object, and the
/// members that Overwatch reads (`vehicle`, `priority`, ...), remain in the tree. A document that is too dense outside
/// its user data is refused.
std::optional<syntax_error> parse_bounded_json(std::string_view text, const boost::json::storage_ptr& memory,
                                               boost::json::value& out, user_data where = user_data::in_members,
                                               size_t max_depth = usual_json_depth);

/// The members of one name and depth. The members of the document's own object have the depth 1.
struct opaque_members {
  std::string_view name;
  size_t depth = 1;
};

/// The same for user data that is only passed on. Where such a member is a large object or array in minimal form, it is
/// validated and stays text as a whole: the tree has its kind, but none of its entries.
std::optional<syntax_error> parse_bounded_json(std::string_view text, const boost::json::storage_ptr& memory,
                                               boost::json::value& out, const opaque_members& opaque);

} // namespace overwatch
