#include "actors/events/resource_metrics.hpp"

#include "http/transport/http_metrics.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <sys/wait.h>

using namespace overwatch;
using testing::HasSubstr;

namespace {

metric_reading reading(std::string metric, std::optional<double> value, std::string unit) {
  metric_reading x;
  x.metric = std::move(metric);
  x.value = value;
  x.unit = std::move(unit);
  return x;
}

resource_state resource(std::string id, std::vector<metric_reading> readings) {
  resource_state x;
  x.monitor = "m";
  x.resource_type = "disk";
  x.resource_id = std::move(id);
  x.node = "n1";
  x.status = health_status::degraded;
  x.readings = std::move(readings);
  return x;
}

std::string text_of(const std::vector<resource_state>& x) { return http::prometheus_text(families_of(x)); }

const std::string labels = R"({monitor="m",node="n1",resource_id="/",resource_type="disk"})";

} // namespace

TEST(ResourceMetricsTest, SpeaksInBaseUnits) {
  auto text = text_of({resource("/", {reading("used_percent", 50, "%"), reading("free_mb", 2, "MB"),
                                      reading("latency_ms", 250, "ms"), reading("certificate_days", 2, "days"),
                                      reading("running", 3, ""), reading("cpu_percent", std::nullopt, "%")})});
  EXPECT_THAT(text, HasSubstr("overwatch_resource_used_ratio" + labels + " 0.5\n"));
  EXPECT_THAT(text, HasSubstr("overwatch_resource_free_bytes" + labels + " 2097152\n"));
  EXPECT_THAT(text, HasSubstr("overwatch_resource_latency_seconds" + labels + " 0.25\n"));
  EXPECT_THAT(text, HasSubstr("overwatch_resource_certificate_seconds" + labels + " 172800\n"));
  EXPECT_THAT(text, HasSubstr("overwatch_resource_running" + labels + " 3\n"));
  EXPECT_THAT(text, HasSubstr(R"(resource_type="disk",status="degraded"} 1)"));
  EXPECT_THAT(text, testing::Not(HasSubstr("cpu")));
}

TEST(ResourceMetricsTest, ReadingsOfOneNameStandTogetherAndDiffer) {
  auto families = families_of({resource("/", {reading("used_mb", 1, "MB"), reading("used_bytes", 5, "bytes")}),
                               resource("/var", {reading("used_mb", 2, "MB")})});
  ASSERT_EQ(families.size(), 2u); // beside the statuses
  EXPECT_EQ(families[1].name, "overwatch_resource_used_bytes");
  ASSERT_EQ(families[1].samples.size(), 3u);
  EXPECT_EQ(families[1].samples[1].labels.at("metric"), "used_bytes");
}

TEST(ResourceMetricsTest, PrometheusAcceptsWhateverMonitorsRead) {
  std::vector<metric_reading> readings;
  for (const auto* name : {"cpu_percent", "status", "queue.depth-total", "heapUsed", "requests_count", "ms", "99th",
                           "open files", "ein Wort mit \xC3\xBC", "gauge", "free_mb", "load_1m", "time_sum"})
    for (const auto* unit : {"", "%", "MB", "ms", "days", "km/h",
                             "\xC2\xB0"
                             "C",
                             "tasks"})
      readings.push_back(reading(name, 1.5, unit));
  auto text = text_of({resource("a \"quoted\"\\ id\nin two lines", readings), resource("other", readings)});
  auto* pipe = popen("promtool check metrics >&2", "w");
  ASSERT_NE(pipe, nullptr);
  fwrite(text.data(), 1, text.size(), pipe);
  auto status = WEXITSTATUS(pclose(pipe));
  if (status == 127)
    GTEST_SKIP() << "promtool is not installed";
  EXPECT_EQ(status, 0) << text;
}
