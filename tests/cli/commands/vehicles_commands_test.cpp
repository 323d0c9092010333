#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

namespace {

const std::string van_report = R"json({"connection_status":"connected","timestamp":"2026-11-22T05:06:16Z",
  "adapter":"ELM327 v1.5","protocol":"ISO 15765-4 (CAN 11/500)","battery_voltage":14.1,"vin":"1D4GP00R55B123456",
  "malfunction_lamp":true,
  "diagnostic_codes":[{"code":"P0301","description":"cylinder 1 misfires","unit":"7E8"}],
  "pending_codes":[{"code":"P0420","description":"evil \u001b[2J","unit":"7E8"}],
  "permanent_codes":[{"code":"P0301","description":"cylinder 1 misfires","unit":"7E8"}],
  "readiness":{"misfire":true,"evaporative_system":false},
  "live_data":{"engine_rpm":812.25,"fuel_system":["closed loop","not there"],"coolant_temp":90.0},
  "freeze_frames":[{"unit":"7E8","frame":0,"code":"P0301","live_data":{"engine_rpm":2400.0,"engine_load":71.7647}}],
  "units":{"engine_rpm":"rpm","coolant_temp":"C","engine_load":"%"},
  "control_units":[{"unit":"7E8","name":"ECM","calibration_ids":["56028949AC"]},
    {"unit":"7E9","live_data":{"coolant_temp":91.0}}],
  "notes":["the battery is charged"]
})json";

/// A node whose tasks end so; `log`: entries.
void give_task(stub_node& node, const std::string& status, const std::string& result, const std::string& log = "",
               const std::string& id = "t1") {
  const auto task = R"({"id":")" + id + R"(","status":")" + status +
                    R"(","task_type":"obd2_diagnostic","error":{"kind":"failure","message":"no adapter"},"result":)" +
                    result + "}";
  node.on("GET /vehicles", {200, R"({"vehicles":[{"name":"van"}]})"});
  node.on("GET /vehicles/van", {200, R"({"name":"van"})"});
  node.on("POST /tasks", {200, R"({"id":")" + id + R"(","status":"queued"})"});
  for (const auto* wait : {"", "?wait=1", "?wait=30"})
    node.on("GET /tasks/" + id + wait, {200, task});
  node.on("GET /tasks/" + id + "/logs?after=0", {200, R"({"entries":[)" + log + "]}"});
}

boost::json::value payload_sent(const stub_node& node) {
  return boost::json::parse(node.last("POST /tasks").body).at("payload");
}

} // namespace

