#include "runtime/tasks/obd2/diagnostic.hpp"

#include "tests/handlers/attempt.hpp"
#include "tests/tasks/obd2/told_node.hpp"
#include "tests/vehicles/told_vehicle.hpp"

#include <boost/json.hpp>
#include <caf/actor_system_config.hpp>
#include <gmock/gmock.h>

namespace overwatch::obd2 {

using testing::HasSubstr;
using vehicles::connection;

namespace {

namespace json = boost::json;

class DiagnosticTest : public testing::Test {
protected:
  DiagnosticTest() {
    vehicle.answers["04"] = {"7E8 44", "7E9 44"};
    vehicle.answers["010C"] = {"7E8 410C0000"};
    vehicle.answers["010D"] = {"7E8 410D00", "7E9 410D00"};
    options.node = "n1";
    options.vehicles["van"].adapter = "tcp:127.0.0.1:35000";
    options.adapters = std::make_shared<buses>(system, [this](const std::string&, const vehicles::stop_check&) {
      return std::make_unique<vehicles::told_vehicle>(vehicle);
    });
  }

  outcome run(const std::string& payload, std::vector<parent_result> parents = {}, bool with_gate = false) {
    auto spec = std::make_shared<task_spec>();
    spec->id = id;
    if (with_gate)
      spec->required_gates = {std::string{clear_codes_gate}};
    attempt_context ctx{spec, std::make_shared<const std::string>(payload), {1, 1}, stop, report, std::move(parents),
                        node};
    return run_diagnostic(ctx, options);
  }

  /// As the task that a clearing one depends on.
  parent_result read_before() {
    auto how = run("{}");
    EXPECT_EQ(how.kind, violation::none) << how.message;
    return {"read", id, task_status::completed, std::make_shared<const std::string>(how.result)};
  }

