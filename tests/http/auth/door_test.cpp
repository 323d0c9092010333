#include "http/auth/door.hpp"
#include "http/auth/account_policy.hpp"
#include "http/routes.hpp"
#include "messages/heartbeat.hpp"
#include "tests/http/server_fixture.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>
#include <fstream>

using namespace overwatch;
using testing::HasSubstr;

namespace {

const std::string elsewhere = "X-Forwarded-For: 203.0.113.9\r\n"; // who comes through a proxy is never this machine

std::string bearer(const std::string& secret) { return "Authorization: Bearer " + secret + "\r\n"; }

/// Gives every account the same rights.
struct uniform_accounts final : http::account_policy {
  explicit uniform_accounts(http::account_rights given) : rights{given} {}
  http::account_rights rights_of(std::optional<uid_t>) override { return rights; }
  std::optional<http::account_rights> cached_rights_of(std::optional<uid_t>) override { return rights; }
  std::string refusal_of(std::optional<uid_t>) const override { return "join the group"; }

  http::account_rights rights;
};

/// A server that knows one key of each role: its secret is its name.
class DoorTest : public server_fixture {
protected:
  DoorTest() {
    for (auto role : {access_role::viewer, access_role::worker, access_role::operator_, access_role::admin})
      add_key(std::string{name_of(role)}, role);
    options.find_key = [this](std::string_view hash) -> std::optional<access_key> {
      std::lock_guard lock{mutex};
      auto found = keys.find(std::string{hash});
      return found == keys.end() || !current ? std::nullopt : std::optional{found->second};
    };
    options.knows_access = [this] { return current.load(); };
    options.mode = [this] { return mode.load(); };
    options.door.trusted_proxies = {"127.0.0.1"};
    options.door.audit_file = directory / "log.jsonl";
  }

  ~DoorTest() override { server.reset(); }

  access_key& add_key(const std::string& name, access_role role) {
    access_key key;
    key.name = name;
    key.role = role;
    key.hash = http::hash_of_secret(name);
    return keys[key.hash] = key;
  }

  void revoke(const std::string& name) {
    std::lock_guard lock{mutex};
    keys.erase(http::hash_of_secret(name));
  }

  http_reply ask(const std::string& head, const std::string& path = "/api/overwatch/stats") {
    raw_client client{server->port()};
    client.send("GET " + path + " HTTP/1.1\r\n" + head + "\r\n");
    return client.read();
  }

  /// Sends a request whose response does not come, and returns once the gateway has it.
  void begin_wait(raw_client& client, const std::string& line, const std::string& headers,
                  const std::string& body = {}) {
    std::unique_lock lock{node->mutex};
    node->silent = true;
    const auto before = node->unanswered;
    lock.unlock();
    client.send(line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" +
                headers + "\r\n" + body);
    EXPECT_TRUE(wait_until([&] {
      const std::lock_guard held{node->mutex};
      return node->unanswered > before;
    }));
    lock.lock();
    node->silent = false;
  }

  std::string register_worker(const std::string& key) {
    return json_of(call("POST", "/workers", R"({"name":"w","types":{"build":1}})", bearer(key)))
      .at("id")
      .as_string()
      .c_str();
  }

  /// The task as it is stored.
  task_spec submit(const std::string& task, const std::string& key) {
    const auto reply = call("POST", "/tasks", task, bearer(key));
    EXPECT_EQ(reply.status, 200) << reply.body;
    const auto id = parse_task_id(json_of(reply).at("id").as_string().c_str());
    const std::lock_guard lock{node->mutex};
    return node->tasks.at(*id).spec;
  }

  std::atomic<bool> current{true};
  std::atomic<access_mode> mode{access_mode::closed};
  std::mutex mutex;
  std::map<std::string, access_key> keys; // by hash
  overwatch::test::temporary_directory temporary_;
  std::filesystem::path directory = temporary_.path();
};

// Any path of the route: whether it exists is looked at behind the door.
std::string path_to(const http::route& x) {
  std::string out{x.pattern};
  for (auto open = out.find('{'); open != std::string::npos; open = out.find('{'))
    out.replace(open, out.find('}') - open + 1, "x");
  return out;
}

bool may(access_role role, http::needs needed) {
  using http::needs;
  switch (needed) {
  case needs::nothing:
  case needs::any_role:
    return true;
  case needs::viewer:
    return role != access_role::worker;
  case needs::worker:
    return role != access_role::viewer;
  case needs::task_operator:
  case needs::operator_:
    return role == access_role::operator_ || role == access_role::admin;
  case needs::admin:
    return role == access_role::admin;
  }
  return false;
}

std::string named(const http::route& x) { return std::string{x.method} + ' ' + std::string{x.pattern}; }

} // namespace

