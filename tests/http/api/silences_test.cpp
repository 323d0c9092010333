#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class SilencesTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  silence stored(const std::string& name) {
    std::lock_guard lock{node->mutex};
    return node->silences.at(name).what;
  }
};

} // namespace

TEST_F(SilencesTest, HoldForATimeOrInHours) {
  auto reply = call("PUT", "/silences/upgrade", R"({"monitor":"web*","resource_type":"service","resource_id":null,
    "metric":"latency_ms","node":"n1","reason":"upgrade","by":"ann","ends_at":"+2h"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto x = stored("upgrade");
  EXPECT_EQ(x.monitor, "web*");
  EXPECT_EQ(x.metric, "latency_ms");
  EXPECT_EQ(x.node, "n1");
  EXPECT_EQ(*x.ends_at - x.starts_at, std::chrono::hours{2});
  EXPECT_EQ(json_of(reply).at("active"), boost::json::value(true));
  EXPECT_TRUE(json_of(reply).at("resource_id").is_null());

  auto unnamed = call("POST", "/silences", R"({"monitor":"backup","reason":"nightly","time_zone":"Europe/Berlin",
    "hours":[{"days":["sun"],"from":"02:00","to":"04:00"}]})");
  ASSERT_EQ(unnamed.status, 200) << unnamed.body;
  auto name = std::string{json_of(unnamed).at("name").as_string()};
  EXPECT_FALSE(stored(name).ends_at);
  EXPECT_EQ(stored(name).hours.at(0).days, 0x40);
  EXPECT_EQ(json_of(call("GET", "/silences")).at("silences").as_array().size(), 2u);
  EXPECT_EQ(json_of(call("GET", "/silences/" + name)).at("reason").as_string(), "nightly");
}

TEST_F(SilencesTest, EndWhenTheyAreRemoved) {
  call("PUT", "/silences/s", R"({"reason":"r","ends_at":"+1h"})");
  EXPECT_EQ(call("DELETE", "/silences/s?by=ann").status, 200);
  EXPECT_EQ(node->removers, std::vector<std::string>{"ann"});
  EXPECT_EQ(call("DELETE", "/silences/s").status, 404);
  EXPECT_EQ(call("GET", "/silences/s").status, 404);
}

TEST_F(SilencesTest, NeedAReasonAndAnEnd) {
  const std::vector<std::array<const char*, 2>> wrong{
    {R"({"ends_at":"+1h"})", "/reason"},
    {R"({"reason":"","ends_at":"+1h"})", "/reason"},
    {R"({"reason":"r"})", "/ends_at"},
    {R"({"reason":"r","starts_at":"+2h","ends_at":"+1h"})", "/ends_at"},
    {R"({"reason":"r","ends_at":"soon"})", "/ends_at"},
    {R"({"reason":"r","hours":[5]})", "/hours/0"},
    {R"({"reason":"r","ends_at":"+1h","resource":"x"})", "/resource"},
  };
  for (const auto& [body, field] : wrong) {
    auto reply = call("PUT", "/silences/s", body);
    EXPECT_EQ(reply.status, 422) << body << reply.body;
    EXPECT_EQ(error_field(reply), field) << body;
  }
}

TEST_F(SilencesTest, ReportWhatTheyMatchAndWarnIfItIsNothing) {
  ASSERT_EQ(call("PUT", "/monitors/web", R"({"kind":"service","target":"http://127.0.0.1:1"})").status, 200);
  ASSERT_EQ(call("PUT", "/schedules/offsite", R"({"cron":"0 3 * * *","task":{"name":"copy"}})").status, 200);
  const auto added = [&](const std::string& patterns) {
    return call("POST", "/silences", R"({"reason":"r","ends_at":"+1h",)" + patterns + "}").body;
  };
  const auto has = [](const std::string& text, const char* part) { return text.find(part) != std::string::npos; };
  EXPECT_PRED2(has, added(R"("monitor":"w*")"), R"("count":1,"first":[{"kind":"monitor","name":"web"}]}})");
  EXPECT_PRED2(has, added(R"("resource_type":"schedule","resource_id":"off*")"), R"("name":"offsite"}]}})");
  EXPECT_PRED2(has, added(R"("monitor":"offsite")"), "is not silenced");
  EXPECT_PRED2(has, added(R"("monitor":"wbe")"), "matches no monitor");
  EXPECT_PRED2(has, added(R"("monitor":"web","metric":"latncy")"), "matches no monitor");
  EXPECT_PRED2(has, call("GET", "/silences?matches=true").body, R"("count":0)");
  for (const auto* name : {"/monitors/api", "/monitors/zone"})
    ASSERT_EQ(call("PUT", name, R"({"kind":"heartbeat","interval":60})").status, 200);
  added(R"("monitor":"zone")");
  EXPECT_PRED2(has, call("GET", "/silences?matches=true").body,
               R"("count":1,"first":[{"kind":"monitor","name":"zone"}])");
  const auto* body = R"({"monitor":"wbe","reason":"r","ends_at":"+1h"})";
  const auto plain = call("PUT", "/silences/plain?matches=false", body);
  EXPECT_EQ(plain.status, 200);
  EXPECT_FALSE(has(plain.body, "matches"));
  EXPECT_EQ(error_field(call("POST", "/silences?matches=few", body)), "matches");
}
