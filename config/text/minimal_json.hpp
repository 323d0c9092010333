#pragma once

#include <cstddef>
#include <string_view>

namespace overwatch {

/// The size of the JSON object or array at the front of `text`, if it is valid, minimal and free of unusual tokens.
/// Otherwise 0, which says nothing about its validity: `scan_json` then asks the parser. It converts no numbers, so it
/// is several times faster than that. Thread-safe.
size_t minimal_json_bytes(std::string_view text, size_t max_depth);

} // namespace overwatch
