#pragma once

#include "runtime/monitoring/notify/alert_message.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// The whole mail: headers and a text in UTF-8, as quoted-printable, so that lines of any language get through any
/// server. Lines end in CRLF.
std::string mail_text(const alert_message& x, const std::string& sender, const std::vector<std::string>& recipients);

} // namespace overwatch
