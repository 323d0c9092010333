#include "tests/cli/doctor/made_subject.hpp"

namespace overwatch::cli::doctor {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

TEST(DoctorWorkTest, SaysWhatIsOnFire) {
  const auto x = answering({
    {"/status", R"({"uptime":900})"},
    {"/alerts?limit=100",
     R"({"open":2,"alerts":[{"severity":"degraded","message":"disk is 91 %"},{"severity":"critical"}]})"},
    {"/monitors", R"({"monitors":[{"name":"db","status":"no_data","resources":[{"problem":"connection refused"}]},
      {"name":"off","status":"no_data","paused":true,"resources":[]},
      {"name":"task_queue","status":"healthy","resources":[{"readings":[{"name":"oldest_waiting_s","value":7200}]}]}]})"},
    {"/rules", R"({"rules":[{"name":"good","error":null},{"name":"bad","error":"line 1: no"}]})"},
    {"/pools",
     R"({"types_without_handler":["resize","idle"],"pools":[{"task_type":"user_task","node":"a","abandoned":2}]})"},
    {"/stats", R"({"counts":[{"task_type":"resize","status":"queued","count":2},
      {"task_type":"resize","status":"pending","count":1},{"task_type":"resize","status":"failed","count":4},
      {"task_type":"idle","status":"completed","count":5},{"task_type":"user_task","status":"queued","count":1}]})"},
  });
  EXPECT_THAT(
    found_by(check_work, x),
    ElementsAre(
      AllOf(StartsWith("problem: "), HasSubstr("2 open; newest: disk is 91 %")),
      StartsWith("warning: monitor db has no data (connection refused)"),
      StartsWith("warning: rule bad fails: line 1: no"), StartsWith("warning: 2 attempts of user_task on a"),
      StartsWith("warning: no handler or worker for type resize, which has 3 unfinished tasks: attach a worker")));
}

TEST(DoctorWorkTest, WarnsBeyondTheSchedulersLimitsOfScale) {
  auto found_with = [](int queues, int types) {
    std::string names = R"("t")";
    for (int i = 1; i < types; ++i)
      names += R"(,"t)" + std::to_string(i) + '"';
    return found_by(check_work, answering({{"/metrics", R"({"ready_queues":)" + std::to_string(queues) + '}'},
                                           {"/pools", R"({"types_without_handler":[)" + names + "]}"}}));
  };
  EXPECT_THAT(found_with(200, 1'000), testing::IsEmpty());
  EXPECT_THAT(found_with(201, 1'001),
              ElementsAre(AllOf(HasSubstr("201 combinations"), HasSubstr("subsystem and gates")),
                          HasSubstr("task types are declared")));
}

TEST(DoctorWorkTest, WarnsOfANodeWithTooManyPools) {
  std::string pools = R"({"node":"b"})";
  for (int i = 0; i < 5'000; ++i)
    pools += R"(,{"node":"a"},{"node":"b"})";
  EXPECT_THAT(found_by(check_work, answering({{"/pools", R"({"pools":[)" + pools + "]}"}})),
              ElementsAre(StartsWith("warning: node b has 5,001 pools")));
}

TEST(DoctorWorkTest, WarnsOfTooManyMonitors) {
  std::string monitors = R"({"status":"healthy"})";
  for (int i = 0; i < 5'000; ++i)
    monitors += R"(,{"status":"healthy"})";
  EXPECT_THAT(found_by(check_work, answering({{"/monitors", R"({"monitors":[)" + monitors + "]}"}})),
              ElementsAre(StartsWith("warning: 5,001 monitors are defined")));
}

TEST(DoctorWorkTest, ALongWaitIsTold) {
  const auto x = answering({{"/monitors", R"({"monitors":[{"name":"task_queue","status":"healthy",
    "resources":[{"readings":[{"name":"oldest_waiting_s","value":7200}]}]}]})"}});
  EXPECT_THAT(found_by(check_work, x),
              ElementsAre(StartsWith("warning: a task has been waiting for a slot for 2h 00m")));
}

TEST(DoctorWorkTest, AMonitorMaySeeNothingAtFirst) {
  const auto x = answering({{"/status", R"({"uptime":5})"},
                            {"/monitors", R"({"monitors":[{"name":"db","status":"no_data"}]})"},
                            {"/stats", R"({"queue_size":4,"currently_running":1})"}});
  EXPECT_THAT(found_by(check_work, x), ElementsAre("good: no open alerts; 1 task running, 4 waiting"));
}

TEST(DoctorWorkTest, OfManyTheFirstAreNamed) {
  std::string rules;
  for (int i = 0; i < 9; ++i)
    rules += std::string{i == 0 ? "" : ","} + R"({"name":"r","error":"no"})";
  const auto found = found_by(check_work, answering({{"/rules", R"({"rules":[)" + rules + "]}"}}));
  ASSERT_EQ(found.size(), 6u);
  EXPECT_EQ(found.back(), "warning: and 4 more: `overwatch rules` lists them");
}

TEST(DoctorWorkTest, ATypeWithoutAHandlerMayBeServedByEdgeNodes) {
  const auto x = answering({{"/pools", R"({"types_without_handler":["obd2_diagnostic"]})"},
                            {"/stats", R"({"counts":[{"task_type":"obd2_diagnostic","status":"queued","count":3}]})"},
                            {"/edges", R"({"edges":[{"name":"van"}]})"}});
  EXPECT_THAT(found_by(check_work, x), ElementsAre(StartsWith("good: ")));
}

TEST(DoctorWorkTest, AFailingReceiverIsAProblem) {
  const auto x = answering({{"/receivers", R"({"receivers":[{"name":"ops","status":"ok"},
    {"name":"chat","status":"failing","failing_since":"2026-11-22T05:06:00Z","error":"HTTP 404"}]})"}});
  EXPECT_THAT(found_by(check_work, x), ElementsAre(AllOf(StartsWith("problem: receiver chat"), HasSubstr("HTTP 404"))));
}

TEST(DoctorWorkTest, AMonitorOfAPathOnAnArbitraryServerIsNamed) {
  const std::string monitors =
    R"({"monitors":[{"name":"old","kind":"file","target":"/a","node":null,"node_labels":null},
    {"name":"new","kind":"file","target":"/a","home":"a"},{"name":"placed","kind":"file","target":"/a","node":"b"},
    {"name":"fleet","kind":"file","target":"/a","node_labels":{"role":"web"}},
    {"name":"site","kind":"service","target":"https://example.org"}]})";
  EXPECT_THAT(found_by(check_work, answering({{"/monitors", monitors}, {"/cluster", R"({"nodes":[{},{}]})"}})),
              ElementsAre(StartsWith("warning: monitor old checks /a on an arbitrary server")));
  EXPECT_TRUE(found_by(check_work, answering({{"/monitors", monitors}, {"/cluster", R"({"nodes":[{}]})"}})).empty());
}

} // namespace overwatch::cli::doctor
