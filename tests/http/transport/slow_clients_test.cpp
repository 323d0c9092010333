#include "http/api/router.hpp"
#include "http/transport/response_backlog.hpp"
#include "tests/http/server_fixture.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <array>

using namespace overwatch;

namespace {

constexpr size_t download_bytes = 16 * 1024 * 1024; // more than the kernel buffers

class SlowClientsTest : public server_fixture {
protected:
  void SetUp() override {
    options.threads = 4;
    options.more_routes = [] {
      auto download = [](http::service&, const http::request&) {
        return http::json_response(std::string(download_bytes, ' '));
      };
      return std::vector<http::route>{{"GET", "/download", http::needs::any_role, download}};
    };
  }

  std::unique_ptr<raw_client> client_that_sent(const std::string& bytes) {
    auto out = std::make_unique<raw_client>(server->port());
    out->send(bytes);
    return out;
  }

  std::unique_ptr<raw_client> stalled_reader() {
    auto out = client_that_sent("GET /download HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_FALSE(is_quiet_for(*out, 10'000));
    return out;
  }

  static bool is_quiet_for(const raw_client& client, int limit_ms) {
    pollfd readable{client.fd(), POLLIN, 0};
    return poll(&readable, 1, limit_ms) == 0;
  }

  bool has_open_connections(int count) { // besides the one that asks
    auto line = "\noverwatch_http_connections " + std::to_string(count + 1) + '\n';
    return wait_until([&] { return fetch(server->port(), "GET", "/metrics").body.contains(line); });
  }
};

} // namespace

TEST_F(SlowClientsTest, OccupyNoThreads) {
  options.request_timeout = std::chrono::minutes{10};
  start();
  std::vector<std::unique_ptr<raw_client>> slow;
  for (uint32_t i = 0; i < options.threads; ++i) {
    slow.push_back(stalled_reader());
    for (const auto* start :
         {"GET /api/overwatch/tasks HTTP/1.1\r\nHo",
          "POST /api/overwatch/access/session HTTP/1.1\r\nHost: a\r\nContent-Length: 500\r\n\r\n{",
          "POST /api/overwatch/tasks/batch HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n[",
          "POST /nowhere HTTP/1.1\r\nHost: a\r\nContent-Length: 500000\r\n\r\n{"})
      slow.push_back(client_that_sent(start));
  }
  EXPECT_EQ(call("GET", "/health/live").status, 200);
  EXPECT_EQ(call("GET", "/health/ready").status, 200);
  EXPECT_EQ(slow.front()->read().body.size(), download_bytes);
}

TEST_F(SlowClientsTest, HeadersMayPauseOnAReusedConnection) {
  start();
  raw_client client{server->port()};
  EXPECT_EQ(client.request("GET", "/api/overwatch/health").status, 200);
  client.send("GET /api/overwatch/health HTTP/1.1\r\nHo");
  EXPECT_TRUE(is_quiet_for(client, 700));
  client.send("st: a\r\n\r\n");
  EXPECT_EQ(client.read().status, 200);
}

TEST_F(SlowClientsTest, TheRequestTimeoutEndsSlowHeadersAndStalledReadersButNotIdleConnections) {
  options.request_timeout = milliseconds{500};
  start();
  auto idle = client_that_sent("GET /api/overwatch/health/live HTTP/1.1\r\nHost: a\r\n\r\n\r\n");
  EXPECT_EQ(idle->read().status, 200);
  auto stalled = stalled_reader();
  EXPECT_EQ(client_that_sent("GET /api/overwatch/health HT")->read().status, 408);
  EXPECT_TRUE(has_open_connections(1));
  EXPECT_LT(stalled->read().body.size(), download_bytes);
  EXPECT_EQ(idle->request("GET", "/api/overwatch/health/live").status, 200);
}

TEST_F(SlowClientsTest, UnsentResponsesAreBoundedTogether) {
  options.request_timeout = std::chrono::minutes{10};
  options.max_unsent_bytes = download_bytes * 3 / 2;
  start();
  std::array readers{stalled_reader(), stalled_reader(), stalled_reader()};
  EXPECT_TRUE(has_open_connections(1));
  EXPECT_EQ(std::count_if(readers.begin(), readers.end(),
                          [](const auto& x) { return x->read().body.size() == download_bytes; }),
            1);
}

TEST(ResponseBacklogTest, AWorkerWaitsUntilTheResponsesBeyondTheLimitAreTaken) {
  http::response_backlog backlog{download_bytes};
  const auto first = backlog.add(download_bytes);
  backlog.wait_for_room();
  auto second = backlog.add(download_bytes);
  std::atomic<bool> is_taken{false};
  const std::jthread worker{[&] {
    backlog.wait_for_room();
    EXPECT_TRUE(is_taken);
  }};
  is_taken = true;
  second.reset();
}