TEST_F(DoorTest, EachRouteIsForItsRolesOnly) {
  start();
  for (const auto& route : http::all_routes())
    for (auto role : {access_role::viewer, access_role::worker, access_role::operator_, access_role::admin}) {
      auto reply = fetch(server->port(), std::string{route.method}, path_to(route), {},
                         elsewhere + bearer(std::string{name_of(role)}));
      EXPECT_EQ(reply.status != 401 && reply.status != 403, may(role, route.role))
        << named(route) << " as " << name_of(role) << ": " << reply.status << reply.body;
    }
}

TEST_F(DoorTest, StrangersAndRevokedKeysGetNothingButTheRefusal) {
  start();
  revoke("admin");
  size_t address = 0;
  for (const auto& route : http::all_routes()) {
    if (route.role == http::needs::nothing)
      continue;
    auto from = "X-Forwarded-For: 203.0.113." + std::to_string(++address) + "\r\n";
    for (const auto& headers : {from, from + bearer("admin")}) {
      auto reply = fetch(server->port(), std::string{route.method}, path_to(route), {}, headers);
      EXPECT_EQ(reply.status, 401) << named(route) << reply.body;
      EXPECT_THAT(reply.headers["www-authenticate"], HasSubstr("Bearer")) << named(route);
    }
  }
  EXPECT_EQ(fetch(server->port(), "GET", "/no/such/path", {}, elsewhere).status, 401);
}

TEST_F(DoorTest, PingUrlNeedsNoKeyAndIsShownOnlyToThoseWhoMayPush) {
  add_key("limited", access_role::operator_).limits.task_types = {"build"};
  auto& nightly = node->monitors["night run"];
  nightly.name = "night run";
  nightly.definition.kind = monitor_kind::heartbeat;
  nightly.definition.target = "backup";
  nightly.definition.options = {{ping_token_option, "s3cret"}};
  start();
  for (const auto* path : {"/monitors", "/monitors/night%20run"}) {
    for (const auto* key : {"viewer", "limited"}) {
      auto reply = call("GET", path, {}, bearer(key));
      EXPECT_THAT(reply.body, HasSubstr(R"("ping_path":null)"));
      EXPECT_THAT(reply.body, testing::Not(HasSubstr("s3cret")));
    }
    EXPECT_THAT(call("GET", path, {}, bearer("operator")).body, HasSubstr("/api/overwatch/ping/s3cret"));
  }
  const std::string url = "/ping/night%20run/s3cret";
  for (const auto& wrong : {url + "x", url + "/256", url + "/-1", url + "/stop", std::string{"/ping/other/s3cret"}})
    EXPECT_EQ(call("GET", wrong, {}, elsewhere).status, 404) << wrong;
  EXPECT_EQ(call("GET", "/monitors", {}, elsewhere + bearer("s3cret")).status, 401);
  EXPECT_EQ(call("GET", url, {}, elsewhere).status, 204);
  for (const auto* signal : {"/start", "/fail", "/3"})
    EXPECT_EQ(call("POST", url + signal, "output", elsewhere).status, 204);
  EXPECT_THAT(call("GET", "/access/log", {}, bearer("admin")).body, testing::Not(HasSubstr("s3cret")));
  const std::lock_guard lock{node->mutex};
  std::vector<std::string> signals;
  for (const auto& x : node->pings)
    signals.push_back(x.resource_id + ' ' + std::string{name_of(x.kind)});
  EXPECT_THAT(signals, testing::ElementsAre("backup success", "backup start", "backup failure", "backup failure"));
  EXPECT_EQ(node->pings.back().exit_code, 3);
}

TEST_F(DoorTest, PagesOfOtherSitesGetNothing) {
  start();
  for (const auto& route : http::all_routes())
    for (const std::string headers : {"Origin: http://evil.example\r\n", "Origin: null\r\n",
                                      "Sec-Fetch-Site: cross-site\r\n", "Sec-Fetch-Site: same-site\r\n"}) {
      auto reply = fetch(server->port(), std::string{route.method}, path_to(route), {}, headers);
      EXPECT_EQ(reply.status, 403) << named(route) << reply.body;
      EXPECT_EQ(reply.headers.count("access-control-allow-origin"), 0u) << named(route);
    }
}

TEST_F(DoorTest, LinksFromOtherSitesCanBeFollowed) {
  start();
  const std::string followed = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n";
  EXPECT_EQ(call("GET", "/stats", {}, followed).status, 200);
  EXPECT_EQ(call("POST", "/stop", {}, followed).status, 403);
}

