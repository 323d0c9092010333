#include "http/auth/sessions.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class WorkersTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  std::string attach() {
    auto reply = call("POST", "/workers", R"({"name":"resizer","types":{"resize":8,"encode":1}})");
    EXPECT_EQ(reply.status, 200) << reply.body;
    return std::string{json_of(reply).at("id").as_string().c_str()};
  }

  claimed_attempt attempt(uint64_t number) {
    auto spec = std::make_shared<task_spec>();
    spec->id = {number, 1};
    spec->name = "n" + std::to_string(number);
    spec->task_type = "resize";
    claimed_attempt result;
    result.task = {spec, std::make_shared<const std::string>(R"({"width":100})")};
    result.fence = {7, 2};
    result.limit = milliseconds{1500};
    result.parents.push_back(
      {"first", {number, 2}, task_status::completed, std::make_shared<const std::string>("[1]")});
    return result;
  }

  static std::string named(uint64_t number, const std::string& more = {}) {
    return R"({"id":")" + to_string(task_id{number, 1}) + R"(","token":"7.2")" + more + '}';
  }
};

} // namespace

TEST_F(WorkersTest, RegistersWithTypesSlotsAndAddress) {
  auto reply = call("POST", "/workers", R"({"name":"resizer","types":{"resize":8,"encode":1}})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("id").as_string(), "test:1");
  EXPECT_EQ(json_of(reply).at("lease").as_int64(), 15);
  EXPECT_EQ(reply.headers["location"], "/api/overwatch/workers/test:1");
  std::lock_guard lock{node->mutex};
  const auto& worker = node->workers.at("test:1");
  EXPECT_EQ(worker.name, "resizer");
  EXPECT_EQ(worker.address, "127.0.0.1");
  ASSERT_EQ(worker.types.size(), 2u);
  EXPECT_EQ(worker.types[0].task_type, "resize");
  EXPECT_EQ(worker.types[0].slots, 8u);
}

TEST_F(WorkersTest, SubsystemsOfWorkersAreInTheConfiguration) {
  EXPECT_EQ(json_of(call("GET", "/config")).at("subsystem_handlers"), boost::json::array());
  auto reply = call("POST", "/workers", R"({"name":"film","types":{"encode":1},"subsystems":["video","audio"]})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(call("GET", "/config")).at("subsystem_handlers"), boost::json::array({"audio", "video"}));
}

TEST_F(WorkersTest, RegistrationThatIsWrongNamesTheField) {
  const std::vector<std::pair<std::string, std::string>> bodies{
    {R"({"types":{"a":1}})", "/name"},
    {R"({"name":"n"})", "/types"},
    {R"({"name":"n","types":{"a":0}})", "/types/a"},
    {R"({"name":"n","types":["a"]})", "/types"},
    {R"({"name":"n","types":{}})", "/types"},
    {R"({"name":"n","types":{"a":1},"x":1})", "/x"},
    {R"({"name":"n","types":{"a":1},"subsystems":"a"})", "/subsystems"},
    {R"({"name":"n","types":{"a":1},"subsystems":[7]})", "/subsystems/0"},
  };
  for (const auto& [body, field] : bodies) {
    auto reply = call("POST", "/workers", body);
    EXPECT_EQ(reply.status, 422) << body << reply.body;
    EXPECT_EQ(error_field(reply), field);
  }
}

TEST_F(WorkersTest, ClaimGetsWholeAttempts) {
  auto worker = attach();
  {
    std::lock_guard lock{node->mutex};
    node->claimable = {attempt(1), attempt(2), attempt(3)};
    node->stops = {{{9, 1}, {7, 1}, stop_reason::cancelled}};
  }
  auto reply = call("POST", "/workers/" + worker + "/claim", R"({"task_type":"resize","limit":2,"wait":"20s"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto claimed = json_of(reply);
  ASSERT_EQ(claimed.at("attempts").as_array().size(), 2u);
  const auto& first = claimed.at("attempts").at(0);
  EXPECT_EQ(first.at("id").as_string(), to_string(task_id{1, 1}));
  EXPECT_EQ(first.at("token").as_string(), "7.2");
  EXPECT_EQ(first.at("attempt").as_int64(), 2);
  EXPECT_EQ(first.at("payload").at("width").as_int64(), 100);
  EXPECT_EQ(first.at("limit").as_double(), 1.5);
  EXPECT_EQ(first.at("parents").at(0).at("result").at(0).as_int64(), 1);
  EXPECT_EQ(claimed.at("stop").at(0).at("reason").as_string(), "cancelled");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->claims.at(0).task_type, "resize");
  EXPECT_EQ(node->claims.at(0).limit, 2u);
  EXPECT_EQ(node->claims.at(0).wait.count(), 20'000);
}

TEST_F(WorkersTest, ClaimWithoutBodyAsksForOneAndDoesNotWait) {
  auto worker = attach();
  EXPECT_EQ(call("POST", "/workers/" + worker + "/claim").status, 200);
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->claims.at(0).limit, 1u);
  EXPECT_EQ(node->claims.at(0).wait.count(), 0);
}

TEST_F(WorkersTest, HeartbeatCarriesProgressAndLines) {
  auto worker = attach();
  auto body =
    R"({"attempts":[)" +
    named(1, R"(,"progress":40.5,"message":"half","log":["a",{"level":"warning","message":"b","data":{"c":1}}])") +
    ',' + named(2) + "]}";
  auto reply = call("POST", "/workers/" + worker + "/heartbeat", body);
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("lease").as_int64(), 15);
  std::lock_guard lock{node->mutex};
  const auto& beats = node->heartbeats.at(0).attempts;
  ASSERT_EQ(beats.size(), 2u);
  EXPECT_EQ(beats[0].fence, (fencing_token{7, 2}));
  EXPECT_EQ(beats[0].percent, 40.5);
  EXPECT_EQ(beats[0].message, "half");
  ASSERT_EQ(beats[0].lines.size(), 2u);
  EXPECT_EQ(beats[0].lines[0].message, "a");
  EXPECT_EQ(beats[0].lines[1].level, log_level::warning);
  EXPECT_EQ(beats[0].lines[1].data, R"({"c":1})");
  EXPECT_FALSE(beats[1].percent);
}

TEST_F(WorkersTest, FinishSaysOfEachWhetherItIsDurable) {
  auto worker = attach();
  {
    std::lock_guard lock{node->mutex};
    task_record stale;
    stale.spec.name = "stale";
    node->tasks[{2, 1}] = stale;
  }
  auto body = R"({"attempts":[)" + named(1, R"(,"result":{"a":[1]},"execution_time":0.25)") + ',' +
              named(2, R"(,"status":"failed","message":"no","retryable":false)") + "]}";
  auto reply = call("POST", "/workers/" + worker + "/finish", body);
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto fates = json_of(reply).at("attempts").as_array();
  EXPECT_TRUE(fates.at(0).at("durable").as_bool());
  EXPECT_TRUE(fates.at(0).at("error").is_null());
  EXPECT_FALSE(fates.at(1).at("durable").as_bool());
  EXPECT_EQ(fates.at(1).at("error").at("code").as_string(), "conflict");
  std::lock_guard lock{node->mutex};
  const auto& sent = node->finishes.at(0).attempts;
  EXPECT_TRUE(sent.at(0).completed);
  EXPECT_EQ(sent.at(0).result, R"({"a":[1]})");
  EXPECT_EQ(sent.at(0).execution.count(), 250'000);
  EXPECT_FALSE(sent.at(1).completed);
  EXPECT_FALSE(sent.at(1).retryable);
  EXPECT_EQ(sent.at(1).message, "no");
}

TEST_F(WorkersTest, AttemptWithoutIdOrTokenIsRefused) {
  auto worker = attach();
  for (const auto* attempt :
       {R"({"token":"1.1"})", R"({"id":"01935000-0000-7000-8000-00000000002a"})", R"({"id":"x","token":"1.1"})",
        R"({"id":"01935000-0000-7000-8000-00000000002a","token":"1"})",
        R"({"id":"01935000-0000-7000-8000-00000000002a","token":"1.1.1"})", "5"})
    for (const auto* route : {"/heartbeat", "/finish"}) {
      auto reply = call("POST", "/workers/" + worker + route, std::string{R"({"attempts":[)"} + attempt + "]}");
      EXPECT_EQ(reply.status, 422) << route << attempt << reply.body;
    }
  EXPECT_EQ(call("POST", "/workers/" + worker + "/finish", R"({"attempts":[]})").status, 422);
}

TEST_F(WorkersTest, RegistrationConfirmsTheConcurrency) {
  auto reply = call("POST", "/workers", R"({"name":"n","types":{"a":4,"b":4},"concurrency":5})");
  EXPECT_EQ(json_of(reply).at("concurrency").as_int64(), 5);
  EXPECT_EQ(error_field(call("POST", "/workers", R"({"name":"n","types":{"a":1},"concurrency":0})")), "/concurrency");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->attachments.at(0).capacity.concurrency, 5u);
}

TEST_F(WorkersTest, RegistrationReportsThePrefetchThatWasGranted) {
  auto reply = call("POST", "/workers", R"({"name":"n","types":{"a":1},"prefetch":8})");
  EXPECT_EQ(json_of(reply).at("prefetch").as_int64(), 0);
  EXPECT_EQ(error_field(call("POST", "/workers", R"({"name":"n","types":{"a":1},"prefetch":1001})")), "/prefetch");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->attachments.at(0).prefetch, 8u);
}

