#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::HasSubstr;

namespace {

class VehiclesTest : public server_fixture {
protected:
  void SetUp() override {
    options.vehicles["van"].adapter = "tcp:127.0.0.1:35000";
    options.vehicles["van"].description = "white";
    node->labels = {{"vehicle.van", "yes"}, {"vehicle.bus", "yes"}, {"disk", "ssd"}};
    node->keys["obd2/report/bus"] = {
      "obd2/report/bus",
      R"({"vehicle":"bus","node":"test","adapter":"can:can0","description":"","task":"t","memory":{},"report":)"
      R"({"connection_status":"connected","vin":"1D4GP00R55B123456","battery_voltage":12.60,"protocol":"CAN",)"
      R"("diagnostic_codes":[{"code":"P0301"}]}})",
      1, now()};
    start();
  }

  task_record task_with(const std::string& id) {
    std::lock_guard lock{node->mutex};
    return node->tasks.at(*parse_task_id(id));
  }

  task_spec spec_of(const std::string& task) {
    auto reply = call("POST", "/tasks", task);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return task_with(json_of(reply).at("id").as_string().c_str()).spec;
  }
};

using labels = std::map<std::string, std::string>;
using names = std::vector<std::string>;

} // namespace

TEST_F(VehiclesTest, AreThoseOfTheNodesWithWhatWasReadLast) {
  auto reply = call("GET", "/vehicles");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_THAT(reply.body, HasSubstr(R"("battery_voltage":12.60)")) << "numbers stay as they were written";
  auto body = json_of(reply);
  const auto& all = body.at("vehicles").as_array();
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all[0].at("name"), "bus");
  EXPECT_EQ(all[0].at("adapter"), "can:can0");
  EXPECT_EQ(all[0].at("diagnostic_codes").at(0).at("code"), "P0301");
  EXPECT_FALSE(all[0].as_object().contains("protocol"));
  EXPECT_EQ(all[1].at("name"), "van");
  EXPECT_EQ(all[1].at("node"), "test");
  EXPECT_EQ(all[1].at("adapter"), "tcp:127.0.0.1:35000");
  EXPECT_EQ(all[1].at("description"), "white");
  EXPECT_FALSE(all[1].as_object().contains("vin")) << "nothing was read";
}

TEST_F(VehiclesTest, ThoseOfANodeThatIsAwayStay) {
  auto keep = [this](const std::string& vehicle, const std::string& at) {
    auto key = "obd2/report/" + vehicle;
    node->keys[key] = {key,
                       R"({"vehicle":")" + vehicle + R"(","node":")" + at +
                         R"(","report":{"connection_status":"connected","vin":"1"},)"
                         R"("newest":{"connection_status":"ignition off","problem":"turn it on"}})",
                       1, now()};
  };
  {
    std::lock_guard lock{node->mutex};
    keep("truck", "far");
    keep("sold", "test"); // the node is up, and its configuration has it no more
    keep("old", "c");     // the node was removed from the cluster
  }
  auto body = json_of(call("GET", "/vehicles"));
  const auto& all = body.at("vehicles").as_array();
  ASSERT_EQ(all.size(), 3u) << body;
  EXPECT_EQ(all[1].at("name"), "truck");
  EXPECT_EQ(all[1].at("node"), "far");
  EXPECT_EQ(all[1].at("present"), false);
  EXPECT_EQ(all[1].at("connection_status"), "ignition off") << "as it was last";
  EXPECT_EQ(all[1].at("vin"), "1") << "of the last report in which it answered";
  EXPECT_EQ(call("POST", "/vehicles/truck/diagnose").status, 200) << "it is read when the node is back";
  EXPECT_EQ(call("GET", "/vehicles/sold").status, 404);
}

TEST_F(VehiclesTest, OneHasItsReportAndWhatMonitorsKnow) {
  {
    std::lock_guard lock{node->mutex};
    resource_state seen;
    seen.resource_type = "vehicle";
    for (const auto* id : {"bus", "bus/P0301", "business"}) {
      seen.resource_id = id;
      node->monitors["m"].resources.push_back(seen);
    }
  }
  auto bus = json_of(call("GET", "/vehicles/bus"));
  EXPECT_EQ(bus.at("report").at("protocol"), "CAN");
  EXPECT_EQ(bus.at("watched").as_array().size(), 2u);
  EXPECT_TRUE(json_of(call("GET", "/vehicles/van")).at("report").is_null());
  auto nobody = call("GET", "/vehicles/vam");
  EXPECT_EQ(nobody.status, 404);
  EXPECT_THAT(nobody.body, HasSubstr("vehicles { vam { adapter"));
}

TEST_F(VehiclesTest, ReadingRunsAtTheAdapterAndAlone) {
  auto reply = call("POST", "/vehicles/van/diagnose");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto task = task_with(json_of(reply).at("id").as_string().c_str());
  EXPECT_EQ(task.spec.task_type, "obd2_diagnostic");
  EXPECT_EQ(task.spec.placement.labels, (labels{{"vehicle.van", "yes"}}));
  EXPECT_EQ(task.spec.resources.exclusive, names{"obd2:van"});
  EXPECT_EQ(call("POST", "/vehicles/vam/diagnose").status, 404);
}

TEST_F(VehiclesTest, ClearingWaitsForTheReportAndForAPerson) {
  auto reply = call("POST", "/vehicles/van/clear", R"({"by":"ann","reason":"coil replaced"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto clearing = task_with(json_of(reply).at("id").as_string().c_str());
  EXPECT_THAT(clearing.payload, HasSubstr(R"("action":"clear")"));
  EXPECT_EQ(clearing.spec.description, "coil replaced");
  EXPECT_EQ(clearing.spec.context.at("asked_by"), "ann");
  EXPECT_EQ(clearing.spec.required_gates, names{"clear-codes"});
  EXPECT_EQ(clearing.spec.on_closed_gate, gate_policy::wait);
  ASSERT_EQ(clearing.spec.depends_on.size(), 1u);
  EXPECT_THAT(task_with(to_string(clearing.spec.depends_on.front())).payload, HasSubstr(R"("action":"diagnose")"));
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->gates.at("clear-codes").definition.kind, gate_kind::approval);
}

TEST_F(VehiclesTest, TasksArePlacedByWhatTheirPayloadNames) {
  auto named = spec_of(R"({"name":"n","task_type":"obd2_diagnostic","payload":{"vehicle":"van"}})");
  EXPECT_EQ(named.placement.labels, (labels{{"vehicle.van", "yes"}}));
  EXPECT_EQ(named.resources.exclusive, names{"obd2:van"});
  auto address = spec_of(R"({"name":"n","task_type":"obd2_diagnostic","metadata":{"adapter":"tcp:LOCALHOST"}})");
  EXPECT_TRUE(address.placement.empty());
  EXPECT_EQ(address.resources.exclusive, names{"obd2:tcp:127.0.0.1:35000"});
  auto own = spec_of(R"({"name":"n","task_type":"obd2_diagnostic","payload":{"vehicle":"van"},
    "placement":{"node":"a"},"resources":{"exclusive":["x"]}})");
  EXPECT_TRUE(own.placement.labels.empty());
  EXPECT_EQ(own.resources.exclusive, names{"x"});
  auto other = spec_of(R"({"name":"n","payload":{"vehicle":"van"}})");
  EXPECT_TRUE(other.placement.empty());
}
