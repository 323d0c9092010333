#include "http/transport/listener.hpp"
#include "tests/http/server_fixture.hpp"

#include <poll.h>

using namespace overwatch;
using testing::HasSubstr;

namespace {

class ConnectionLoopTest : public server_fixture {
protected:
  using clients = std::vector<std::unique_ptr<raw_client>>;

  // More than there are threads.
  clients connect_many(const std::string& first_words) {
    clients out;
    for (uint32_t i = 0; i < 4 * options.threads; ++i) {
      out.push_back(std::make_unique<raw_client>(server->port()));
      out.back()->send(first_words);
    }
    return out;
  }

  void publish() {
    std::lock_guard lock{node->mutex};
    event x;
    x.cursor = {0, node->events.size() + 1, 0};
    x.kind = event_kind::gap;
    node->events.push_back(x);
  }
};

const std::string stream = "GET /api/overwatch/events?from=0.0.0 HTTP/1.1\r\nHost: a\r\n\r\n";

} // namespace

TEST_F(ConnectionLoopTest, ListensOnSeveralAddresses) {
  options.listen = {{"127.0.0.1", 0}, {"::1", 0}};
  options.listen[1].second = [] {
    auto free_port = http::listen_on("::1", 0);
    return free_port ? free_port->port : uint16_t{0};
  }();
  if (options.listen[1].second == 0)
    GTEST_SKIP() << "this machine has no IPv6";
  start();
  raw_client v6{options.listen[1].second, "::1"};
  EXPECT_EQ(v6.request("GET", "/api/overwatch/health/live").status, 200);
  EXPECT_EQ(call("GET", "/health/live").status, 200);
}

TEST_F(ConnectionLoopTest, SilentClientsHoldUpNobody) {
  start();
  auto silent = connect_many("");
  EXPECT_EQ(call("GET", "/health/live").status, 200);
}

TEST_F(ConnectionLoopTest, StreamsNeedNoThreads) {
  options.max_long_requests = 1000;
  start();
  auto readers = connect_many(stream);
  for (auto& x : readers)
    EXPECT_THAT(x->read_until("retry: "), HasSubstr("text/event-stream"));
  publish();
  for (auto& x : readers)
    EXPECT_THAT(x->read_until("event: gap"), HasSubstr("id: 0.1.0"));
  EXPECT_EQ(call("GET", "/health/live").status, 200);
}

TEST_F(ConnectionLoopTest, AConnectionGoesOnAfterAWait) {
  start();
  auto id = create();
  raw_client client{server->port()};
  for (int i = 0; i < 3; ++i) {
    auto waited = client.request("GET", "/api/overwatch/tasks/" + id + "?wait=0.01");
    EXPECT_EQ(waited.status, 200) << waited.body;
    EXPECT_EQ(waited.headers["connection"], "keep-alive");
    EXPECT_EQ(client.request("GET", "/api/overwatch/health/live").status, 200);
  }
}

TEST_F(ConnectionLoopTest, AConnectionOutlivesASilence) {
  start();
  raw_client client{server->port()};
  for (auto silence : {0, 700, 700}) {
    pollfd readable{client.fd(), POLLIN, 0};
    EXPECT_EQ(poll(&readable, 1, silence), 0) << "the server ended it, or said something";
    EXPECT_EQ(client.request("GET", "/api/overwatch/health/live").status, 200);
  }
}

TEST_F(ConnectionLoopTest, ARequestPipelinedAfterAWaitIsServed) {
  start();
  auto wait = "GET /api/overwatch/tasks/" + create() + "?wait=0.01 HTTP/1.1\r\nHost: a\r\n\r\n";
  raw_client client{server->port()};
  client.send(wait + wait);
  EXPECT_EQ(client.read().status, 200);
  EXPECT_EQ(client.read().status, 200);
}

TEST_F(ConnectionLoopTest, HeadOfAStreamHasNoBody) {
  start();
  raw_client client{server->port()};
  client.send("HEAD" + stream.substr(3));
  EXPECT_THAT(client.read_until("\r\n\r\n"), HasSubstr("200 OK"));
  EXPECT_TRUE(client.ended());
}

TEST_F(ConnectionLoopTest, SilenceOfTheRuntimeEndsAWait) {
  options.request_timeout = milliseconds{200};
  start();
  auto id = create();
  {
    std::lock_guard lock{node->mutex};
    node->silent = true;
  }
  EXPECT_EQ(call("GET", "/tasks/" + id + "?wait=0.01").status, 504);
}
