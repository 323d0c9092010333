#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class SeriesRouteTest : public server_fixture {
protected:
  void SetUp() override { start(); }
};

const std::string series_path = "/metrics/series?";
const std::string good_series = "resource=disk%2F%2Fvar&name=used_percent";

} // namespace

TEST_F(SeriesRouteTest, AsksForTheResourceAndTheRange) {
  auto reply = call("GET", series_path + good_series + "&from=2026-12-20T10:00:00Z&to=2026-12-20T11:00:00Z&step=5m");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto value = json_of(reply);
  EXPECT_EQ(value.at("resource").as_string(), "disk//var");
  EXPECT_EQ(value.at("step").to_number<double>(), 300);
  EXPECT_TRUE(value.at("full_at").is_null());
  EXPECT_EQ(value.at("points").at(0).at("time").as_string(), "2026-12-20T10:00:00.000000Z");
}

TEST_F(SeriesRouteTest, NamesMembersThatAreDown) {
  auto value = json_of(call("GET", series_path + good_series));
  EXPECT_TRUE(value.at("partial").as_bool());
  EXPECT_EQ(boost::json::serialize(value.at("unreachable_nodes")), R"(["b"])");
}

TEST_F(SeriesRouteTest, NamesTheParameterThatIsWrong) {
  const std::vector<std::pair<std::string, std::string>> cases{
    {"name=used_percent", "resource"},
    {"resource=disk&name=used_percent", "resource"},
    {"resource=disk%2F%2Fvar", "name"},
    {good_series + "&from=yesterday", "from"},
    {good_series + "&from=2026-12-20&to=2026-12-19", "from"},
    {good_series + "&step=often", "step"},
  };
  for (const auto& [parameters, field] : cases) {
    auto reply = call("GET", series_path + parameters);
    EXPECT_EQ(reply.status, 422) << parameters;
    EXPECT_EQ(error_field(reply), field) << parameters;
  }
}
