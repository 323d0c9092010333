#include "http/auth/sessions.hpp"
#include "http/transport/websocket.hpp"
#include "tests/http/server_fixture.hpp"
#include "tests/socketio/echo_application.hpp"
#include "tests/socketio/played_client.hpp"

using namespace overwatch;
using testing::HasSubstr;

namespace {

/// Clients of Socket.IO at a whole server: what `tests/socketio` plays.
class LiveClientsTest : public server_fixture {
protected:
  void SetUp() override {
    options.live = [this](http::service&) { return application; };
    options.max_long_requests = 100;
  }

  static std::string message(std::string_view text) {
    return http::played_client::masked_frame(http::websocket_kind::text, text);
  }

  std::unique_ptr<raw_client> connect(const std::string& auth = {}) {
    auto out = std::make_unique<raw_client>(server->port());
    out->send("GET /socket.io/?EIO=4&transport=websocket HTTP/1.1\r\nHost: a\r\nConnection: keep-alive, Upgrade\r\n"
              "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
    auto head = out->read_until("maxPayload");
    EXPECT_THAT(head, HasSubstr("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"));
    EXPECT_THAT(head, HasSubstr("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
    out->send(message("40" + auth));
    return out;
  }

  void require_the_key_hers() {
    options.door.loopback_role = std::nullopt;
    options.mode = [] { return access_mode::closed; };
    options.find_key = [](std::string_view hash) -> std::optional<access_key> {
      access_key key;
      key.name = "ann";
      key.role = access_role::viewer;
      key.hash = hash;
      return hash == http::hash_of_secret("hers") ? std::optional{key} : std::nullopt;
    };
  }

  std::shared_ptr<http::socketio::echo_application> application = std::make_shared<http::socketio::echo_application>();
};

} // namespace

TEST_F(LiveClientsTest, NeedNoThreads) {
  options.threads = 4;
  start();
  std::vector<std::unique_ptr<raw_client>> clients;
  for (uint32_t i = 0; i < 3 * options.threads; ++i)
    clients.push_back(connect());
  for (auto& x : clients)
    x->read_until("42[\"auth\",{}");
  application->clients->emit("/", "", "news", "1");
  for (auto& x : clients)
    EXPECT_THAT(x->read_until("42[\"news\",1"), HasSubstr("news"));
  EXPECT_EQ(call("GET", "/health/live").status, 200);
}

TEST_F(LiveClientsTest, MessagesMayComeInPiecesAndTogether) {
  start();
  auto client = connect();
  client->read_until("auth");
  auto words = message("42[\"message\",\"" + std::string(100'000, 'x') + "\"]") + message("42[\"message\",2]");
  client->send(words.substr(0, 5));
  client->send(words.substr(5, 50'000));
  client->send(words.substr(50'005));
  EXPECT_THAT(client->read_until("42[\"message-back\",2"), HasSubstr("xxx\""));
}

TEST_F(LiveClientsTest, PollsAreAnsweredOnTheSameConnection) {
  start();
  raw_client client{server->port()};
  auto opened = client.request("GET", "/socket.io/?EIO=4&transport=polling&t=abc");
  EXPECT_EQ(opened.status, 200);
  auto sid = std::string{boost::json::parse(opened.body.substr(1)).at("sid").as_string().c_str()};
  auto path = "/socket.io/?EIO=4&transport=polling&sid=" + sid;
  EXPECT_EQ(client.request("POST", path, "40").body, "ok");
  EXPECT_THAT(client.request("GET", path).body, HasSubstr("40{\"sid\":"));
  EXPECT_EQ(client.request("PUT", path).status, 400);
}

TEST_F(LiveClientsTest, AnAbandonedPollEndsTheSession) {
  start();
  auto opened = fetch(server->port(), "GET", "/socket.io/?EIO=4&transport=polling");
  auto sid = std::string{boost::json::parse(opened.body.substr(1)).at("sid").as_string().c_str()};
  auto path = "/socket.io/?EIO=4&transport=polling&sid=" + sid;
  fetch(server->port(), "POST", path, "40");
  fetch(server->port(), "GET", path);
  EXPECT_EQ(application->clients->count("/", ""), 1u);
  {
    raw_client client{server->port()};
    client.send("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
  }
  EXPECT_TRUE(wait_until([&] { return application->clients->count("/", "") == 0; }));
  EXPECT_EQ(fetch(server->port(), "GET", path).status, 400);
}

// In a thread of its own a poll could come behind the next one, after its client gave it up.
TEST_F(LiveClientsTest, PollsAreServedWhileAllThreadsAreBusy) {
  options.threads = 4;
  options.request_timeout = std::chrono::seconds{3};
  start();
  fetch(server->port(), "GET", "/socket.io/?EIO=4&transport=polling"); // from now on the node knows its names
  {
    std::lock_guard lock{node->mutex};
    node->silent = true;
  }
  std::vector<std::unique_ptr<raw_client>> busy;
  for (uint32_t i = 0; i < options.threads; ++i) {
    busy.push_back(std::make_unique<raw_client>(server->port()));
    busy.back()->send("GET /api/overwatch/stats HTTP/1.1\r\nHost: a\r\n\r\n");
  }
  EXPECT_TRUE(wait_until([&] {
    std::lock_guard lock{node->mutex};
    return node->unanswered >= busy.size();
  }));
  EXPECT_THAT(fetch(server->port(), "GET", "/socket.io/?EIO=4&transport=polling").body, HasSubstr("\"sid\""));
  for (auto& x : busy)
    EXPECT_EQ(x->read().status, 504);
}

TEST_F(LiveClientsTest, StrangersNeedAKeyWhichMayComeInTheFirstWords) {
  require_the_key_hers();
  start();
  auto stranger = connect();
  EXPECT_THAT(stranger->read_until("44{\"message\":\"an access key is required"), HasSubstr("44{"));
  EXPECT_THAT(connect(R"({"token":"hers"})")->read_until("\"auth\""), HasSubstr("40{\"sid\""));
}

TEST_F(LiveClientsTest, MessagesAreSmallUntilTheKeyHasCome) {
  require_the_key_hers();
  start();
  const auto large = R"(42["message",")" + std::string(100'000, 'x') + "\"]";
  auto unauthenticated = connect();
  unauthenticated->send(message(large));
  EXPECT_THAT(unauthenticated->read_until("\x88\x02\x03\xf1"), HasSubstr("\x88\x02\x03\xf1")) << "close code 1009";
  auto known = connect(R"({"token":"hers"})");
  known->send(message(large));
  EXPECT_THAT(known->read_until("xxx\""), HasSubstr("message-back"));

  auto opened = fetch(server->port(), "GET", "/socket.io/?EIO=4&transport=polling");
  auto sid = std::string{boost::json::parse(opened.body.substr(1)).at("sid").as_string().c_str()};
  auto path = "/socket.io/?EIO=4&transport=polling&sid=" + sid;
  EXPECT_EQ(fetch(server->port(), "POST", path, large).status, 413);
  EXPECT_EQ(fetch(server->port(), "POST", path, R"(40{"token":"hers"})").body, "ok");
  EXPECT_EQ(fetch(server->port(), "POST", path, large).body, "ok");
}

TEST_F(LiveClientsTest, AServerWithoutThemHasNoSuchPath) {
  options.live = nullptr;
  start();
  EXPECT_EQ(fetch(server->port(), "GET", "/socket.io/?EIO=4&transport=polling").status, 404);
}

TEST_F(LiveClientsTest, StopSaysGoodbye) {
  start();
  auto client = connect();
  client->read_until("auth");
  server->stop();
  EXPECT_THAT(client->read_until("\x88\x02\x03\xe8"), HasSubstr("\x88\x02"));
  EXPECT_EQ(application->clients, nullptr);
}