  caf::actor_system_config config;
  caf::actor_system system{config};
  vehicles::told vehicle = vehicles::van();
  diagnostic_options options;
  std::shared_ptr<told_node> node = std::make_shared<told_node>();
  std::shared_ptr<cancellation> stop = std::make_shared<cancellation>();
  std::shared_ptr<attempt_report> report = std::make_shared<attempt_report>();
  task_id id = task_id_generator{1}.next(now(), 0);
};

} // namespace

TEST_F(DiagnosticTest, TheReportIsTheResultAndTheNewestOfTheVehicle) {
  auto how = run(R"({"vehicle": "van"})");
  ASSERT_EQ(how.kind, violation::none) << how.message;
  auto result = json::parse(how.result);
  EXPECT_EQ(result.at("connection_status"), "connected");
  EXPECT_EQ(result.at("vehicle"), "van");
  EXPECT_EQ(result.at("diagnostic_codes").at(0).at("code"), "P0301");
  EXPECT_FALSE(result.as_object().contains("memory"));
  EXPECT_THAT(lines_at(report->take(), log_level::warning), HasSubstr("stored P0301"));
  auto kept = json::parse(node->keys.at("obd2/report/van").value);
  EXPECT_EQ(kept.at("node"), "n1");
  EXPECT_EQ(kept.at("report"), result);
}

TEST_F(DiagnosticTest, WhatWasLearnedOutlivesTheNode) {
  run("{}");
  EXPECT_EQ(vehicle.connected_with, "");
  options.adapters = std::make_shared<buses>(system, [this](const std::string&, const vehicles::stop_check&) {
    return std::make_unique<vehicles::told_vehicle>(vehicle);
  });
  run("{}");
  EXPECT_EQ(vehicle.connected_with, "ISO 15765-4 (CAN 11/500)");
}

TEST_F(DiagnosticTest, IgnitionOffIsAnAnswerAndNoAdapterIsNone) {
  run("{}");
  vehicle.state = connection::ignition_off;
  vehicle.problem = "switch the ignition on";
  auto off = run("{}");
  ASSERT_EQ(off.kind, violation::none) << off.message;
  EXPECT_EQ(json::parse(off.result).at("connection_status"), "ignition off");
  auto kept = json::parse(node->keys.at("obd2/report/van").value).as_object();
  EXPECT_EQ(kept.at("newest").at("connection_status"), "ignition off");
  EXPECT_EQ(kept.at("report").at("vin"), "1D4GP00R55B123456") << "the last one in which the vehicle spoke";
  vehicle.state = connection::no_adapter;
  vehicle.problem = "nothing answers";
  auto away = run("{}");
  EXPECT_EQ(away.kind, violation::exception);
  EXPECT_TRUE(away.retryable);
  EXPECT_EQ(away.message, "nothing answers");
  vehicle.state = connection::connected;
  run("{}");
  EXPECT_FALSE(json::parse(node->keys.at("obd2/report/van").value).as_object().contains("newest"));
}

TEST_F(DiagnosticTest, LiveValuesAreLinesOfTheLog) {
  auto how = run(R"({"action": "live", "values": ["coolant_temp"], "every": 0.01, "for": "50ms"})");
  ASSERT_EQ(how.kind, violation::none) << how.message;
  EXPECT_EQ(json::parse(how.result).at("newest").at("coolant_temp").at("unit"), "C");
  auto lines = report->take().lines;
  ASSERT_FALSE(lines.empty());
  EXPECT_EQ(lines.front().message, "coolant_temp 83 C");
  EXPECT_EQ(json::parse(lines.front().data).at("coolant_temp").at("value").to_number<double>(), 83);
}

TEST_F(DiagnosticTest, ATaskWhoseLeaseHasEndedSendsNothing) {
  stop->let_run_for(std::chrono::seconds{0});
  EXPECT_EQ(run("{}").kind, violation::exception);
  EXPECT_THAT(vehicle.asked, testing::IsEmpty());
}

TEST_F(DiagnosticTest, LiveValuesEndWithTheLeaseOrTheTask) {
  constexpr auto endless = R"({"action": "live", "values": ["coolant_temp"], "every": 0.01})";
  stop->let_run_for(std::chrono::hours{1});
  vehicle.on_question = [this](const std::string& question) {
    if (question == "0105")
      stop->let_run_for(std::chrono::seconds{0});
  };
  EXPECT_THAT(run(endless).result, HasSubstr("readings"));
  stop = std::make_shared<cancellation>();
  vehicle.on_question = [this](const std::string& question) {
    if (question == "0105")
      stop->request(cancellation::cause::cancelled);
  };
  EXPECT_THAT(run(endless).result, HasSubstr("readings"));
}

TEST_F(DiagnosticTest, RawLinesNeverChangeTheVehicle) {
  EXPECT_EQ(run(R"({"action": "raw", "lines": ["ATRV"]})").kind, violation::none);
  auto how = run(R"({"action": "raw", "lines": ["ATRV", "04"]})");
  EXPECT_EQ(how.kind, violation::exception);
  EXPECT_FALSE(how.retryable);
  EXPECT_EQ(how.result, "") << "nobody has asked the vehicle whether it is there";
  EXPECT_EQ(vehicle.said.size(), 1u);
}

TEST_F(DiagnosticTest, CodesAreClearedOnceAndOnlyWhenAPersonApprovedTheReport) {
  constexpr auto clear = R"({"vehicle": "van", "action": "clear"})";
  auto before = read_before();
  EXPECT_THAT(run(clear, {before}).message, HasSubstr("does not require the gate"));
  EXPECT_THAT(run(clear, {}, true).message, HasSubstr("does not depend on a completed report"));
  EXPECT_THAT(run(clear, {before}, true).message, HasSubstr("has not been approved"));
  EXPECT_EQ(vehicle.times("04"), 0u);
  node->is_approved = true;
  auto how = run(clear, {before}, true);
  EXPECT_EQ(how.kind, violation::none) << how.message;
  EXPECT_EQ(vehicle.times("04"), 1u);
  auto again = run(clear, {before}, true);
  EXPECT_EQ(again.kind, violation::exception);
  EXPECT_FALSE(again.retryable);
  EXPECT_EQ(vehicle.times("04"), 1u);
}

TEST_F(DiagnosticTest, TheNewestReportIsOfAfterTheClearing) {
  auto before = read_before();
  node->is_approved = true;
  auto kept_codes = [this] {
    return json::parse(node->keys.at("obd2/report/van").value).at("report").at("diagnostic_codes").as_array().size();
  };
  EXPECT_EQ(kept_codes(), 1u);
  vehicle.on_question = [this](const std::string& question) {
    if (question == "04")
      vehicle.answers["03"] = {"7E8 4300", "7E9 4300"};
  };
  auto how = run(R"({"action": "clear"})", {before}, true);
  EXPECT_EQ(how.kind, violation::none) << how.message;
  EXPECT_EQ(kept_codes(), 0u);
}

TEST_F(DiagnosticTest, AnotherVehicleOnTheAdapterKeepsItsCodes) {
  auto before = read_before();
  node->is_approved = true;
  vehicle.answers["0902"] = {"7E8 4902013144344750303052353542393939393939"};
  auto how = run(R"({"action": "clear"})", {before}, true);
  EXPECT_THAT(how.message, HasSubstr("differs from the one in the report"));
  EXPECT_EQ(vehicle.times("04"), 0u);
}

TEST_F(DiagnosticTest, ARunningEngineKeepsTheCodesForGood) {
  auto before = read_before();
  node->is_approved = true;
  vehicle.answers["010C"] = {"7E8 410C0C80"};
  auto how = run(R"({"action": "clear"})", {before}, true);
  EXPECT_EQ(how.kind, violation::exception);
  EXPECT_FALSE(how.retryable);
  EXPECT_EQ(vehicle.times("04"), 0u);
}

} // namespace overwatch::obd2
