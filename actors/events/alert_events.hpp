#pragma once

#include "actors/state/log/change.hpp"
#include "messages/alert.hpp"
#include "messages/event.hpp"

#include <string_view>
#include <vector>

namespace overwatch {

/// A stored alert, and the lines that this version of it adds to its story.
struct alert_news {
  alert_record alert;
  std::vector<alert_entry> lines;
};

/// `value` is that of its document; without lines when it cannot be read.
alert_news news_of_alert(std::string_view value);

/// One for each new line in the story of an alert, without cursor and time; none when the document is no alert.
std::vector<event> events_of_alert(const document_change& x);

} // namespace overwatch
