#pragma once

#include "runtime/monitoring/notify/alert_message.hpp"

#include <string>
#include <string_view>

/// What people read, perhaps at night: what, where, since when, how bad, what was tried, and how to see more. Plain
/// text without any markup; the formats of receivers escape it.
namespace overwatch {

/// One line: `Critical: disk /srv on db1`.
std::string title_of(const alert_message& x);

/// The names of all alerts if there are several, then one block of lines for each, with an empty line between two. What
/// does not fit into `max_bytes` is counted instead: first the blocks, then the names.
std::string text_of(const alert_message& x, size_t max_bytes);

/// The lines about one alert, without its headline and with the cause first. With the address of the web UI, they
/// include a link.
std::string details_of(const alert_record& x, const std::string& web_ui = {}, const alert_context& context = {});

/// The address of the alert or its run in the web UI; empty if there is none.
std::string link_of(const alert_record& x, const std::string& web_ui);

/// `Critical: disk /srv on db1`
std::string headline_of(const alert_record& x);

/// Without line breaks and other control characters, valid UTF-8, at most `max_bytes`.
std::string one_line(std::string_view text, size_t max_bytes = 500);

/// Valid UTF-8 whose only control characters are line feeds.
std::string printable_lines(std::string_view text);

/// At most `max_bytes` of UTF-8, with an ellipsis where something is missing.
std::string shortened(std::string_view text, size_t max_bytes);

} // namespace overwatch
