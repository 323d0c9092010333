#pragma once

#include "http/status/public_status.hpp"

#include <string>
#include <string_view>

/// Renders the public status. All text from users is escaped.
namespace overwatch::http {

/// A status without services renders as unknown.
std::string status_html(const public_status& x, std::string_view title);
std::string status_json(const public_status& x, std::string_view title);

/// What a visitor sees while no monitor is published.
std::string unpublished_html(std::string_view title);

/// An SVG image. A long label is shortened.
std::string status_badge(std::string_view label, public_state state);

} // namespace overwatch::http
