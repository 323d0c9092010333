#include "http/auth/sessions.hpp"

#include <gtest/gtest.h>

using namespace overwatch::http;

TEST(SessionsTest, AnIdleSessionEnds) {
  sessions all;
  sessions::clock::time_point start{std::chrono::hours{1'000}};
  auto secret = all.open("key", start);
  auto later = start + sessions::max_idle;
  EXPECT_EQ(all.find(secret, later), "key");
  EXPECT_EQ(all.find(secret, later + sessions::max_idle), "key") << "it was used";
  EXPECT_EQ(all.find(secret, later + 3 * sessions::max_idle), "");
  EXPECT_EQ(all.find("", start), "");
}

TEST(SessionsTest, ASecretIsKeptAsItsHash) {
  EXPECT_EQ(hash_of_secret("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}
