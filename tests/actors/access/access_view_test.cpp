#include "actors/access/access_view.hpp"

#include <gtest/gtest.h>

#include <future>

using namespace std::chrono_literals;

namespace overwatch {

namespace {

constexpr timestamp noon{12h};

access_key key(const std::string& name, const std::string& hash) {
  access_key x;
  x.name = name;
  x.hash = hash;
  return x;
}

} // namespace

TEST(AccessViewTest, KnowsNobodyAndIsClosedAtFirst) {
  access_view view;
  EXPECT_FALSE(view.find("", noon));
  EXPECT_EQ(view.mode(), access_mode::closed);
}

TEST(AccessViewTest, FindsKeysByTheirHash) {
  access_view view;
  view.replace({{"a", key("a", "1")}, {"b", key("b", "2")}}, access_mode::open);
  EXPECT_EQ(view.find("2", noon)->name, "b");
  EXPECT_FALSE(view.find("b", noon));
  EXPECT_EQ(view.mode(), access_mode::open);
  view.remove("b");
  view.remove("c");
  EXPECT_FALSE(view.find("2", noon));
  view.put(key("a", "3"));
  EXPECT_FALSE(view.find("1", noon)) << "the name has another secret now";
  EXPECT_EQ(view.find("3", noon)->name, "a");
  view.replace({}, access_mode::closed);
  EXPECT_FALSE(view.find("3", noon));
}

TEST(AccessViewTest, WaitEndsWhenAKeyArrives) {
  access_view view;
  auto has_key = [&] { return view.find("1", noon).has_value(); };
  EXPECT_FALSE(view.wait_for(1ms, has_key));
  auto waiter = std::async(std::launch::async, [&] { return view.wait_for(1h, has_key); });
  view.put(key("a", "1"));
  EXPECT_TRUE(waiter.get());
}

TEST(AccessViewTest, ExpiredKeysDoNotCount) {
  access_view view;
  auto x = key("a", "1");
  x.expires_at = noon;
  view.put(x);
  EXPECT_TRUE(view.find("1", noon - 1us));
  EXPECT_FALSE(view.find("1", noon));
}

} // namespace overwatch
