#pragma once

#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/secrets.hpp"

#include <string>
#include <string_view>

/// Delivery through the program `apprise`.
namespace overwatch {

/// Sends the message to the one service that `secrets.url` names. The URL is in the program's environment, and the text
/// on its standard input. Blocks for at most a minute. A recovery is not sent where it would open an incident.
delivery run_apprise(const receiver_secrets& secrets, const alert_message& x, const stop_signal& stop);

/// The text as it is passed for this URL. Apprise does not escape text for chat services, so a zero-width space is put
/// into whatever they would read as a mention or a disguised link.
std::string apprise_text(std::string_view url, std::string_view text);

} // namespace overwatch
