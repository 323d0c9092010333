// What one node is told of access, all nodes of a cluster go by.

#include "tests/support/process/eventually.hpp"
#include "tests/support/process/node_group.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

namespace json = boost::json;

class AccessNodesTest : public ::testing::Test {
protected:
  AccessNodesTest() {
    support::group_options options;
    options.names = {"a", "b", "c"};
    nodes_ = std::make_unique<support::node_group>(options);
    nodes_->start();
  }

  void send(const std::string& node, const std::string& method, const std::string& path, const std::string& body) {
    auto answer = nodes_->ask(node, path, body, method);
    ASSERT_TRUE(answer) << method << ' ' << path;
    EXPECT_EQ(answer->status, 200) << answer->body;
  }

  /// As each node sees it for itself.
  bool all_are(const std::string& mode) {
    return support::eventually([&] {
      for (const auto* node : {"a", "b", "c"}) {
        auto answer = nodes_->ask(node, "/status");
        if (!answer || answer->status != 200 ||
            support::text_at(json::parse(answer->body).as_object(), "access") != mode)
          return false;
      }
      return true;
    });
  }

  void TearDown() override {
    if (HasFailure())
      nodes_->print_logs();
  }

  std::unique_ptr<support::node_group> nodes_;
};

} // namespace

TEST_F(AccessNodesTest, GoByWhatOneOfThemWasTold) {
  ASSERT_TRUE(support::eventually([&] { return nodes_->is_whole(); }));
  EXPECT_TRUE(all_are("closed")) << "a new cluster is";
  send("b", "PUT", "/access", R"({"mode":"open"})");
  EXPECT_TRUE(all_are("open"));
  send("c", "POST", "/access/keys", R"({"name":"first","role":"admin"})");
  EXPECT_TRUE(all_are("closed")) << "the first key closes it";
}

TEST_F(AccessNodesTest, KeysOutlastAnElectionButNotTheLossOfTheMajority) {
  ASSERT_TRUE(support::eventually([&] { return nodes_->is_whole(); }));
  auto made = nodes_->ask("a", "/access/keys", R"({"name":"k","role":"viewer"})", "POST");
  ASSERT_TRUE(made && made->status == 200);
  const auto request = "GET /api/overwatch/access/session HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " +
                       support::text_at(json::parse(made->body).as_object(), "secret") + "\r\n\r\n";
  std::string leader;
  ASSERT_TRUE(support::eventually([&] { return !(leader = nodes_->current_leader()).empty(); }));
  auto others = nodes_->names();
  others.erase(std::find(others.begin(), others.end(), leader));
  const auto status = [&] { return support::http_client{nodes_->process(others[0]).http_port()}.send(request).status; };
  ASSERT_TRUE(support::eventually([&] { return status() == 200; }));
  nodes_->process(leader).kill();
  EXPECT_TRUE(support::eventually([&] {
    EXPECT_EQ(status(), 200);
    return !nodes_->current_leader().empty();
  }));
  nodes_->process(others[1]).kill();
  EXPECT_TRUE(support::eventually([&] { return status() == 503; }));
  nodes_->process(leader).start();
  EXPECT_TRUE(support::eventually([&] { return status() == 200; }));
}

} // namespace overwatch