TEST_F(DoorTest, ItsOwnPagesAndProgramsAreNotForeign) {
  start();
  EXPECT_EQ(ask("Host: localhost:8765\r\nOrigin: http://localhost:8765\r\n").status, 200);
  EXPECT_EQ(ask("Host: localhost:8765\r\nOrigin: http://localhost:3000\r\n").status, 403);
  EXPECT_EQ(ask("Host: localhost\r\nSec-Fetch-Site: same-origin\r\nOrigin: https://public.example\r\n").status, 200);
  EXPECT_EQ(ask("Host: localhost\r\n").status, 200);
}

TEST_F(DoorTest, AllowedOriginsGetCors) {
  options.door.allowed_origins = {"https://app.example/"};
  start();
  const std::string origin = "Origin: https://app.example\r\nSec-Fetch-Site: cross-site\r\n";
  auto reply = call("GET", "/no-such-thing", {}, origin);
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(reply.headers["access-control-allow-origin"], "https://app.example");
  EXPECT_EQ(reply.headers["access-control-allow-credentials"], "true");
  auto preflight = call("OPTIONS", "/tasks", {}, origin + elsewhere + "Access-Control-Request-Method: POST\r\n");
  EXPECT_EQ(preflight.status, 204);
  EXPECT_THAT(preflight.headers["access-control-allow-headers"], HasSubstr("Authorization"));
  EXPECT_THAT(preflight.headers["access-control-allow-headers"], HasSubstr("Mcp-Method, Mcp-Name"));
  EXPECT_EQ(call("GET", "/stats", {}, origin + elsewhere).status, 401) << "a page needs a key like everybody";
}

TEST_F(DoorTest, AllowedOriginsMayBeWrittenInOtherWaysThanBrowsersDo) {
  options.door.allowed_origins = {"https://App.example:443", "http://a.example:80", "http://b.example:443"};
  start();
  for (const std::string origin : {"https://app.example", "http://a.example", "http://b.example:443"})
    EXPECT_EQ(call("GET", "/stats", {}, "Origin: " + origin + "\r\n").status, 200) << origin;
  EXPECT_EQ(call("GET", "/stats", {}, "Origin: http://b.example\r\n").status, 403) << "another port, another site";
}

TEST_F(DoorTest, UnknownNamesAreRefused) {
  {
    std::ofstream hosts{directory / "hosts"};
    hosts << "10.0.0.7 build.example build # ours\n0.0.0.0 blocked.example\n";
  }
  options.door.hosts_file = directory / "hosts";
  options.door.allowed_hosts = {"overwatch.example"};
  start();
  for (const std::string host :
       {"127.0.0.1:8765", "[::1]:8765", "LOCALHOST", "a.localhost.", "build.example:80", "build", "overwatch.example"})
    EXPECT_EQ(ask("Host: " + host + "\r\n").status, 200) << host;
  for (const std::string host : {"evil.example", "blocked.example", "localhost.evil.example", "evillocalhost"}) {
    auto reply = ask("Host: " + host + "\r\n");
    EXPECT_EQ(reply.status, 421) << host;
    EXPECT_THAT(reply.body, HasSubstr("http.allowed-hosts"));
  }
  EXPECT_EQ(ask("Host: localhost\r\nX-Forwarded-Host: evil.example\r\n" + bearer("admin")).status, 421);
  EXPECT_EQ(ask("Host: service.example\r\n" + bearer("viewer")).status, 200);
  EXPECT_EQ(ask("Host: evil.example\r\nx-api-key: guessed\r\n").status, 421) << "although it comes from this machine";
}

TEST_F(DoorTest, ProxiesBehindProxiesPassOnAllNames) {
  options.door.allowed_hosts = {"ops.example", "inner.example"};
  start();
  const std::string passed = "Host: localhost\r\nX-Forwarded-Host: ops.example, inner.example\r\n" + bearer("viewer");
  EXPECT_EQ(ask(passed).status, 200);
  EXPECT_EQ(ask(passed + "Origin: https://ops.example\r\n").status, 200);
  EXPECT_EQ(ask(passed + "Origin: https://evil.example\r\n").status, 403);
  auto reply = ask("Host: localhost\r\nX-Forwarded-Host: ops.example, evil.example\r\n" + bearer("viewer"));
  EXPECT_EQ(reply.status, 421);
  EXPECT_THAT(reply.body, HasSubstr("\\\"evil.example\\\""));
}

TEST_F(DoorTest, ProgramsOnThisMachineNeedNoKey) {
  start();
  EXPECT_EQ(call("GET", "/stats", {}, "x-api-key: your_key\r\n").status, 200);
  EXPECT_EQ(call("PUT", "/config", R"({"retention":5})").status, 200);
  EXPECT_EQ(call("PUT", "/config", R"({"retention":5})", "x-api-key: viewer\r\n").status, 403);
}

