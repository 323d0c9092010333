#include "actors/events/rule_readers.hpp"

#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

bool is_after(const event_position& position, const event_cursor& x) {
  const auto* seen = position.find(x.partition);
  return seen != nullptr && *seen < x;
}

// True while a replica of this node has not applied everything up to `position`.
bool is_ahead_of(const event_position& position, const event_position& newest) {
  return std::ranges::any_of(position.cursors, [&](const event_cursor& x) {
    const auto* here = newest.find(x.partition);
    return here == nullptr || here->index < x.index;
  });
}

} // namespace

// A rule's own tasks do not trigger it.
bool rule_readers::is_unread(const named_reader& by, const event& x) {
  const auto& kinds = by.second.kinds;
  return std::ranges::find(kinds, x.kind) != kinds.end() && is_after(by.second.cursor.position, x.cursor) &&
         (!x.spec || x.spec->origin.kind != origin_kind::rule || x.spec->origin.id != by.first);
}

bool rule_readers::is_unread(const event& x) const {
  return std::ranges::any_of(readers_, [&](const named_reader& by) { return is_unread(by, x); });
}

rule_readers::named_reader& rule_readers::set(const std::string& rule, const std::vector<event_kind>& kinds,
                                              const rule_cursor& cursor) {
  auto& named = *readers_.try_emplace(rule).first;
  auto& x = named.second;
  if (!(x.cursor.counted_to == cursor.counted_to))
    x.dropped = 0; // the newer count includes them
  x.kinds = kinds;
  x.cursor = cursor;
  return named;
}

unread_events rule_readers::unread(const event_ring& ring) const {
  unread_events result;
  for (const auto& [rule, x] : readers_)
    result.rules[rule] = {x.kinds, x.cursor};
  const auto add = [&](const event& x) {
    if (is_unread(x))
      result.events.push_back(x);
  };
  for (const auto& [partition, events] : inherited_)
    std::ranges::for_each(events, add);
  std::ranges::for_each(held_, add);
  for (auto number = ring.first(); number != ring.end(); ++number)
    add(ring.at(number));
  return result;
}

void rule_readers::inherit(unread_events x) {
  for (const auto& [rule, reading] : x.rules)
    set(rule, reading.kinds, reading.cursor);
  for (auto& one : x.events)
    inherited_[one.cursor.partition].push_back(std::move(one));
}

void rule_readers::begin(partition_id partition, uint64_t index) {
  if (auto inherited = inherited_.extract(partition))
    for (auto& x : inherited.mapped())
      if (x.cursor.index <= index)
        hold(std::move(x));
}

void rule_readers::follow(const std::string& rule, const std::string* document) {
  if (rule_document x; document != nullptr && decode(*document, x) && x.cursor)
    set(rule, x.record.definition.on, *x.cursor);
  else
    readers_.erase(rule);
  release_read_events();
}

void rule_readers::hold(event&& x) {
  if (!is_unread(x))
    return;
  bytes_ += bytes_of(x);
  held_.push_back(std::move(x));
  while (held_.size() > max_events_ || bytes_ > max_bytes_) {
    for (auto& by : readers_)
      if (is_unread(by, held_.front()) && is_after(by.second.cursor.counted_to, held_.front().cursor))
        ++by.second.dropped;
    drop_oldest();
  }
}

void rule_readers::drop_oldest() {
  bytes_ -= bytes_of(held_.front());
  held_.pop_front();
}

void rule_readers::release_read_events() {
  while (!held_.empty() && !is_unread(held_.front()))
    drop_oldest();
}

std::vector<std::string> rule_readers::wake_for(const event& x) {
  std::vector<std::string> result;
  for (auto& by : readers_)
    if (by.second.is_asleep && is_unread(by, x)) {
      by.second.is_asleep = false;
      result.push_back(by.first);
    }
  return result;
}

rule_events_reply rule_readers::read(const rule_events_request& x, const event_ring& ring) {
  const auto newest = ring.newest();
  if (!x.from)
    return {{}, {newest, newest, 0, 0}};
  auto& by = set(x.rule, x.kinds, *x.from);
  auto& cursor = by.second.cursor;
  ring.complete(cursor.position);
  rule_events_reply reply;
  uint64_t found = 0;
  auto missing = cursor.waiting;
  auto visit = [&](const event& one) {
    if (!is_unread(by, one))
      return;
    if (found++ < x.limit)
      reply.events.push_back(one);
    if (missing > 0 && !is_after(cursor.counted_to, one.cursor))
      --missing;
  };
  std::ranges::for_each(held_, visit);
  for (auto number = ring.first_unseen(cursor.position); number != ring.end(); ++number)
    visit(ring.at(number));
  cursor.waiting = found;
  (is_ahead_of(cursor.counted_to, newest) ? cursor.waiting : cursor.lost) += missing;
  cursor.lost += std::exchange(by.second.dropped, 0);
  for (const auto& end : newest.cursors)
    cursor.counted_to.advance(end);
  if (cursor.waiting == 0)
    cursor.position = cursor.counted_to;
  by.second.is_asleep = true;
  reply.cursor = cursor;
  return reply;
}

} // namespace overwatch
