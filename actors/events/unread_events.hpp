#pragma once

#include "actors/state/documents/rule_document.hpp"
#include "messages/event.hpp"

#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// The events that rules have not evaluated yet, with the position of each rule that reads events.
struct unread_events {
  struct rule {
    std::vector<event_kind> kinds;
    rule_cursor cursor;
  };

  std::map<std::string, rule> rules;
  std::vector<event> events; ///< those of one partition are in order
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unread_events::rule& x) {
  return f(x.kinds, x.cursor);
}
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unread_events& x) {
  return f(x.rules, x.events);
}

/// Passes the unread events from an event hub that has ended to the next one. It is empty while a hub runs.
/// Thread-safe.
class unread_events_slot {
public:
  void put(unread_events x) {
    const std::lock_guard guard{mutex_};
    content_ = std::move(x);
  }

  unread_events take() {
    const std::lock_guard guard{mutex_};
    return std::exchange(content_, {});
  }

private:
  std::mutex mutex_;
  unread_events content_;
};

} // namespace overwatch