TEST_F(WorkersTest, RegistrationCarriesLeaseLabelsAndResources) {
  auto reply = call("POST", "/workers",
                    R"({"name":"n","types":{"a":1},"lease":"2m","labels":{"gpu":"yes"},"resources":{"memory_mb":64}})");
  EXPECT_TRUE(json_of(reply).at("sync").as_bool());
  EXPECT_EQ(error_field(call("POST", "/workers", R"({"name":"n","types":{"a":1},"lease":0.5})")), "/lease");
  std::lock_guard lock{node->mutex};
  const auto& sent = node->attachments.at(0);
  EXPECT_EQ(sent.lease.count(), 120'000);
  EXPECT_EQ(sent.capacity.labels.at("gpu"), "yes");
  EXPECT_EQ(sent.capacity.memory_mb, 64u);
}

TEST_F(WorkersTest, SyncCarriesOutcomesHeartbeatsAndClaims) {
  auto worker = attach();
  {
    std::lock_guard lock{node->mutex};
    node->claimable = {attempt(5)};
  }
  auto reply = call("POST", "/workers/sync",
                    R"({"worker":")" + worker + R"(","claim":{"resize":2,"encode":0},"wait":5,"heartbeat":[)" +
                      named(1) + R"(,7],"finish":[)" + named(2, R"(,"status":"failed","retry_after":"1m")") + ',' +
                      named(3, R"(,"status":"paused")") + ',' + named(4, R"(,"status":"released")") + "]}");
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto body = json_of(reply);
  EXPECT_EQ(body.at("finished").at(1).at("error").at("code").as_string(), "invalid");
  EXPECT_TRUE(body.at("finished").at(2).at("durable").as_bool());
  EXPECT_EQ(body.at("rejected").at(0).at("field").as_string(), "/heartbeat/1");
  EXPECT_FALSE(body.at("attempts").at(0).at("exclusive").as_bool());
  std::lock_guard lock{node->mutex};
  const auto& sent = node->syncs.at(0);
  EXPECT_EQ(sent.claims, (std::map<std::string, uint32_t>{{"resize", 2}}));
  EXPECT_EQ(sent.running.size(), 1u);
  ASSERT_EQ(sent.outcomes.size(), 2u);
  EXPECT_EQ(sent.outcomes[0].retry_after, milliseconds{60'000});
  EXPECT_TRUE(sent.outcomes[1].released);
}

TEST_F(WorkersTest, DiagnosticsAreRepairedAndNeverRefused) {
  auto worker = attach();
  auto odd = R"(,"progress":140,"log":["caf\udce9 \ud83d\ude00 )" + std::string{"\xff"} +
             R"(",7,{"level":"WARN","message":null,"data":NaN}],"message":")" + std::string(5'000, 'x') + '"';
  auto reply = call("POST", "/workers/" + worker + "/heartbeat",
                    R"({"attempts":[)" + named(1, odd) + ',' + named(2, R"(,"progress":NaN)") + "]}");
  ASSERT_EQ(reply.status, 200) << reply.body;
  std::lock_guard lock{node->mutex};
  const auto& beats = node->heartbeats.at(0).attempts;
  ASSERT_EQ(beats.size(), 2u);
  EXPECT_EQ(beats[0].percent, 100);
  EXPECT_EQ(beats[0].message.size(), task_limits::message_bytes);
  EXPECT_EQ(beats[0].lines.at(0).message, "caf\uFFFD \U0001F600 \uFFFD");
  EXPECT_EQ(beats[0].lines.at(1).message, "7");
  EXPECT_EQ(beats[0].lines.at(2).level, log_level::warning);
  EXPECT_FALSE(beats[1].percent);
}

TEST_F(WorkersTest, ResultThatIsNotJsonFailsOnlyItsOwnTask) {
  auto worker = attach();
  auto deep = std::string(40, '[') + std::string(40, ']');
  auto body = R"({"attempts":[)" + named(1, R"(,"result":{"mean":-Infinity})") + ',' +
              named(2, R"(,"result":"\ud800")") + ',' + named(3, R"(,"result":)" + deep) + ',' +
              named(4, R"(,"result":"NaN \\ud800","log":["\ud800"])") + ',' +
              named(5, R"(,"message":"result","log":[{"message":"m","data":{"result":NaN}}],"result":1)") + "]}";
  ASSERT_EQ(call("POST", "/workers/" + worker + "/finish", body).status, 200);
  std::lock_guard lock{node->mutex};
  const auto& sent = node->finishes.at(0).attempts;
  ASSERT_EQ(sent.size(), 5u);
  for (size_t i = 0; i < 3; ++i)
    EXPECT_FALSE(sent[i].completed || sent[i].retryable) << i;
  EXPECT_TRUE(sent[3].completed && sent[4].completed);
  EXPECT_EQ(sent[3].result, R"("NaN \\ud800")");
}

TEST_F(WorkersTest, ClaimIsWithdrawnOnlyIfItsConnectionClosesEarly) {
  const auto path = "/workers/" + attach() + "/claim";
  auto count = [this](auto of) {
    std::lock_guard lock{node->mutex};
    return of(*node);
  };
  auto be_silent = [&](bool silent) { count([silent](fake_node& x) { return x.silent = silent; }); };
  EXPECT_EQ(call("POST", path, R"({"wait":9})", "Connection: close\r\n").status, 200);
  EXPECT_EQ(call("POST", path).status, 200);
  EXPECT_TRUE(count([](const fake_node& x) { return x.syncs.empty(); }));
  {
    be_silent(true);
    raw_client client{server->port()};
    client.send("POST /api/overwatch" + path +
                " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n{\"wait\":9}");
    ASSERT_TRUE(wait_until([&] { return count([](const fake_node& x) { return x.unanswered > 0; }); }));
    be_silent(false);
  }
  EXPECT_TRUE(
    wait_until([&] { return count([](const fake_node& x) { return !x.syncs.empty() && x.syncs[0].withdraw; }); }));
}

TEST_F(WorkersTest, DeletedAndForeignTasksDoNotVoidTheReportOfALimitedKey) {
  server.reset();
  access_key key;
  key.name = "resizer";
  key.role = access_role::worker;
  key.hash = http::hash_of_secret("secret");
  key.limits.task_types = {"resize"};
  options.find_key = [key](std::string_view) { return std::optional{key}; };
  start();
  {
    std::lock_guard lock{node->mutex};
    node->tasks[{1, 1}].spec.task_type = "resize";
    node->tasks[{3, 1}].spec.task_type = "encode";
  }
  const std::string with_key = "x-api-key: secret\r\n";
  auto worker = json_of(call("POST", "/workers", R"({"name":"n","types":{"resize":2}})", with_key));
  auto path = "/workers/" + std::string{worker.at("id").as_string()};
  auto all = R"({"attempts":[)" + named(1) + ',' + named(2) + ',' + named(3) + "]}";
  auto beat = json_of(call("POST", path + "/heartbeat", all, with_key));
  EXPECT_EQ(beat.at("stop").at(0).at("id").as_string(), to_string(task_id{2, 1}));
  EXPECT_EQ(beat.at("rejected").at(0).at("error").at("code").as_string(), "forbidden");
  auto receipts = json_of(call("POST", path + "/finish", all, with_key)).at("attempts");
  EXPECT_TRUE(receipts.at(0).at("durable").as_bool());
  EXPECT_EQ(receipts.at(1).at("error").at("code").as_string(), "conflict");
  EXPECT_EQ(receipts.at(2).at("error").at("code").as_string(), "forbidden");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->finishes.at(0).attempts.size(), 1u);
}

TEST_F(WorkersTest, LeavesOnce) {
  auto worker = attach();
  auto reply = call("DELETE", "/workers/" + worker);
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("running").as_int64(), 2);
  auto again = call("DELETE", "/workers/" + worker);
  EXPECT_EQ(again.status, 404);
  EXPECT_EQ(error_code(again), "not_found");
  EXPECT_EQ(call("POST", "/workers/" + worker + "/claim").status, 404);
}