TEST_F(DoorTest, TheRoleOfThisMachineCanBeTakenAway) {
  options.door.loopback_role = std::nullopt;
  start();
  EXPECT_EQ(call("GET", "/stats").status, 401);
  EXPECT_EQ(call("GET", "/stats", {}, "x-api-key: viewer\r\n").status, 200);
}

TEST_F(DoorTest, AnOpenClusterAsksNobody) {
  options.mode = [] { return access_mode::open; };
  start();
  EXPECT_EQ(call("GET", "/stats", {}, elsewhere).status, 200);
}

TEST_F(DoorTest, SessionsEndWithSigningOutAndWithTheirKey) {
  start();
  auto sign_in = [&](const std::string& key) {
    return call("POST", "/access/session", R"({"key":")" + key + R"("})", elsewhere);
  };
  EXPECT_EQ(sign_in("wrong").status, 401);
  auto reply = sign_in("operator");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto cookie = reply.headers["set-cookie"];
  EXPECT_THAT(cookie, HasSubstr("HttpOnly; SameSite=Strict"));
  EXPECT_THAT(cookie, testing::Not(HasSubstr("operator")));
  auto headers = elsewhere + "Cookie: other=1; " + cookie.substr(0, cookie.find(';')) + "\r\n";
  auto self = call("GET", "/access/session", {}, headers);
  EXPECT_EQ(json_of(self).at("key").as_string(), "operator");
  EXPECT_EQ(call("DELETE", "/access/session", {}, headers).status, 204);
  EXPECT_EQ(call("GET", "/access/session", {}, headers).status, 401);

  cookie = sign_in("operator").headers["set-cookie"];
  headers = elsewhere + "Cookie: " + cookie.substr(0, cookie.find(';')) + "\r\n";
  EXPECT_EQ(call("GET", "/stats", {}, headers).status, 200);
  revoke("operator");
  EXPECT_EQ(call("GET", "/stats", {}, headers).status, 401);
}

TEST_F(DoorTest, WhoComesBeforeKeysAreKnownIsToldToComeAgain) {
  options.find_key = [](std::string_view) { return std::nullopt; };
  options.knows_access = [] { return false; };
  start();
  for (const auto& headers : {elsewhere, elsewhere + bearer("viewer")}) {
    auto reply = call("GET", "/stats", {}, headers);
    EXPECT_EQ(reply.status, 503);
    EXPECT_EQ(reply.headers["retry-after"], "1");
  }
  EXPECT_EQ(call("POST", "/access/session", R"({"key":"viewer"})", elsewhere).status, 503);
}

TEST_F(DoorTest, NodeIsNotReadyUntilItsKeysAreCurrent) {
  current = false;
  start();
  auto reply = call("GET", "/health/ready");
  EXPECT_EQ(reply.status, 503);
  EXPECT_THAT(reply.body, HasSubstr("access keys are current"));
  EXPECT_EQ(call("GET", "/health/live").status, 200);
  current = true;
  EXPECT_EQ(call("GET", "/health/ready").status, 200);
}

TEST_F(DoorTest, AnEventStreamEndsWithItsKey) {
  options.event_heartbeat = milliseconds{50};
  start();
  raw_client client{server->port()};
  client.send("GET /api/overwatch/events HTTP/1.1\r\nHost: localhost\r\n" + elsewhere + bearer("viewer") + "\r\n");
  client.read_until("heartbeat");
  revoke("viewer");
  EXPECT_THAT(client.read_until("}\n\n"), HasSubstr("event: error\ndata: {\"code\":\"unauthorized\""));
  EXPECT_TRUE(client.ended());
}

TEST_F(DoorTest, AnErrorNeverShowsTheSecret) {
  start();
  for (const std::string body : {R"({"key":["s3cret"]})", R"({"key":"s3cret"})", R"({"key":{"s":"s3cret"}})"})
    EXPECT_THAT(call("POST", "/access/session", body).body, testing::Not(HasSubstr("s3cret")));
}

TEST_F(DoorTest, UnknownKeysAreSlowedAndKnownOnesPass) {
  start();
  for (uint32_t i = 0; i < http::door::failures_per_minute; ++i)
    EXPECT_EQ(call("GET", "/stats", {}, elsewhere + bearer("guess")).status, 401);
  auto reply = call("GET", "/stats", {}, elsewhere + bearer("guess"));
  EXPECT_EQ(reply.status, 429);
  EXPECT_GT(std::stoi(reply.headers["retry-after"]), 1);
  EXPECT_EQ(call("GET", "/stats", {}, elsewhere + bearer("viewer")).status, 200);
}