TEST(VehiclesCommandsTest, AReportTellsAMechanicTheCodesFirst) {
  stub_node node;
  give_task(node, "completed", van_report);
  const auto run = run_command({"vehicles", "diagnose", "van", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(payload_sent(node), boost::json::parse(R"({"action":"diagnose","vehicle":"van"})"));
  EXPECT_EQ(run.out, R"(connected, 14.1 V, ISO 15765-4 (CAN 11/500), ELM327 v1.5
VIN 1D4GP00R55B123456
the check engine light is on

CODE   STATE              MEANING
P0301  stored, permanent  cylinder 1 misfires
P0420  pending            evil \x1b[2J

MONITOR             SINCE CODES WERE CLEARED
misfire             ready
evaporative system  not ready

VALUE               NOW                     AT P0301
engine_rpm          812.25 rpm              2400 rpm
fuel_system         closed loop, not there
coolant_temp        90 C
engine_load                                 71.765 %
coolant_temp (7E9)  91 C

CONTROL UNIT  NAME  CALIBRATION  NUMBER
7E8           ECM   56028949AC

note: the battery is charged
)");
}

TEST(VehiclesCommandsTest, JsonIsTheReportAlone) {
  stub_node node;
  give_task(node, "completed", van_report);
  const auto run = run_command({"vehicles", "diagnose", "--json", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(boost::json::parse(run.out), boost::json::parse(van_report));
  EXPECT_EQ(payload_sent(node), boost::json::parse(R"({"action":"diagnose","vehicle":"van"})"));
}

TEST(VehiclesCommandsTest, AVehicleThatDoesNotAnswerIsAnExitCode) {
  stub_node node;
  give_task(node, "completed",
            R"({"connection_status":"ignition off","battery_voltage":12.4,"problem":"switch the ignition on"})");
  const auto off = run_command({"vehicles", "diagnose", "van", "--url", node.url()});
  EXPECT_EQ(off.code, 1);
  EXPECT_EQ(off.out, "ignition off, 12.4 V\nswitch the ignition on\n");
  stub_node other;
  give_task(other, "failed", "null");
  const auto none = run_command({"vehicles", "diagnose", "van", "--url", other.url()});
  EXPECT_EQ(none.code, 1);
  EXPECT_THAT(none.out, HasSubstr("no adapter"));
}

TEST(VehiclesCommandsTest, NoTaskWaitsForAVehicleThatIsNotThere) {
  for (const auto& [vehicles, code] :
       {std::pair{R"({"vehicles":[]})", 4}, {R"({"vehicles":[{"name":"van"},{"name":"car"}]})", 2}}) {
    stub_node node;
    node.on("GET /vehicles", {200, vehicles});
    for (const auto* command : {"diagnose", "live", "clear"}) {
      EXPECT_EQ(run_command({"vehicles", command, "--url", node.url()}).code, code) << command;
      EXPECT_EQ(run_command({"vehicles", command, "vam", "--url", node.url()}).code, 4) << command;
    }
    for (const auto& x : node.requests())
      EXPECT_EQ(x.method, "GET");
  }
}

TEST(VehiclesCommandsTest, NothingStoredIsToldFromNothingKnown) {
  stub_node node;
  give_task(node, "completed", R"({"connection_status":"connected","diagnostic_codes":[],"live_data":{}})");
  EXPECT_EQ(run_command({"vehicles", "diagnose", "--url", node.url()}).out, "connected\nno trouble codes\n");
  stub_node other;
  give_task(other, "completed", R"({"connection_status":"connected","live_data":{}})");
  EXPECT_EQ(run_command({"vehicles", "diagnose", "--url", other.url()}).out,
            "connected\nno ECU reported its stored trouble codes\n");
}

TEST(VehiclesCommandsTest, ShowHasTheReportToo) {
  stub_node node;
  give_task(node, "completed", van_report, "", "019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  const auto run = run_command({"show", "019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64", "--url", node.url()});
  EXPECT_THAT(run.out, HasSubstr("P0301  stored, permanent  cylinder 1 misfires\n"));
}

TEST(VehiclesCommandsTest, AloneItListsWhatTheNodeHas) {
  stub_node node;
  node.on("GET /vehicles", {200, R"({"vehicles":[
    {"name":"van","node":"garage","adapter":"tcp:127.0.0.1:35000","connection_status":"connected",
     "timestamp":"2026-11-22T05:06:16Z","battery_voltage":12.65,"diagnostic_codes":[{"code":"P0301"},{"code":"P0420"}]},
    {"name":"car","node":"garage","adapter":"can:can0"}]})"});
  const auto run = run_command({"vehicles", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(run.out, HasSubstr("van      2026-11-22 05:06:16 UTC  connected     P0301, P0420  12.65 V  garage  tcp"));
  EXPECT_THAT(run.out, HasSubstr("  not read yet  "));
  EXPECT_EQ(run.out, run_command({"vehicles", "list", "--url", node.url()}).out);
}

TEST(VehiclesCommandsTest, AVehicleWhoseNodeIsAwayStaysInTheList) {
  stub_node node;
  node.on("GET /vehicles", {200, R"({"vehicles":[
    {"name":"van","node":"far","present":false,"adapter":"can:can0","connection_status":"connected"},
    {"name":"car","node":"garage","present":true,"adapter":"can:can0","connection_status":"ignition off"}]})"});
  const auto run = run_command({"vehicles", "--url", node.url()});
  EXPECT_THAT(run.out, HasSubstr("  node unreachable  "));
  EXPECT_THAT(run.out, HasSubstr("  ignition off  "));
  EXPECT_THAT(run.out, Not(HasSubstr("connected")));
}

TEST(VehiclesCommandsTest, RawPrintsWhatTheAdapterSays) {
  stub_node node;
  give_task(node, "completed",
            R"({"answers":[{"line":"ATRV","answer":"12.4V"},{"line":"0902","answer":"014\r0:490201314434\r\n"}]})");
  const auto run = run_command({"vehicles", "raw", "van", "ATRV", "0902", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(payload_sent(node), boost::json::parse(R"({"action":"raw","vehicle":"van","lines":["ATRV","0902"]})"));
  EXPECT_EQ(run.out, "> ATRV\n12.4V\n> 0902\n014\n0:490201314434\n");
}

TEST(VehiclesCommandsTest, RawSendsNothingThatChangesAVehicle) {
  stub_node node;
  for (const auto* line : {"04", "ATPP 0C SV 23", "", "010C\r04", "2F1234"}) {
    const auto run = run_command({"vehicles", "raw", "van", "ATRV", line, "--url", node.url()});
    EXPECT_EQ(run.code, 2) << line;
    EXPECT_THAT(run.err, HasSubstr("was not sent")) << line;
  }
  EXPECT_EQ(run_command({"vehicles", "raw", "van", "--url", node.url()}).code, 2);
  EXPECT_TRUE(node.requests().empty());
}

TEST(VehiclesCommandsTest, TheCommandLineIsJudgedBeforeAnythingIsOpened) {
  for (const auto& wrong :
       std::vector<std::vector<std::string>>{{"diagnose", "--adapter", "van"},
                                             {"diagnose", "--adapter", ""},
                                             {"diagnose", "van", "--adapter", "can:can0"},
                                             {"live", "--adapter", "can:can0", "--values", "speeed"},
                                             {"live", "--adapter", "can:can0", "--every", "often"},
                                             {"raw", "--adapter", "can:can0", "04"}}) {
    auto arguments = wrong;
    arguments.insert(arguments.begin(), "vehicles");
    EXPECT_EQ(run_command(arguments).code, 2) << testing::PrintToString(arguments);
  }
}

// -- live ----------------------------------------------------------------------

namespace {

const std::string two_readings =
  R"({"sequence":1,"time":"2026-11-22T05:06:16Z","level":"info","message":"connected","data":null},
     {"sequence":2,"time":"2026-11-22T05:06:17Z","level":"info","message":"r",
      "data":{"engine_rpm":{"value":800.0,"unit":"rpm"},"fuel_type":{"value":"a, \"b\""}}},
     {"sequence":3,"time":"2026-11-22T05:06:18Z","level":"info","message":"r",
      "data":{"engine_rpm":{"value":812.5,"unit":"rpm"},"coolant_temp":{"value":90.0,"unit":"C"}}})";

command_run watch_van(const std::vector<std::string>& more, bool terminal = false) {
  stub_node node;
  give_task(node, "completed", R"({"readings":2})", two_readings);
  std::vector<std::string> arguments{"vehicles", "live", "van", "--for", "2s", "--url", node.url()};
  arguments.insert(arguments.end(), more.begin(), more.end());
  run_options options;
  options.terminal = terminal;
  auto run = run_command(arguments, options);
  EXPECT_EQ(run.code, 0) << run.err;
  const auto payload = payload_sent(node);
  EXPECT_EQ(payload.at("action").as_string(), "live");
  EXPECT_EQ(payload.at("every").as_string(), "1000ms");
  EXPECT_EQ(payload.at("for").as_string(), "2000ms");
  return run;
}

} // namespace

TEST(VehiclesCommandsTest, LivePrintsALineForEachReading) {
  EXPECT_EQ(watch_van({}).out, "05:06:17 UTC  engine_rpm 800 rpm  fuel_type a, \"b\"\n"
                               "05:06:18 UTC  engine_rpm 812.5 rpm  coolant_temp 90 C\n");
}

TEST(VehiclesCommandsTest, LiveWritesTablesForOtherPrograms) {
  const auto usual = watch_van({"--csv"});
  EXPECT_EQ(usual.out, "time,engine_rpm,fuel_type\n"
                       "2026-11-22T05:06:17.000000Z,800,\"a, \"\"b\"\"\"\n"
                       "2026-11-22T05:06:18.000000Z,812.5,\n");
  EXPECT_THAT(usual.err, HasSubstr("coolant_temp first appeared after the header"));
  const auto named = watch_van({"--csv", "--values", "coolant_temp,engine_rpm", "--values", "fuel_type"});
  EXPECT_THAT(named.out, HasSubstr("time,coolant_temp,engine_rpm,fuel_type\n2026-11-22T05:06:17.000000Z,,800,"));
  EXPECT_EQ(named.err, "");
}

TEST(VehiclesCommandsTest, LiveWritesObjects) {
  const auto out = watch_van({"--json"}).out;
  const auto first = boost::json::parse(out.substr(0, out.find('\n')));
  EXPECT_EQ(first.at("time").as_string(), "2026-11-22T05:06:17.000000Z");
  EXPECT_EQ(first.at("values").at("engine_rpm").at("unit").as_string(), "rpm");
}

TEST(VehiclesCommandsTest, ALiveTableStaysInPlaceAndIsLeftThere) {
  const auto out = watch_van({}, true).out;
  const auto end = out.rfind("\x1b[?1049l");
  ASSERT_NE(end, std::string::npos);
  EXPECT_EQ(out.find("\x1b[?1049h"), out.rfind("\x1b[?1049h"));
  const auto left = out.substr(end);
  EXPECT_THAT(left, HasSubstr("engine_rpm    812.5  rpm     800     812.5\n"));
  EXPECT_THAT(left, Not(HasSubstr("Ctrl-C")));
  EXPECT_THAT(left, HasSubstr("fuel_type\n")); // it was not measured the last time
}

// -- clearing --------------------------------------------------------------------

namespace {

/// A node that reads `van` in task r1 and clears it in c1.
void give_clearing(stub_node& node, const std::string& read = "completed") {
  give_task(node, read, van_report, "", "r1");
  give_task(
    node, "completed",
    R"({"control_units":[{"unit":"7E8","cleared":true},{"unit":"7E9","cleared":false,"problem":"the engine runs"}],
             "diagnostic_codes":[],"permanent_codes":[{"code":"P0301","description":"cylinder 1 misfires","unit":"7E8"}]})",
    "", "c1");
  node.on("POST /vehicles/van/clear", {202, R"({"id":"c1","status":"pending","depends_on":["r1"]})"});
  node.on("POST /tasks/c1/approve", {200, R"({"id":"c1"})"});
  node.on("POST /tasks/c1/cancel", {200, R"({"id":"c1"})"});
}

std::vector<std::string> posted_to(const stub_node& node) {
  std::vector<std::string> result;
  for (const auto& x : node.requests())
    if (x.method == "POST")
      result.push_back(x.target);
  return result;
}

} // namespace

TEST(VehiclesCommandsTest, ClearingShowsTheReportBeforeItIsApproved) {
  stub_node node;
  give_clearing(node);
  const auto run =
    run_command({"vehicles", "clear", "van", "--approve", "--reason", "new coil", "--by", "ann", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(posted_to(node), ElementsAre("/vehicles/van/clear", "/tasks/c1/approve"));
  EXPECT_EQ(boost::json::parse(node.last("POST /tasks/c1/approve").body),
            boost::json::parse(R"({"by":"ann","reason":"new coil","gate":"clear-codes"})"));
  EXPECT_LT(run.out.find("VIN 1D4GP00R55B123456"), run.out.find("ECU 7E8: cleared\n"));
  EXPECT_THAT(run.out, HasSubstr("ECU 7E9: not cleared, the engine runs\n"));
  EXPECT_THAT(run.out, HasSubstr("P0301  permanent  cylinder 1 misfires\n"));
}

TEST(VehiclesCommandsTest, ATerminalIsAskedBeforeCodesAreCleared) {
  for (const auto& [said, then] : {std::pair{"y\n", "/tasks/c1/approve"}, {"\n", "/tasks/c1/cancel"}}) {
    stub_node node;
    give_clearing(node);
    run_options options;
    options.terminal = true;
    options.input = said;
    const auto run = run_command({"vehicles", "clear", "van", "--url", node.url()}, options);
    EXPECT_EQ(run.code, 0) << run.err;
    EXPECT_THAT(posted_to(node), ElementsAre("/vehicles/van/clear", then));
  }
}

TEST(VehiclesCommandsTest, AScriptLeavesTheApprovalToOthers) {
  stub_node node;
  give_clearing(node);
  const auto run = run_command({"vehicles", "clear", "van", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(posted_to(node), ElementsAre("/vehicles/van/clear"));
  EXPECT_THAT(run.out, HasSubstr("overwatch approve c1 --gate clear-codes --reason TEXT\n"));
}

TEST(VehiclesCommandsTest, NothingIsApprovedWithoutAReport) {
  stub_node node;
  give_clearing(node, "failed");
  const auto run = run_command({"vehicles", "clear", "van", "--approve", "--url", node.url()});
  EXPECT_EQ(run.code, 1);
  EXPECT_THAT(posted_to(node), ElementsAre("/vehicles/van/clear"));
  EXPECT_THAT(run.err, HasSubstr("nothing was cleared"));
}

} // namespace overwatch::cli
