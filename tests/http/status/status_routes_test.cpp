#include "messages/error_code.hpp"
#include "tests/http/raw_client.hpp"
#include "tests/http/server_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>
#include <string>

namespace overwatch {

namespace {

class StatusRoutesTest : public server_fixture {
protected:
  void SetUp() override {
    auto& monitor = node->monitors["web"];
    monitor.name = "web";
    monitor.definition.options = {{"public-name", "Shop"}};
    start();
  }

  http_reply visit(const std::string& path, const std::string& headers = {}) {
    return fetch(server->port(), "GET", path, {}, headers);
  }
};

} // namespace

TEST_F(StatusRoutesTest, AnUnreadableStatusIsUnknownAndItsCauseIsWithheld) {
  {
    const std::scoped_lock lock{node->mutex};
    node->error = {ec::unavailable, "", "db7 is unreachable"};
  }
  for (const auto* path : {"/status", "/status/summary.json", "/status/badge.svg?service=Shop"}) {
    EXPECT_THAT(visit(path).body, testing::HasSubstr("unknown")) << path;
    EXPECT_THAT(visit(path).body, testing::Not(testing::HasSubstr("db7"))) << path;
  }
  EXPECT_EQ(visit("/status").status, 503);
}

TEST_F(StatusRoutesTest, VisitorsShareACacheAndEachAddressIsLimited) {
  unsigned served = 0;
  while (served < 5'000 && visit("/status/badge.svg").status == 200)
    ++served;
  EXPECT_GE(served, 300U);
  EXPECT_LT(served, 5'000U);
  const std::scoped_lock lock{node->mutex};
  EXPECT_LT(node->alert_lists.size(), served / 10);
}

TEST_F(StatusRoutesTest, OtherSitesMayEmbedOnlyTheBadge) {
  const std::string image = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: no-cors\r\nSec-Fetch-Dest: image\r\n";
  EXPECT_EQ(visit("/status/badge.svg?service=Shop", image).status, 200);
  EXPECT_EQ(visit("/status/summary.json", image).status, 403);
  EXPECT_EQ(visit("/api/overwatch/monitors", image).status, 403);
}

TEST_F(StatusRoutesTest, ATrailingSlashAndACacheBusterAreAccepted) {
  const auto moved = visit("/status/");
  EXPECT_EQ(moved.status, 307);
  EXPECT_EQ(moved.headers.at("location"), "../status");
  EXPECT_EQ(visit("/status/badge.svg?v=2&service=Shop").status, 200);
}

} // namespace overwatch
