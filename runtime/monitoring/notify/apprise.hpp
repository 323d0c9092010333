#pragma once

#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/secrets.hpp"

#include <string>
#include <string_view>

/// Delivery through the program `apprise`.
namespace overwatch {

/// Sends the message to the one service that `secrets.url` names. The URL is in the program's environment, and the text
/// on its standard input. Blocks for at most a minute. A recovery or a reminder is not sent where it would open an
/// incident.
delivery run_apprise(const receiver_secrets& secrets, const alert_message& x, const stop_signal& stop);

/// True if each message to this URL opens an incident of its own.
bool apprise_opens_incidents(std::string_view url);

struct apprise_message {
  std::string title; ///< may be empty
  std::string text;
};

/// The message in a size that Apprise does not truncate for this URL.
apprise_message apprise_message_of(std::string_view url, const alert_message& x);

/// The text as it is passed for this URL. Apprise does not escape text for chat services, so a zero-width space is put
/// into whatever they would read as a mention or a disguised link.
std::string apprise_text(std::string_view url, std::string_view text);

} // namespace overwatch
