#pragma once

#include <string>
#include <string_view>

/// Paths are bytes, JSON is UTF-8.
namespace overwatch {

/// A path or pattern as JSON can hold it: itself, or `file:` with percent signs when it is no UTF-8
/// (`file:///srv/caf%E9`).
std::string path_to_text(const std::string& path);

/// The other way round. A `file:` URL with an absolute path is always read so, also where it need not be one.
std::string path_from_text(const std::string& text);

} // namespace overwatch
