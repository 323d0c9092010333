#include "runtime/platform/init_system/start_patience.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

TEST(StartPatienceTest, WhoReadsOrComputesGetsOn) {
  start_patience patience;
  EXPECT_TRUE(patience.gets_on({2s, 0}, 5s));
  EXPECT_TRUE(patience.gets_on({2s, 7}, 5s));
  EXPECT_TRUE(patience.gets_on({3s, 7}, 5s));
}

TEST(StartPatienceTest, WhoOnlyWakesUpNowAndThenDoesNot) {
  start_patience patience;
  patience.gets_on({1s, 7}, 5s);
  EXPECT_FALSE(patience.gets_on({1s, 7}, 5s));
  EXPECT_FALSE(patience.gets_on({1s + 50ms, 7}, 5s));
}

TEST(StartPatienceTest, ThisProcessHasWorked) {
  const auto before = own_work();
  for (volatile unsigned i = 0; own_work().processor <= before.processor; i = i + 1) {
  }
  EXPECT_GT(own_work().processor, before.processor);
}

} // namespace overwatch
