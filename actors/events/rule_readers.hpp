#pragma once

#include "actors/events/event_ring.hpp"
#include "actors/events/unread_events.hpp"
#include "actors/interfaces/actors.hpp"

#include <deque>
#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// The rules as readers of a node's events. It follows their stored cursors, and holds the events that they have not
/// evaluated when the ring evicts them. Every server does so, because any of them may be the next leader.
class rule_readers {
public:
  rule_readers() = default;
  rule_readers(size_t max_events, size_t max_bytes) : max_events_{max_events}, max_bytes_{max_bytes} {}

  /// What the next hub needs in order to continue.
  unread_events unread(const event_ring& ring) const;

  /// Continues where an earlier hub has ended. The events of a partition count from its `begin` on.
  void inherit(unread_events x);

  /// The events of the partition's entries after `index` will be added to the ring, even if they were inherited too.
  void begin(partition_id partition, uint64_t index);

  /// Takes a rule's stored document; null: the rule was removed.
  void follow(const std::string& rule, const std::string* document);

  /// Takes an event that the ring has evicted. Beyond the limits, the oldest one is lost.
  void hold(event&& x);

  /// The rules that want this new event. Each is returned once after a `read`.
  std::vector<std::string> wake_for(const event& x);

  rule_events_reply read(const rule_events_request& x, const event_ring& ring);

private:
  struct reader {
    std::vector<event_kind> kinds;
    rule_cursor cursor;
    uint64_t dropped = 0; // of its events after `cursor.counted_to`
    bool is_asleep = false;
  };
  using named_reader = std::map<std::string, reader>::value_type;

  static bool is_unread(const named_reader& by, const event& x);
  bool is_unread(const event& x) const;
  named_reader& set(const std::string& rule, const std::vector<event_kind>& kinds, const rule_cursor& cursor);
  void drop_oldest();
  void release_read_events();

  size_t max_events_ = 0;
  size_t max_bytes_ = 0;
  std::map<std::string, reader> readers_;
  std::deque<event> held_; // older than all events in the ring
  size_t bytes_ = 0;
  std::map<partition_id, std::vector<event>> inherited_; // of the partitions that have not begun
};

} // namespace overwatch
