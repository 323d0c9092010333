#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace overwatch::monitors {

/// The URL to request for `target`, which starts with `http://` or `https://`. It is percent-encoded as by the URL
/// standard of browsers, so existing escapes stay. Nothing if libcurl cannot parse the result.
std::optional<std::string> request_url(std::string_view target);

} // namespace overwatch::monitors
