#include "actors/edge/host.hpp"

#include "tests/actors/edge/played_peer.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

class EdgeHostTest : public played_peer {
protected:
  EdgeHostTest() {
    auto token = encode(edge_token_document{{}, {}, 1, virtual_beginning + 1h, {}});
    documents["token/#join"] = {"token/#join", std::make_shared<const std::string>(token), 1, {}};
    edge_host_options x{"server", "server:7001", {}, {}, caf::actor_cast<replica_actor>(peer)};
    x.crypto.digest = [](std::string_view secret) { return '#' + std::string{secret}; };
    x.crypto.random = [] { return "key"; };
    x.crypto.make_certificate = [] { return edge_certificate{"pem", "fingerprint"}; };
    x.links.port = peer;
    x.links.router = caf::actor_cast<partition_gateway_actor>(peer);
    x.links.clock = [] { return virtual_beginning; };
    subject = system_.spawn(edge_host, std::move(x));
    settle();
    advance(1s);
  }

  void log_in(const std::string& token) {
    const edge_hello hello{"van", {"own"}, token, "1", virtual_beginning, 0, 1};
    tell(subject, edge_frame{++connection, seal(encode(hello))});
  }

  edge_node_document van() const {
    edge_node_document x;
    EXPECT_TRUE(decode(*documents.at("node/van").value, x));
    return x;
  }
};

TEST_F(EdgeHostTest, AnnouncesItsAddressAndACertificate) {
  EXPECT_EQ(*documents.at("server/server").value, "server:7001");
  EXPECT_EQ(documents.count("certificate"), 1U);
}

TEST_F(EdgeHostTest, RefusesAnUnknownToken) {
  log_in("guess");
  EXPECT_EQ(sent<edge_welcome>().refusal.code, ec::invalid);
  EXPECT_EQ(hangups.size(), 1U);
  EXPECT_EQ(documents.count("node/van"), 0U);
}

TEST_F(EdgeHostTest, ANewLoginEndsTheOldSessionAndOnlyTheLastDisconnectIsRecorded) {
  log_in("join");
  log_in({});
  advance(1s);
  EXPECT_THAT(hangups, testing::ElementsAre("the session is out of date"));
  EXPECT_TRUE(van().record.online);
  tell(reader, edge_hangup{connection, "closed"});
  advance(1s);
  EXPECT_FALSE(van().record.online);
}

TEST_F(EdgeHostTest, TheFirstCharterWaitsForTheReplica) {
  log_in("join");
  EXPECT_EQ(frames.size(), 1U);
  auto spec = std::make_shared<task_spec>();
  spec->placement.node = "van";
  schedule_record sweep;
  sweep.definition.task.spec = spec;
  const auto& login = documents.at("node/van");
  auto entry = std::make_shared<applied_entry>();
  entry->settings.emplace_back("drain.van", "0");
  entry->documents.push_back({document_kind::schedule, "sweep", 1, std::make_shared<const std::string>(encode(sweep))});
  entry->documents.push_back({document_kind::edge, login.name, login.version, login.value});
  tell(subject, applied_ptr{entry});
  const auto charter = sent<edge_orders>().charter;
  ASSERT_TRUE(charter);
  EXPECT_TRUE(charter->held);
  EXPECT_THAT(charter->schedules, testing::SizeIs(1));
}

TEST_F(EdgeHostTest, ARemovalEndsTheSessionAtOnce) {
  log_in("join");
  auto removal = std::make_shared<applied_entry>();
  removal->documents.push_back({document_kind::edge, "node/van", 100, nullptr});
  tell(subject, applied_ptr{removal});
  EXPECT_THAT(hangups, testing::ElementsAre("the node was removed"));
  log_in({});
  EXPECT_EQ(sent<edge_welcome>().refusal.code, ec::invalid);
}

} // namespace overwatch::test