TEST_F(DoorTest, EachKeyAndAddressHasItsRate) {
  options.door.requests_per_minute = 2;
  add_key("fast", access_role::viewer).requests_per_minute = 100;
  start();
  EXPECT_EQ(call("GET", "/stats").headers["ratelimit-remaining"], "1");
  EXPECT_EQ(call("GET", "/stats").status, 200);
  auto reply = call("GET", "/stats");
  EXPECT_EQ(reply.status, 429);
  EXPECT_EQ(reply.headers["retry-after"], "30");
  EXPECT_EQ(reply.headers["ratelimit-limit"], "2");
  EXPECT_EQ(call("GET", "/stats", {}, bearer("viewer")).status, 200);
  EXPECT_EQ(call("GET", "/stats", {}, bearer("fast")).headers["ratelimit-limit"], "100");
}

TEST_F(DoorTest, OnlyTrustedProxiesSayWhoAsks) {
  auto address = [&] {
    auto reply = call("GET", "/access/session", {},
                      bearer("viewer") + "X-Forwarded-For: 127.0.0.1\r\nX-Forwarded-For: 203.0.113.5, 127.0.0.1\r\n");
    return std::string{json_of(reply).at("address").as_string().c_str()};
  };
  start();
  EXPECT_EQ(address(), "203.0.113.5");
  server.reset();
  options.door.trusted_proxies.clear();
  start();
  EXPECT_EQ(address(), "127.0.0.1");
}

TEST_F(DoorTest, AKeyCanBeLimitedToTasks) {
  auto& key = add_key("ci", access_role::operator_);
  key.limits = {{"resize"}, "core", "team-a"};
  start();
  auto as_ci = bearer("ci");
  auto reply = call("POST", "/tasks", R"({"name":"n","task_type":"resize"})", as_ci);
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("fairness_key").as_string(), "team-a");
  EXPECT_EQ(call("POST", "/tasks", R"({"name":"n"})", as_ci).status, 403);
  EXPECT_EQ(call("POST", "/tasks", R"({"name":"n","task_type":"resize","subsystem":"x"})", as_ci).status, 403);
  auto batch = json_of(call("POST", "/tasks/batch", R"([{"name":"a"},{"name":"b","task_type":"resize"}])", as_ci));
  EXPECT_EQ(batch.at("accepted").as_int64(), 1);
  auto other = create();
  auto all = json_of(call("POST", "/tasks/bulk", R"({"action":"cancel","filter":{},"all":true})", as_ci));
  EXPECT_EQ(all.at("done").as_int64(), 2) << "all that it may touch";
  all = json_of(call("POST", "/tasks/bulk", R"({"action":"cancel","ids":[")" + other + "\"]}", as_ci));
  EXPECT_EQ(all.at("failures").at(0).at("error").at("code").as_string(), "forbidden");
  EXPECT_EQ(call("POST", "/tasks/" + other + "/cancel", {}, as_ci).status, 403);
  EXPECT_EQ(call("DELETE", "/tasks/" + other, {}, as_ci).status, 403);
  EXPECT_EQ(call("POST", "/workers", R"({"name":"w","types":{"other":1}})", as_ci).status, 403);
  EXPECT_EQ(call("PUT", "/gates/g", R"({"open":false})", as_ci).status, 403);
}

TEST_F(DoorTest, ARolloutNeedsThePermissionsOfItsTasks) {
  add_key("ci", access_role::operator_).limits = {{"resize"}, "core", "team-a"};
  start();
  const std::string commands = R"({"all":true,"task":{"name":"n"}})";
  EXPECT_EQ(call("POST", "/rollouts", commands, bearer("viewer")).status, 403);
  EXPECT_EQ(call("POST", "/rollouts", commands, bearer("ci")).status, 403);
  const auto own = call("POST", "/rollouts", R"({"all":true,"task":{"name":"n","task_type":"resize"}})", bearer("ci"));
  const auto other = call("POST", "/rollouts", commands, bearer("operator"));
  for (const std::string action : {"/cancel", "/resume"}) {
    const auto path_of = [&](const auto& x) {
      return "/rollouts/" + std::string{json_of(x).at("id").as_string()} + action;
    };
    EXPECT_EQ(call("POST", path_of(own), {}, bearer("ci")).status, 200);
    EXPECT_EQ(call("POST", path_of(other), {}, bearer("ci")).status, 403);
  }
  const std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->rollouts.begin()->second.definition.task.spec->fairness_key, "team-a");
}