TEST_F(WorkersTest, ListShowsThoseThatAreAttached) {
  auto workers = json_of(call("GET", "/workers")).at("workers").as_array();
  ASSERT_EQ(workers.size(), 2u);
  EXPECT_FALSE(workers[0].at("attached").as_bool());
  EXPECT_FALSE(workers[0].as_object().contains("name"));
  EXPECT_TRUE(workers[1].at("attached").as_bool());
  EXPECT_EQ(workers[1].at("name").as_string(), "resizer");
  EXPECT_EQ(workers[1].at("address").as_string(), "host-7");
  EXPECT_EQ(workers[1].at("running").as_int64(), 2);
  EXPECT_EQ(workers[1].at("slots").as_int64(), 8);
}

TEST_F(WorkersTest, BelongToTheKeyThatRegisteredThem) {
  server.reset();
  std::map<std::string, access_key> keys; // by hash
  const std::map<std::string, access_role> roles{
    {"a", access_role::worker}, {"b", access_role::worker}, {"boss", access_role::operator_}};
  for (const auto& [name, role] : roles) {
    access_key key;
    key.name = name;
    key.role = role;
    key.hash = http::hash_of_secret(name);
    keys[key.hash] = key;
  }
  options.find_key = [keys](std::string_view hash) {
    auto found = keys.find(std::string{hash});
    return found == keys.end() ? std::nullopt : std::optional{found->second};
  };
  start();
  const std::string as_a = "x-api-key: a\r\n";
  const std::string as_b = "x-api-key: b\r\n";
  auto reply = call("POST", "/workers", R"({"name":"resizer","types":{"resize":8}})", as_a);
  ASSERT_EQ(reply.status, 200) << reply.body;
  auto id = std::string{json_of(reply).at("id").as_string()};
  EXPECT_EQ(reply.headers["location"], "/api/overwatch/workers/" + id);
  const auto listed = id.substr(0, id.find('.')); // as all see it
  auto finished = R"({"attempts":[)" + named(1) + "]}";
  const std::map<std::string, std::string> requests{{"/claim", ""}, {"/heartbeat", ""}, {"/finish", finished}};
  for (const auto& [path, body] : requests) {
    EXPECT_EQ(call("POST", "/workers/" + id + path, body, as_a).status, 200) << path;
    EXPECT_EQ(call("POST", "/workers/" + id + path, body, as_b).status, 404) << path;
    EXPECT_EQ(call("POST", "/workers/" + listed + path, body, as_a).status, 404) << path;
    EXPECT_EQ(call("POST", "/workers/" + listed + path, body, as_b).status, 404) << path;
  }
  auto refused = call("DELETE", "/workers/" + id, {}, as_b);
  EXPECT_EQ(refused.status, 404);
  EXPECT_THAT(refused.body, testing::HasSubstr("register again"));
  EXPECT_EQ(call("DELETE", "/workers/" + listed, {}, "x-api-key: boss\r\n").status, 200);
}
