#include "tests/cli/doctor/made_subject.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>
#include <fstream>

namespace overwatch::cli::doctor {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

namespace {

std::string health(const std::string& more) {
  return R"({"node":"n1","version":")" OVERWATCH_VERSION R"(","ready":true,"dispatching":true)" + more + "}";
}

} // namespace

TEST(DoctorNodeTest, ANodeThatIsWellIsDescribed) {
  EXPECT_THAT(found_by(check_node, answering({{"/health", health("")}})),
              ElementsAre("good: n1 responds at http://n1:8765, version " OVERWATCH_VERSION));
}

TEST(DoctorNodeTest, AnActorThatDoesNotAnswerIsNamed) {
  const auto x =
    answering({{"/health", health("")}, {"/actors", R"({"actors":[{"kind":"worker","busy":1,"unanswered":0},
                                {"kind":"scheduler","unanswered":1,"silent_for":["partition 2"]}]})"}});
  EXPECT_THAT(
    found_by(check_node, x),
    ElementsAre(StartsWith("warning: the actor scheduler (partition 2) does not answer"), StartsWith("good")));
}

TEST(DoctorNodeTest, AnEdgeNodeNeedsNoApiAndNoPort) {
  const support::scratch_directory directory;
  std::filesystem::create_directory(directory.path() + "/node.edge");
  auto x = planned_in(directory.path());
  x.process = ::getpid();
  EXPECT_THAT(found_by(check_node, x), ElementsAre(AllOf(StartsWith("note: "), HasSubstr("is an edge node"))));
  EXPECT_THAT(found_by(check_ports, x), testing::IsEmpty());
}

TEST(DoctorNodeTest, SaysWhatIsOddAboutIt) {
  const auto x =
    answering({{"/health", R"({"node":"n1","version":"0.0.9","ready":true,"dispatching":false,"restarts":2})"},
               {"/status", R"({"access":"open"})"}});
  EXPECT_THAT(found_by(check_node, x),
              ElementsAre(StartsWith("good: "), StartsWith("warning: the node is version 0.0.9, but this program is "),
                          HasSubstr("run `overwatch resume`"), HasSubstr("2 times"),
                          HasSubstr("`overwatch access close`")));
}

TEST(DoctorNodeTest, AProblemIsToldInItsOwnWords) {
  EXPECT_THAT(found_by(check_node, answering({{"/health", health(R"(,"problem":"partition 0 has no leader")")}})),
              ElementsAre(StartsWith("good: "), "problem: partition 0 has no leader"));
}

TEST(DoctorNodeTest, ANodeThatDoesNotRunIsStarted) {
  const support::scratch_directory place;
  EXPECT_THAT(found_by(check_node, planned_in(place.path())),
              ElementsAre(AllOf(HasSubstr("and no node is running with the data directory " + place.path()),
                                HasSubstr("`overwatch start --daemon`"))));
}

TEST(DoctorNodeTest, TheLogSaysWhyItEnded) {
  const support::scratch_directory place;
  std::ofstream{place.path() + "/node.log"}
    << "{\"level\":\"info\"}\noverwatch: cannot listen on 127.0.0.1 port 1: why\n";
  EXPECT_THAT(found_by(check_node, planned_in(place.path())),
              ElementsAre(HasSubstr("The last node exited with: cannot listen on 127.0.0.1 port 1: why")));
  std::ofstream{place.path() + "/node.log", std::ios::app} << "{\"message\":\"stopped\"}\n"; // of a later one
  EXPECT_THAT(found_by(check_node, planned_in(place.path())), ElementsAre(HasSubstr("start one with")));
}

TEST(DoctorNodeTest, OneThatRunsAndIsSilentIsNamed) {
  auto x = planned_in("/nonexistent/data");
  x.process = ::getpid();
  EXPECT_THAT(found_by(check_node, x), ElementsAre(AllOf(HasSubstr("process " + std::to_string(::getpid())),
                                                         HasSubstr("it is starting, stopping or"))));
  x.answers.code = exit_code::refused;
  x.answers.problem = "a key is needed";
  EXPECT_THAT(found_by(check_node, x), ElementsAre(HasSubstr("does not respond correctly: a key is needed")));
}

} // namespace overwatch::cli::doctor