TEST_F(DoorTest, HistoriesNameTheKey) {
  start();
  auto gate = json_of(call("PUT", "/gates/g", R"({"open":false,"by":"ann"})", bearer("operator")));
  EXPECT_EQ(gate.at("by").as_string(), "operator");
  gate = json_of(call("PUT", "/gates/g", R"({"open":true,"by":"ann"})"));
  EXPECT_EQ(gate.at("by").as_string(), "ann");
}

TEST_F(DoorTest, TheAuditLogTellsWhatWasChangedAndRefused) {
  start();
  call("PUT", "/gates/g", R"({"open":false})", bearer("operator"));
  call("POST", "/tasks", R"({"name":"n"})", bearer("operator"));
  call("GET", "/stats", {}, bearer("viewer"));
  call("GET", "/stats", {}, elsewhere + bearer("s3cret"));
  EXPECT_EQ(call("GET", "/access/log", {}, bearer("operator")).status, 403);
  auto reply = call("GET", "/access/log?limit=3");
  EXPECT_THAT(reply.body, testing::Not(HasSubstr("s3cret")));
  auto log = json_of(reply);
  const auto& entries = log.at("entries").as_array();
  ASSERT_EQ(entries.size(), 3u) << reply.body;
  EXPECT_EQ(entries[0].at("path").as_string(), "/api/overwatch/access/log");
  EXPECT_EQ(entries[1].at("status").as_int64(), 401);
  EXPECT_TRUE(entries[1].at("key").is_null());
  EXPECT_EQ(entries[1].at("address").as_string(), "203.0.113.9");
  EXPECT_EQ(entries[2].at("key").as_string(), "operator");
  EXPECT_EQ(entries[2].at("method").as_string(), "PUT");
}

TEST_F(DoorTest, TheAuditLogHasOneLineForASignIn) {
  start();
  EXPECT_EQ(call("POST", "/access/session", R"({"key":"viewer"})", elsewhere).status, 200);
  EXPECT_EQ(call("POST", "/access/session", R"({"key":"wrong"})", elsewhere).status, 401);
  auto log = json_of(call("GET", "/access/log"));
  const auto& entries = log.at("entries").as_array();
  ASSERT_EQ(entries.size(), 2u);
  EXPECT_EQ(entries[0].at("status").as_int64(), 401);
  EXPECT_EQ(entries[1].at("method").as_string(), "SIGN-IN");
  EXPECT_EQ(entries[1].at("key").as_string(), "viewer");
}

TEST_F(DoorTest, ANewKeyIsAcceptedAsSoonAsItIsReturned) {
  auto applied = std::make_shared<std::atomic<bool>>(false);
  options.find_key = [applied](std::string_view hash) {
    access_key key;
    key.hash = hash;
    return *applied ? std::optional{key} : std::nullopt;
  };
  options.wait_for_access = [applied](milliseconds, const std::function<bool()>& condition) {
    *applied = !condition(); // the node applies the key only while the handler waits for it
    return condition();
  };
  start();
  const auto made = json_of(call("POST", "/access/keys", R"({"name":"k","role":"viewer"})"));
  EXPECT_EQ(call("GET", "/stats", {}, bearer(made.at("secret").as_string().c_str())).status, 200);
}

// -- revocation ------------------------------------------------------------------

TEST_F(DoorTest, ANodeWhoseKeysAreNotCurrentAcceptsNone) {
  start();
  const auto wait = "GET /api/overwatch/tasks/" + create() + "?wait=60";
  raw_client waiting{server->port()};
  begin_wait(waiting, wait, elsewhere + bearer("viewer"));
  current = false;
  EXPECT_EQ(waiting.read().status, 503);
  EXPECT_EQ(call("GET", "/stats", {}, elsewhere + bearer("admin")).status, 503);
  EXPECT_EQ(call("GET", "/stats").status, 200) << "the node's own machine needs no key";
  mode = access_mode::open; // or it was, when the node last knew
  EXPECT_EQ(call("POST", "/tasks", R"({"name":"n"})", elsewhere).status, 503);
  EXPECT_EQ(call("GET", "/stats", {}, elsewhere).status, 200);
  current = true;
  EXPECT_EQ(call("POST", "/tasks", R"({"name":"n"})", elsewhere).status, 200);
}

TEST_F(DoorTest, AWaitingClaimEndsWithItsKeyAndItsWorkerLeaves) {
  start();
  const auto claim = "POST /api/overwatch/workers/" + register_worker("worker") + "/claim";
  raw_client client{server->port()};
  begin_wait(client, claim, bearer("worker"), R"({"wait":"60s"})");
  revoke("worker");
  EXPECT_EQ(client.read().status, 401);
  EXPECT_TRUE(wait_until([&] {
    const std::lock_guard lock{node->mutex};
    return node->workers.empty();
  }));
  EXPECT_EQ(client.request("GET", "/api/overwatch/stats").status, 200) << "the connection is still usable";
}

