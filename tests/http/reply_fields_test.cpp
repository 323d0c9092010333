#include "tests/http/server_fixture.hpp"

#include <array>

using namespace overwatch;

namespace {

class ReplyFieldsTest : public server_fixture {
protected:
  void SetUp() override { start(); }
};

} // namespace

TEST_F(ReplyFieldsTest, WhatWasReadCanBeChangedAndStored) {
  const std::vector<std::array<const char*, 3>> definitions{
    {"/gates/manual", R"({"kind":"manual","open":false})", "description"},
    {"/gates/approval", R"({"kind":"approval"})", "description"},
    {"/gates/health", R"({"kind":"health","condition":{"metric":"cpu_percent","above":90}})", "description"},
    {"/gates/window", R"({"kind":"window","windows":[{"from":"22:00","to":"06:00"}]})", "description"},
    {"/schedules/one", R"({"interval":"1h","task":{"name":"n"}})", "description"},
    {"/rules/one", R"({"condition":"false","make":"return {}"})", "description"},
    {"/monitors/one", R"({"kind":"filesystem","target":"/tmp"})", "description"},
    {"/silences/one", R"({"monitor":"web","reason":"r","ends_at":"+2h"})", "reason"},
  };
  for (const auto& [path, body, field] : definitions) {
    SCOPED_TRACE(path);
    ASSERT_EQ(call("PUT", path, body).status, 200);
    auto read = json_of(call("GET", path)).as_object();
    read[field] = "changed";
    const auto stored = call("PUT", path, boost::json::serialize(read));
    EXPECT_EQ(stored.status, 200) << stored.body;
    EXPECT_EQ(json_of(call("GET", path)).at(field).as_string(), "changed");

    read["colour"] = "red";
    const auto refused = call("PUT", path, boost::json::serialize(read));
    EXPECT_EQ(refused.status, 422);
    EXPECT_THAT(refused.body, testing::HasSubstr("/colour"));
  }
}

TEST_F(ReplyFieldsTest, AGateThatWasReadDoesNotRepeatTheAuthorAndReasonOfItsLatestChange) {
  const auto latest_change_after = [&](const boost::json::object& changes) {
    EXPECT_EQ(call("PUT", "/gates/g", R"({"open":false,"by":"ann","reason":"freeze"})").status, 200);
    auto read = json_of(call("GET", "/gates/g")).as_object();
    for (const auto& change : changes)
      read[change.key()] = change.value();
    const auto stored = json_of(call("PUT", "/gates/g", boost::json::serialize(read)));
    return boost::json::serialize(boost::json::array{stored.at("open"), stored.at("by"), stored.at("reason")});
  };
  EXPECT_EQ(latest_change_after({{"open", true}}), R"([true,null,null])");
  EXPECT_EQ(latest_change_after({{"open", true}, {"reason", "thaw"}}), R"([true,null,"thaw"])");
  EXPECT_EQ(latest_change_after({{"open", true}, {"by", "bob"}}), R"([true,"bob",null])");

  const auto written = json_of(call("PUT", "/gates/g", R"({"open":false,"by":"bob"})"));
  EXPECT_EQ(written.at("by").as_string(), "bob");
}
