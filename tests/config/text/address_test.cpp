#include "config/text/address.hpp"

#include <gtest/gtest.h>

using namespace overwatch;

TEST(AddressTest, SecretsAreNotShown) {
  EXPECT_EQ(without_secrets("https://me:secret@host:8443/a?b=c"), "https://host:8443/a?b=c");
  EXPECT_EQ(without_secrets("https://token@host"), "https://host");
  EXPECT_EQ(without_secrets("https://host/a?api_key=1&page=2&Password=3#top"),
            "https://host/a?api_key=***&page=2&Password=***#top");
  EXPECT_EQ(without_secrets("https://host/a@b?c"), "https://host/a@b?c") << "that is no user";
  EXPECT_EQ(without_secrets("https://me:p/w@host/"), "https://host/") << "wrong, and a password all the same";
  EXPECT_EQ(without_secrets("tcp://[::1]:80"), "tcp://[::1]:80");
  EXPECT_EQ(without_secrets("/srv/a?token=1"), "/srv/a?token=1") << "a path";
}

TEST(AddressTest, HiddenSecretsCanBeSeen) {
  EXPECT_EQ(with_hidden_secrets("https://me:secret@host:8443/a?key=c"), "https://***@host:8443/a?key=***");
  EXPECT_EQ(with_hidden_secrets("https://host/a"), "https://host/a");
  EXPECT_EQ(with_hidden_secrets("/tmp/agent_*"), "/tmp/agent_*");
}

TEST(AddressTest, HiddenSecretsAreRestoredByTheirPlace) {
  const auto* stored = "https://me:pw@host/a?key=1&page=2&token=3&key=4";
  EXPECT_EQ(with_stored_secrets("https://***@host/b?token=***&key=***&key=***", stored),
            "https://me:pw@host/b?token=3&key=1&key=4");
  EXPECT_EQ(with_stored_secrets("https://you:new@host/a?key=5&key=***", stored), "https://you:new@host/a?key=5&key=4");
  EXPECT_EQ(with_stored_secrets("https://host/a?secret=***", stored), std::nullopt);
  EXPECT_EQ(with_stored_secrets("https://you:***@host/a", stored), std::nullopt);
  EXPECT_EQ(with_stored_secrets("https://***@host/a", "https://host/a"), std::nullopt);
  EXPECT_FALSE(has_hidden_secrets("https://host/***?page=***"));
}

TEST(AddressTest, AServerIsItsSchemeHostAndPort) {
  EXPECT_TRUE(has_same_server("https://***@Host/a?key=***", "https://me:pw@host/b"));
  for (const auto* other : {"http://host/", "https://host:8443/", "https://host.example/", "https://host@other/"})
    EXPECT_FALSE(has_same_server("https://host/", other)) << other;
  EXPECT_TRUE(has_same_server("postgresql://db/shop", "postgresql://db/stock?sslmode=require"));
  EXPECT_FALSE(has_same_server("postgresql://db/shop", "postgresql://db/shop?%68ost=other"));
}

TEST(AddressTest, PasswordsAreTakenOut) {
  std::string address = "postgresql://me:a%40%62:c@host/shop";
  EXPECT_EQ(take_password(address), "a@b:c");
  EXPECT_EQ(address, "postgresql://me@host/shop");
  EXPECT_EQ(take_password(address), "");
  EXPECT_EQ(address, "postgresql://me@host/shop");
  address = "postgresql://host:5432/shop";
  EXPECT_EQ(take_password(address), "");
  address = "postgresql://host/shop?password=a%26b";
  EXPECT_EQ(take_password(address), "a&b");
  EXPECT_EQ(address, "postgresql://host/shop");
  address = "postgresql://host/shop?user=me&password=a&sslmode=require";
  EXPECT_EQ(take_password(address), "a");
  EXPECT_EQ(address, "postgresql://host/shop?user=me&sslmode=require");
}