TEST_F(DoorTest, AWaitChecksItsKeyBeforeItDelivers) {
  start();
  const auto wait = "GET /api/overwatch/tasks/" + create() + "?wait=60";
  raw_client client{server->port()};
  begin_wait(client, wait, bearer("viewer"));
  revoke("viewer");
  release(gateway);
  EXPECT_EQ(client.read().status, 401);
}

TEST_F(DoorTest, AWaitWithoutAKeyEndsWhenTheClusterIsClosed) {
  mode = access_mode::open;
  start();
  const auto wait = "GET /api/overwatch/tasks/" + create() + "?wait=60";
  raw_client client{server->port()};
  begin_wait(client, wait, elsewhere);
  mode = access_mode::closed;
  EXPECT_EQ(client.read().status, 401);
}

TEST_F(DoorTest, AnMcpWaitEndsWithItsKey) {
  start();
  const auto id = create();
  for (const std::string meta : {"", R"("_meta":{"progressToken":1},)"}) {
    const std::string key = meta.empty() ? "viewer" : "operator";
    raw_client client{server->port()};
    begin_wait(client, "POST /mcp", bearer(key),
               R"({"jsonrpc":"2.0","id":7,"method":"tools/call","params":{)" + meta +
                 R"("name":"wait_for_task","arguments":{"id":")" + id + R"("}}})");
    revoke(key);
    EXPECT_THAT(client.read_until("\"isError\":true"), testing::AllOf(HasSubstr("\"id\":7"), HasSubstr("revoked")));
  }
}

TEST_F(DoorTest, AKeyThatIsRevokedWhileTheBodyArrivesChangesNothing) {
  options.find_key = [this, find = options.find_key](std::string_view hash) {
    auto key = find(hash);
    revoke("operator"); // right after the request's headers were checked
    return key;
  };
  start();
  EXPECT_EQ(call("PUT", "/gates/g", R"({"open":false})", bearer("operator")).status, 401);
  EXPECT_EQ(call("GET", "/gates/g").status, 404);
}

// -- limits ----------------------------------------------------------------------

TEST_F(DoorTest, ALimitedKeySharesNamesOnlyWithKeysOfTheSameLimits) {
  add_key("ci", access_role::operator_).limits.task_types = {"test", "build"};
  add_key("rotated", access_role::operator_).limits.task_types = {"build", "test"};
  add_key("team", access_role::operator_).limits.subsystem = "core";
  start();
  const std::string task = R"({"name":"n","task_type":"build","unique_key":"x","cache":{"key":"x","ttl":60},
    "concurrency":{"key":"x"},"rate":{"key":"x"},"resources":{"exclusive":["x"]}})";
  const std::map<std::string, std::string> names{
    {"ci", "limited:build+test:x"}, {"team", "limited:@core:x"}, {"operator", "x"}};
  for (const auto& [key, name] : names) {
    const auto spec = submit(task, key);
    EXPECT_THAT((std::vector{spec.unique_key, spec.cache.key, spec.rate.key}), testing::Each(name));
    EXPECT_THAT((std::vector{spec.concurrency.key, spec.resources.exclusive.at(0)}), testing::Each("x"));
  }
  const auto with_key = [](const std::string& name) {
    return R"({"name":"n","task_type":"build","unique_key":")" + name + "\"}";
  };
  const auto first = submit(task, "ci");
  EXPECT_EQ(submit(task, "rotated").id, first.id);
  EXPECT_EQ(submit(with_key(first.unique_key), "ci").id, first.id) << "the prefix is added once";
  EXPECT_NE(submit(with_key(first.unique_key), "team").id, first.id);
  EXPECT_LE(submit(with_key(std::string(task_limits::label_bytes, 'x')), "ci").unique_key.size(),
            task_limits::label_bytes);
}

TEST_F(DoorTest, AVehicleStaysExclusiveForALimitedKey) {
  add_key("garage", access_role::operator_).limits.task_types = {"obd2_diagnostic"};
  start();
  const auto spec = submit(R"({"name":"n","task_type":"obd2_diagnostic","payload":{"vehicle":"van"}})", "garage");
  EXPECT_THAT(spec.resources.exclusive, testing::ElementsAre("obd2:van"));
}

