#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace overwatch {

struct scanned_json {
  size_t bytes = 0;        ///< of the value and the white space around it
  bool is_minimal = false; ///< these bytes have no white space outside strings, and no unnecessary escape
};

/// Validates the JSON value at the front of `text` without building a tree; other data may follow it. Returns nothing
/// where `parse_json` would refuse that value, and for a byte order mark. Thread-safe.
std::optional<scanned_json> scan_json(std::string_view text, size_t max_depth);

/// The position of the quote that ends the string which starts at `start`, or `npos`. Validates nothing.
size_t end_of_json_string(std::string_view text, size_t start);

} // namespace overwatch
