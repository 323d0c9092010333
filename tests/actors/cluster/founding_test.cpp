#include "actors/cluster/founding.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using founding_kind = founding_decision::kind;

founding_view view_of(std::string node, std::vector<founding_view::peer> up) {
  return {std::move(node), {"a", "b", "c"}, std::move(up)};
}

} // namespace

TEST(FoundingTest, NodeWithoutAListFounds) { EXPECT_EQ(decide_founding({"a", {}, {}}).what, founding_kind::found); }

TEST(FoundingTest, OnlyNodeOfTheListFounds) { EXPECT_EQ(decide_founding({"a", {"a"}, {}}).what, founding_kind::found); }

TEST(FoundingTest, FirstFoundsWhenAllOthersAreUpAndEmpty) {
  EXPECT_EQ(decide_founding(view_of("a", {{"b"}, {"c"}})).what, founding_kind::found);
}

TEST(FoundingTest, FirstWaitsForThoseWhoAreAway) {
  auto x = decide_founding(view_of("a", {{"c"}}));
  EXPECT_EQ(x.what, founding_kind::wait);
  EXPECT_THAT(x.waiting_for, ::testing::StartsWith("b: "));
}

// Somebody that was added by a command is no substitute for one of the list.
TEST(FoundingTest, StrangersDoNotCount) {
  EXPECT_EQ(decide_founding(view_of("a", {{"c"}, {"d"}})).what, founding_kind::wait);
}

TEST(FoundingTest, OthersNeverFound) {
  auto x = decide_founding(view_of("b", {{"a"}, {"c"}}));
  EXPECT_EQ(x.what, founding_kind::wait);
  EXPECT_THAT(x.waiting_for, ::testing::StartsWith("a, the first"));
}

TEST(FoundingTest, EveryoneJoinsAClusterThatExists) {
  for (const auto* node : {"a", "b", "d"}) {
    auto x = decide_founding(view_of(node, {{"c", 77, 8}}));
    EXPECT_EQ(x.what, founding_kind::join) << node;
    EXPECT_EQ(x.cluster, 77U);
    EXPECT_EQ(x.partitions, 8U);
  }
}

TEST(FoundingTest, FirstJoinsRatherThanFounds) {
  EXPECT_EQ(decide_founding(view_of("a", {{"b"}, {"c", 77, 8}})).what, founding_kind::join);
}

TEST(FoundingTest, NobodyJoinsBeforeItHasTriedTheWholeList) {
  auto view = view_of("b", {{"a", 77, 8}});
  view.unchecked = {"c"};
  EXPECT_THAT(decide_founding(view).waiting_for, ::testing::StartsWith("c: "));
}

TEST(FoundingTest, WhileTheFirstIsAwayOnlyAMajorityIsJoined) {
  const auto decide = [](std::vector<founding_view::peer> up) {
    return decide_founding({"d", {"a", "b", "c", "d"}, std::move(up)}).what;
  };
  EXPECT_EQ(decide({{"b", 77, 8, {"a", "c"}}}), founding_kind::wait);
  EXPECT_EQ(decide({{"b", 77, 8, {"a", "c"}}, {"c", 77, 8, {"a", "b"}}}), founding_kind::join);
  EXPECT_EQ(decide({{"b", 77, 8, {"c"}}}), founding_kind::join) << "the first entry was removed";
  EXPECT_EQ(decide({{"a", 77, 8, {"b", "c"}}}), founding_kind::join);
}

TEST(FoundingTest, NobodyChoosesBetweenTwoClusters) {
  auto x = decide_founding(view_of("a", {{"b", 76, 8}, {"c", 77, 8}}));
  EXPECT_EQ(x.what, founding_kind::wait);
  EXPECT_THAT(x.waiting_for, ::testing::HasSubstr("b and c"));
}

} // namespace overwatch::test