TEST_F(DoorTest, ALimitedKeyRollsBackNoKeysOrFiles) {
  add_key("ci", access_role::operator_).limits.task_types = {"build"};
  start();
  for (const std::string scope : {R"({"keys":["prod/"]})", R"({"files":["/srv/site"]})"}) {
    const auto task = R"({"name":"n","task_type":"build","snapshot":)" + scope + "}";
    EXPECT_EQ(call("POST", "/tasks", task, bearer("ci")).status, 403);
    EXPECT_EQ(call("POST", "/workflows", R"({"name":"w","tasks":[)" + task + "]}", bearer("ci")).status, 403);
    EXPECT_EQ(call("POST", "/tasks/" + create(task) + "/rollback", {}, bearer("ci")).status, 403);
  }
}

TEST_F(DoorTest, ALimitedOperatorActsOnlyForItsOwnWorkers) {
  add_key("ci", access_role::operator_).limits.subsystem = "ci";
  start();
  const auto other = "/workers/" + register_worker("worker");
  EXPECT_EQ(call("POST", other + "/claim", {}, bearer("ci")).status, 404);
  EXPECT_EQ(call("DELETE", other, {}, bearer("ci")).status, 404);
  const auto executor = [this](const std::string& path, const std::string& number, const std::string& key) {
    const auto body = R"({"worker_id":"worker-)" + number + R"(-kind","backend_type":"b"})";
    return fetch(server->port(), "POST", "/api/v1/workers/" + path, body, bearer(key)).status;
  };
  ASSERT_EQ(executor("register", "001", "worker"), 201);
  EXPECT_EQ(executor("register", "001", "ci"), 403);
  EXPECT_EQ(executor("worker-001-kind/claim", "001", "ci"), 403);
  ASSERT_EQ(executor("register", "002", "ci"), 201);
  EXPECT_EQ(executor("worker-002-kind/claim", "002", "ci"), 200);
  {
    const std::lock_guard lock{node->mutex};
    EXPECT_THAT(node->subsystems, testing::ElementsAre("ci")) << "it claims tasks of its subsystem only";
  }
  EXPECT_EQ(call("DELETE", "/workers/" + register_worker("ci"), {}, bearer("ci")).status, 200);
}

TEST_F(DoorTest, AScheduleGetsTheFairnessKeyOfItsAuthor) {
  add_key("team", access_role::operator_).limits.fairness_key = "team-a";
  start();
  ASSERT_EQ(call("PUT", "/schedules/s", R"({"interval":60,"task":{"name":"n"}})", bearer("team")).status, 200);
  const std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->schedules.at("s").definition.task.spec->fairness_key, "team-a");
}

TEST_F(DoorTest, EachCallOfAnMcpBatchCountsAgainstTheRate) {
  add_key("agent", access_role::operator_).requests_per_minute = 2;
  start();
  boost::json::array batch;
  for (int i = 0; i < 5; ++i)
    batch.push_back(boost::json::parse(R"({"jsonrpc":"2.0","method":"tools/call","id":)" + std::to_string(i) +
                                       R"(,"params":{"name":"submit_task","arguments":{"name":"n"}}})"));
  const auto replies = json_of(fetch(server->port(), "POST", "/mcp", boost::json::serialize(batch), bearer("agent")));
  ASSERT_EQ(replies.as_array().size(), 5u);
  EXPECT_THAT(boost::json::serialize(replies.at(4)), HasSubstr("more than 2 requests per minute"));
  const std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->tasks.size(), 2u);
}

TEST_F(DoorTest, AnUntrustedAccountNeverHasMoreThanATrustedOne) {
  options.door.accounts = std::make_shared<uniform_accounts>(http::account_rights{});
  options.door.loopback_role = access_role::viewer;
  mode = access_mode::closed;
  start();
  EXPECT_THAT(call("GET", "/stats").body, HasSubstr("join the group"));
  mode = access_mode::open;
  EXPECT_EQ(call("GET", "/stats").status, 200);
  EXPECT_EQ(call("POST", "/tasks", R"({"name":"n"})").status, 403);
}

TEST_F(DoorTest, AConfinedUserIsNeverAdminWithoutAKey) {
  options.door.accounts = std::make_shared<uniform_accounts>(http::account_rights{true, true});
  mode = access_mode::open;
  start();
  for (const auto& headers : {std::string{}, elsewhere}) {
    EXPECT_EQ(call("POST", "/access/keys", R"({"name":"k","role":"admin"})", headers).status, 403);
    EXPECT_EQ(json_of(call("GET", "/access/session", {}, headers)).at("role").as_string(), "operator");
    EXPECT_EQ(call("POST", "/tasks", R"({"name":"n"})", headers).status, 200);
  }
  EXPECT_EQ(call("GET", "/access", {}, bearer("admin")).status, 200);
}
