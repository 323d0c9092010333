#include "actors/events/alert_events.hpp"

#include "actors/state/documents/alert_document.hpp"
#include "messages/codec.hpp"

#include <algorithm>

namespace overwatch {

namespace {

event_kind kind_of(alert_step x) {
  switch (x) {
  case alert_step::raised:
    return event_kind::alert_raised;
  case alert_step::resolved:
    return event_kind::alert_resolved;
  default:
    return event_kind::alert_changed;
  }
}

} // namespace

alert_news news_of_alert(std::string_view value) {
  alert_news result;
  alert_document document;
  if (!decode(value, document) || document.news == 0 || !decode(document.record, result.alert))
    return result;
  const auto& story = result.alert.story;
  auto count = std::min<size_t>(document.news, story.size());
  result.lines.assign(story.end() - static_cast<std::ptrdiff_t>(count), story.end());
  return result;
}

std::vector<event> events_of_alert(const document_change& x) {
  std::vector<event> result;
  if (x.kind != document_kind::alert || !x.value)
    return result;
  auto news = news_of_alert(*x.value);
  for (const auto& line : news.lines) {
    auto& one = result.emplace_back();
    one.kind = kind_of(line.step);
    one.alert = news.alert.id;
    one.message = to_string(news.alert.id) + ' ' + std::string{name_of(news.alert.severity)} + ' ';
    if (one.kind == event_kind::alert_changed)
      one.message += std::string{name_of(line.step)} + ": ";
    one.message += line.text;
  }
  return result;
}

} // namespace overwatch
