#include "config/log/long_work.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch {

TEST(LongWorkTest, IsListedWithItsProgressFromItsFirstSecondToItsEnd) {
  constexpr auto blocks = long_work::effect::blocks_requests;
  const auto start = long_work::clock::now();
  {
    long_work work{"migrating", 100, blocks, start};
    work.advance(10, start + 900ms);
    EXPECT_THAT(list_long_work(blocks), testing::IsEmpty());
    EXPECT_THAT(list_long_work(blocks, 900ms), testing::ElementsAre("migrating: 10 of at most 100 tasks"));
    work.advance(10, start + 1s);
    work.advance(5, start + 2s);
    EXPECT_THAT(list_long_work(blocks), testing::ElementsAre("migrating: 25 of at most 100 tasks"));
    EXPECT_THAT(list_long_work(long_work::effect::in_background), testing::IsEmpty());
  }
  EXPECT_THAT(list_long_work(blocks), testing::IsEmpty());
}

} // namespace overwatch
