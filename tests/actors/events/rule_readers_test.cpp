#include "actors/events/rule_readers.hpp"

#include "messages/codec.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

/// A node whose ring keeps 4 events, and that holds 10 more for rules.
struct reading_node {
  reading_node() { ring.begin(0, applied); }

  void add(size_t count, event_kind kind = event_kind::task_failed) {
    for (size_t i = 0; i < count; ++i) {
      event x;
      x.kind = kind;
      x.cursor = {0, ++applied, 0};
      ring.add(std::move(x));
    }
  }

  void follow(const rule_cursor& cursor) {
    rule_document x{{}, cursor};
    x.record.definition.on = {event_kind::task_failed};
    const auto stored = encode(x);
    readers.follow("a", &stored);
  }

  rule_events_reply read(const std::optional<rule_cursor>& from) {
    return readers.read({"a", {event_kind::task_failed}, from, 3}, ring);
  }

  uint64_t applied = 0;
  rule_readers readers{10, 1 << 20};
  event_ring ring{4, 1 << 20, [this](event&& x) { readers.hold(std::move(x)); }};
};

} // namespace

TEST(RuleReadersTest, UnreadEventsOutliveTheRingOnANodeThatOnlyFollowsTheRule) {
  reading_node x;
  const auto start = x.read({}).cursor;
  x.follow(start);
  x.add(8);
  x.add(100, event_kind::task_created);
  const auto reply = x.read(start);
  ASSERT_EQ(reply.events.size(), 3U);
  EXPECT_EQ(reply.events[0].cursor.index, 1U);
  EXPECT_EQ(reply.cursor.waiting, 8U);
  EXPECT_EQ(reply.cursor.lost, 0U);
}

TEST(RuleReadersTest, TheNextHubHasEachUnreadEventOnceAlthoughEntriesAreAppliedAgain) {
  reading_node before;
  const auto start = before.read({}).cursor;
  before.follow(start);
  before.add(8);
  auto cursor = before.read(start).cursor;
  cursor.pass({0, 1, 0});
  before.follow(cursor);
  before.add(2); // the rule has not counted these
  unread_events saved;
  ASSERT_TRUE(decode(encode(before.readers.unread(before.ring)), saved));

  reading_node after;
  after.readers.inherit(saved);
  after.ring.begin(0, after.applied = 7);
  after.readers.begin(0, 7);
  after.add(3);
  const auto reply = after.read(cursor);
  EXPECT_EQ(reply.events.at(0).cursor.index, 2U);
  EXPECT_EQ(reply.cursor.waiting, 9U);
  EXPECT_EQ(reply.cursor.lost, 0U);
}

TEST(RuleReadersTest, EachEventBeyondTheLimitIsCountedOnce) {
  reading_node x;
  auto cursor = x.read(x.read({}).cursor).cursor;
  x.add(5);
  cursor = x.read(cursor).cursor;
  cursor.pass({0, 1, 0});
  x.add(25);
  for (int i = 0; i < 2; ++i) {
    cursor = x.read(cursor).cursor;
    EXPECT_EQ(cursor.waiting, 14U);
    EXPECT_EQ(cursor.lost, 15U);
  }
}

TEST(RuleReadersTest, ARestartLosesTheWaitingEventsButANodeThatLagsDoesNot) {
  reading_node leader;
  const auto start = leader.read({}).cursor;
  leader.add(3);
  const auto cursor = leader.read(start).cursor;

  reading_node lagging;
  lagging.add(1);
  const auto early = lagging.read(cursor).cursor;
  EXPECT_EQ(early.lost, 0U);
  lagging.add(2);
  EXPECT_EQ(lagging.read(early).events.size(), 3U);

  reading_node restarted;
  restarted.ring.begin(0, 3);
  EXPECT_EQ(restarted.read(cursor).cursor.lost, 3U);
}

TEST(RuleReadersTest, ARuleOfAnEarlierReleaseHasNoCursor) {
  rule_record record;
  record.name = "a";
  rule_document x;
  ASSERT_TRUE(decode(encode(record), x));
  EXPECT_FALSE(x.cursor);
  x.cursor.emplace();
  record = {};
  ASSERT_TRUE(decode(encode(x), record));
  EXPECT_EQ(record.name, "a");
}

} // namespace overwatch::test
