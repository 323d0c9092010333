#include "tests/cli/doctor/made_subject.hpp"

namespace overwatch::cli::doctor {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

TEST(DoctorClusterTest, SaysThatAllIsWell) {
  const auto x = answering({{"/cluster", R"({"node":"a","nodes":[{"name":"a","status":"up","version":"1"},
    {"name":"b","status":"up","version":"1"}],"partitions":[{"partition":0,"leader":"a","leads":true,"last_index":9,
    "members":[{"node":"b","match_index":8,"behind":false,"missing_entries":1}]}]})"}});
  EXPECT_THAT(found_by(check_cluster, x), ElementsAre("good: all 2 nodes are up, and all partitions have a leader"));
}

TEST(DoctorClusterTest, AFollowerReportsTheLeadersVerdictOrThatItHasNone) {
  const auto x = answering({{"/cluster", R"({"node":"b","nodes":[],"partitions":[
    {"partition":0,"leader":"a","members":[{"node":"c","match_index":0,"behind":true,"missing_entries":3}]},
    {"partition":1,"leader":"c","members":[{"node":"a","match_index":0}]}]})"}});
  EXPECT_THAT(found_by(check_cluster, x),
              ElementsAre(StartsWith("warning: c is 3 Raft log entries behind in partition 0"),
                          AllOf(StartsWith("note: it is unknown here which replicas are behind"), HasSubstr("on c"))));
}

TEST(DoctorClusterTest, SaysWhoIsDownBehindAndOld) {
  const auto x = answering({{"/cluster", R"({"node":"a","nodes":[
    {"name":"a","status":"up","version":"2"},{"name":"b","status":"up","version":"1","draining":true},
    {"name":"c","status":"down","since":"2026-01-01T00:00:00Z","problem":"refused"}],
    "partitions":[{"partition":0,"leader":"a","leads":true,"members":[{"node":"b","behind":true,"missing_entries":49992}]},
    {"partition":1,"leader":null,"leaderless_since":"2026-01-01T00:00:00Z"}]})"}});
  EXPECT_THAT(found_by(check_cluster, x),
              ElementsAre(StartsWith("note: b is drained"),
                          AllOf(StartsWith("problem: c has been down since "), HasSubstr("(refused): start it"),
                                HasSubstr("if it is gone for good")),
                          StartsWith("warning: the nodes run different versions (1, 2)"),
                          StartsWith("warning: b is 49,992 Raft log entries behind in partition 0"),
                          StartsWith("problem: no leader for partition 1 since ")));
}

TEST(DoctorClusterTest, ShowsTheProgressOfASnapshotAndAdvisesNoRecovery) {
  auto after = [](const std::string& seconds) {
    return answering({{"/cluster", R"({"node":"b","nodes":[],"indexing":["indexing partition 2: 5 of at most 9 tasks"],
      "partitions":[{"partition":0,"leader":null,"receiving_from":"a","receiving_bytes":900,"received_seconds_ago":)" +
                                     seconds + R"(},{"partition":1,"leader":null}]})"}});
  };
  EXPECT_THAT(found_by(check_cluster, after("2")),
              ElementsAre(StartsWith("warning: partition 0 is receiving a Raft snapshot from a: 900 B so far"),
                          StartsWith("warning: partition 1 waits for its Raft snapshot"),
                          StartsWith("note: this node is indexing partition 2: 5 of at most 9 tasks")));
  EXPECT_THAT(found_by(check_cluster, after("45")).front(),
              AllOf(StartsWith("problem: partition 0 "), HasSubstr("the transfer has stalled")));
}

TEST(DoctorClusterTest, SaysWhomANewOneWaitsFor) {
  const auto x = answering({{"/cluster", R"({"node":"a","waiting_for":"b and c","nodes":[]})"}});
  EXPECT_THAT(found_by(check_cluster, x),
              ElementsAre("problem: this node has not joined a cluster yet and is waiting for b and c"));
}

TEST(DoctorClusterTest, ANodeThatIsApartFromItsPeersAdvisesNoRemovalOrRecovery) {
  const auto x = answering({{"/cluster", R"({"node":"c","cluster_id":"7","waiting_for":"an operator","nodes":[
    {"name":"a","status":"down","problem":"refused"},{"name":"c","status":"up"}],
    "partitions":[{"partition":0,"leader":null}]})"}});
  EXPECT_THAT(found_by(check_cluster, x),
              ElementsAre("problem: this node is not ready and is waiting for an operator", "warning: a: refused"));
}

TEST(DoctorClusterTest, NamesOverdueEdgeNodesOnly) {
  const auto x =
    answering({{"/cluster", R"({"node":"a","nodes":[]})"},
               {"/edges", R"({"edges":[{"name":"bus","status":"offline"},{"name":"van","status":"overdue"}]})"}});
  EXPECT_THAT(found_by(check_cluster, x),
              ElementsAre(StartsWith("warning: edge nodes are offline for longer than allowed (van)")));
}

TEST(DoctorClusterTest, IsSilentWithoutAnAnswer) { EXPECT_THAT(found_by(check_cluster, answering({})), IsEmpty()); }

} // namespace overwatch::cli::doctor
