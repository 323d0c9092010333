#include "http/transport/packing.hpp"
#include "http/transport/request_body.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::HasSubstr;

namespace {

class RequestCostTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  static std::string copies(const std::string& entry, size_t count) {
    std::string out = entry;
    for (size_t i = 1; i < count; ++i)
      out.append(",").append(entry);
    return out;
  }

  static std::string unknown_fields(size_t count) {
    std::string out;
    for (size_t i = 0; i < count; ++i)
      out += (i == 0 ? "{\"" : ",\"") + std::to_string(i) + "\":0";
    return out + '}';
  }
};

} // namespace

TEST_F(RequestCostTest, BodiesThatNeedNoKeyAreSmall) {
  const std::string body(http::small_body_bytes + 1, ' ');
  EXPECT_EQ(call("POST", "/access/session", body).status, 413);
  EXPECT_EQ(call("POST", "/access/session", http::pack(body), "Content-Encoding: gzip\r\n").status, 413);
  EXPECT_EQ(call("POST", "/access/session", body.substr(1)).status, 400);
}

TEST_F(RequestCostTest, EveryApiRefusesJsonThatIsTooDense) {
  auto body = R"({"name":"n","tags":[)" + copies("0", 150'000) + "]}";
  for (const auto* path :
       {"/api/overwatch/tasks", "/api/overwatch/tasks/batch", "/api/overwatch/import", "/api/overwatch/workflows",
        "/api/overwatch/monitors/values", "/mcp", "/api/tasks", "/api/v1/tasks"})
    EXPECT_THAT(fetch(server->port(), "POST", path, body).body, HasSubstr("too many values")) << path;
}

TEST_F(RequestCostTest, ADensePayloadOfTheMaximumSizeIsStoredUnchanged) {
  auto payload = R"({"x":[)" + copies("0", (task_limits::payload_bytes - 7) / 2) + "]}";
  auto reply = call("POST", "/tasks", R"({"name":"n","payload":)" + payload + '}');
  ASSERT_EQ(reply.status, 200) << reply.body.substr(0, 300);
  EXPECT_NE(reply.body.find(payload), std::string::npos);
}

TEST_F(RequestCostTest, ErrorsStayInProportionToTheRequest) {
  auto reply = call("POST", "/tasks", unknown_fields(20'000));
  EXPECT_EQ(reply.status, 422);
  EXPECT_THAT(reply.body, HasSubstr("(and 20000 more)"));
  EXPECT_LT(call("POST", "/tasks", "{\"" + std::string(100'000, '/') + "\":0}").body.size(), 10'000u);
  auto batch = json_of(call("POST", "/tasks/batch", '[' + copies(unknown_fields(3), 101) + ']'));
  EXPECT_EQ(batch.at("tasks").at(99).at("error").at("errors").as_array().size(), 4u);
  const auto& brief = batch.at("tasks").at(100).at("error");
  EXPECT_THAT(brief.at("message").as_string().c_str(), HasSubstr("/0: unknown field"));
  ASSERT_EQ(brief.at("errors").as_array().size(), 1u);
  EXPECT_TRUE(brief.at("errors").at(0).at("allowed").as_array().empty());
}

// Each element repeats the name in the query that such an array becomes.
TEST_F(RequestCostTest, ALongNameIsNotRepeatedForEachElementOfAnArray) {
  auto conditions = "{\"" + std::string(10'000, 'n') + "\":[" + copies("\"x\"", 10'000) + "]}";
  EXPECT_THAT(call("POST", "/tasks/bulk", R"({"action":"cancel","filter":)" + conditions + '}').body,
              HasSubstr("bytes of parameters"));
  auto message = R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"list_tasks","arguments":)";
  EXPECT_THAT(call("POST", "/mcp", message + conditions + "}}").body, HasSubstr("bytes of parameters"));
}
