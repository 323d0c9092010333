#include "actors/cluster/peer_rules.hpp"

#include "actors/cluster/succession.hpp"

#include <gmock/gmock.h>

using ::testing::HasSubstr;

namespace overwatch::test {

namespace {

hello hello_of_b() {
  hello x;
  x.version = "0.2.0";
  x.cluster = 77;
  x.partitions = 8;
  x.node = "b";
  x.member = 2;
  x.instance = "b1";
  x.address = "b:7000";
  return x;
}

hello_view view_of_a() {
  hello_view x;
  x.node = "a";
  x.instance = "a1";
  x.identity = {1, 77, 8, true};
  x.known = true;
  return x;
}

std::string refusal_text(const hello& theirs, const hello_view& view) { return why_refused(theirs, view).message; }

} // namespace

TEST(PeerRulesTest, MemberOfTheClusterIsWelcome) { EXPECT_EQ(refusal_text(hello_of_b(), view_of_a()), ""); }

TEST(PeerRulesTest, NodeInNoClusterIsWelcome) {
  auto x = hello_of_b();
  x.cluster = x.partitions = 0;
  EXPECT_EQ(refusal_text(x, view_of_a()), "");
  auto view = view_of_a();
  view.identity = {1, 0, 0, false};
  EXPECT_EQ(refusal_text(x, view), "");
  EXPECT_EQ(refusal_text(hello_of_b(), view), "");
}

TEST(PeerRulesTest, AdjacentVersionsOverlap) {
  auto x = hello_of_b();
  x.protocol = protocol_version + 1;
  x.oldest = protocol_version;
  EXPECT_EQ(refusal_text(x, view_of_a()), "");
  x.oldest = protocol_version + 1;
  EXPECT_THAT(refusal_text(x, view_of_a()),
              HasSubstr("supports versions " + std::to_string(protocol_version + 1) + " to " +
                        std::to_string(protocol_version + 1) + " of the cluster protocol"));
  EXPECT_THAT(refusal_text(x, view_of_a()), HasSubstr("\"a\" is too old for a rolling upgrade"));
}

TEST(PeerRulesTest, WhoDoesNotKnowTheFormatOfTheClusterIsRefused) {
  auto x = hello_of_b();
  auto view = view_of_a();
  x.format = newest_format;
  EXPECT_EQ(refusal_text(x, view), "");
  view.format = newest_format + 1;
  EXPECT_THAT(refusal_text(x, view), HasSubstr("upgrade \"b\""));
  x.format = newest_format + 1;
  EXPECT_EQ(refusal_text(x, view), "");
}

TEST(PeerRulesTest, AServerBefore090IsRefusedWithTheFix) {
  auto x = hello_of_b();
  x.oldest = 14;
  x.protocol = 15;
  EXPECT_EQ(refusal_text(x, view_of_a()), "");
  x.version = "0.8.0";
  x.oldest = 10;
  x.protocol = 14;
  EXPECT_EQ(refusal_text(x, view_of_a()),
            "\"b\" (Overwatch 0.8.0) supports versions 10 to 14 of the cluster protocol, \"a\" versions 15 to " +
              std::to_string(protocol_version) +
              ": \"b\" is too old for a rolling upgrade. Stop all servers of the cluster and start them with the newer "
              "release, or upgrade them one release at a time");
}

TEST(PeerRulesTest, OtherClusterIsRefused) {
  auto x = hello_of_b();
  x.cluster = 78;
  EXPECT_THAT(refusal_text(x, view_of_a()), HasSubstr("belong to different clusters"));
}

TEST(PeerRulesTest, BothNodesOfDifferentClustersWordTheSameSentence) {
  auto from_b = hello_of_b();
  from_b.cluster = 78;
  from_b.contents = "no user data";
  auto at_a = view_of_a();
  at_a.contents = "3 tasks";
  auto from_a = hello_of_b();
  from_a.node = at_a.node;
  from_a.instance = at_a.instance;
  from_a.member = at_a.identity.member;
  from_a.contents = at_a.contents;
  const hello_view at_b{"b", "b1", {2, 78, 8, true}, from_b.contents, true, false, first_format, {}};
  EXPECT_EQ(refusal_text(from_b, at_a), refusal_text(from_a, at_b));
  EXPECT_THAT(refusal_text(from_b, at_a),
              HasSubstr(R"(("a" holds 3 tasks; "b" holds no user data): keep the one whose data you want)"));
}

TEST(PeerRulesTest, OtherNumberOfPartitionsIsRefused) {
  auto x = hello_of_b();
  x.partitions = 1;
  EXPECT_THAT(refusal_text(x, view_of_a()), HasSubstr("1 partitions"));
}

TEST(PeerRulesTest, NodeItselfIsNoPeer) {
  auto x = hello_of_b();
  x.instance = "a1";
  EXPECT_THAT(refusal_text(x, view_of_a()), HasSubstr("same process"));
}

TEST(PeerRulesTest, OwnNameElsewhereIsRefused) {
  auto x = hello_of_b();
  x.node = "a";
  EXPECT_THAT(refusal_text(x, view_of_a()), HasSubstr("two nodes are named \"a\""));
}

TEST(PeerRulesTest, CopiedDataDirectoryIsRefused) {
  auto x = hello_of_b();
  x.member = 1;
  EXPECT_THAT(refusal_text(x, view_of_a()), HasSubstr("copy"));
  x.member = 3;
  auto view = view_of_a();
  view.up.push_back({"c", "c1", "c:7000", 3});
  EXPECT_THAT(refusal_text(x, view), HasSubstr("copy"));
}

TEST(PeerRulesTest, SecondNodeOfANameIsRefusedWhileTheFirstIsUp) {
  auto view = view_of_a();
  view.up.push_back({"b", "b0", "elsewhere:7000", 2});
  EXPECT_THAT(refusal_text(hello_of_b(), view), HasSubstr("at elsewhere:7000 and b:7000"));
  view.up.back().instance = "b1"; // the same one, by a new connection
  EXPECT_EQ(refusal_text(hello_of_b(), view), "");
}

TEST(PeerRulesTest, RemovedAndUnknownNamesAreRefusedWithTheWayBack) {
  auto view = view_of_a();
  view.known = false;
  auto new_one = hello_of_b();
  new_one.cluster = 0;
  new_one.partitions = 0;
  EXPECT_THAT(refusal_text(new_one, view), HasSubstr("overwatch cluster add b b:7000"));
  view.known = view.removed = true;
  EXPECT_THAT(refusal_text(hello_of_b(), view), HasSubstr("was removed"));
}

TEST(PeerRulesTest, UnknownNodeOfTheOwnClusterIsWelcome) { // somebody let it in, and this node may be behind
  auto view = view_of_a();
  view.known = false;
  EXPECT_EQ(refusal_text(hello_of_b(), view), "");
  view.identity = {1, 0, 0, false}; // in no cluster itself, it trusts nobody whom it does not know
  EXPECT_NE(refusal_text(hello_of_b(), view), "");
}

TEST(PeerRulesTest, OneOfTwoDialsFirst) {
  EXPECT_EQ(dial_patience("a", "b").count(), 0);
  EXPECT_GT(dial_patience("b", "a").count(), 0);
}

TEST(PeerRulesTest, RedialsAreBounded) {
  EXPECT_EQ(redial_delay(1, 0.5), milliseconds{100});
  EXPECT_EQ(redial_delay(2, 0.5), milliseconds{200});
  EXPECT_EQ(redial_delay(100, 0.5), milliseconds{2'000});
  EXPECT_LT(redial_delay(100, 0), redial_delay(100, 0.9));
}

TEST(SuccessionTest, OnlyALaterRecoveryOfTheSameClusterSucceedsIt) {
  for (const uint64_t old_id : {uint64_t{1}, uint64_t{0x1234'5678'9abc'def0}, uint64_t{INT64_MAX}}) {
    const auto next = successor_of(old_id, 0);
    const auto sibling = successor_of(old_id, 7);
    EXPECT_TRUE(succeeds(next, old_id));
    EXPECT_TRUE(succeeds(successor_of(next, UINT64_MAX), old_id));
    EXPECT_LE(next, uint64_t{INT64_MAX});
    EXPECT_NE(next, sibling);
    for (const auto other : {next, sibling, uint64_t{0}, uint64_t{0x0fed'cba9'8765'4321}}) {
      EXPECT_FALSE(succeeds(old_id, other));
      EXPECT_FALSE(succeeds(other, next));
    }
    EXPECT_FALSE(succeeds(next, 0));
  }
}

} // namespace overwatch::test
