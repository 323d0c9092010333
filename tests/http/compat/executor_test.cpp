#include "http/auth/sessions.hpp"
#include "messages/task_rank.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;

/// What a real node seldom shows; the rest is in tests/clients.
namespace {

class ExecutorTest : public server_fixture {
protected:
  ExecutorTest() {
    for (auto* name : {"ann", "bob"}) {
      access_key key;
      key.name = name;
      key.role = access_role::worker;
      key.hash = http::hash_of_secret(name);
      keys[key.hash] = key;
    }
    options.find_key = [this](std::string_view hash) -> std::optional<access_key> {
      auto found = keys.find(std::string{hash});
      return found == keys.end() ? std::nullopt : std::optional{found->second};
    };
    options.executor = {2, 7, 11};
  }

  void SetUp() override { start(); }

  http_reply ask(const std::string& method, const std::string& path, const std::string& body = {},
                 const std::string& key = {}) {
    return fetch(server->port(), method, "/api/v1" + path, body, key.empty() ? "" : "X-Api-Key: " + key + "\r\n");
  }

  task_id created(const std::string& body = R"({"problem_id": "p"})") {
    auto reply = ask("POST", "/tasks", body);
    EXPECT_EQ(reply.status, 201) << reply.body;
    return *parse_task_id(json_of(reply).at("id").as_string().c_str());
  }

  boost::json::value shown_after(const task_id& id, const std::function<void(task_record&)>& change) {
    {
      std::lock_guard lock{node->mutex};
      change(node->tasks.at(id));
    }
    return json_of(ask("GET", "/tasks/" + to_string(id)));
  }

  void enroll(const std::string& key = {}) {
    auto reply =
      ask("POST", "/workers/register", R"({"worker_id": "worker-001-kind", "backend_type": "default"})", key);
    EXPECT_EQ(reply.status, 201) << reply.body;
  }

  /// Gives the task to the next claim, and has the worker claim it.
  void claim(const task_id& id) {
    {
      std::lock_guard lock{node->mutex};
      auto& task = node->tasks.at(id);
      task.state.status = task_status::running;
      task.state.fence = {7, 2};
      task.state.node = "test";
      task.state.worker = "test:1";
      claimed_attempt attempt;
      attempt.task = {std::make_shared<const task_spec>(task.spec), std::make_shared<const std::string>(task.payload)};
      attempt.fence = task.state.fence;
      node->claimable.push_back(attempt);
    }
    auto reply = ask("POST", "/workers/worker-001-kind/claim");
    EXPECT_EQ(std::string{json_of(reply).at("id").as_string().c_str()}, to_string(id)) << reply.body;
  }

  std::map<std::string, access_key> keys;
};

} // namespace

TEST_F(ExecutorTest, AProblemBecomesATask) {
  auto id = created(R"({"problem_id": "p-1", "parameters": {"timeout_minutes": 1.5, "priority": 8, "a": 1.10}})");
  std::lock_guard lock{node->mutex};
  const auto& task = node->tasks.at(id);
  EXPECT_EQ(task.spec.task_type, "problem");
  EXPECT_EQ(task.spec.name, "p-1");
  EXPECT_EQ(task.spec.importance, priority::high);
  EXPECT_EQ(task.spec.timeout, std::chrono::seconds{90});
  EXPECT_EQ(task.spec.context, (std::map<std::string, std::string>{{"problem_id", "p-1"}}));
  EXPECT_EQ(task.payload,
            R"({"problem_id":"p-1","parameters":{"max_steps":11,"timeout_minutes":1.5,"priority":8,"a":1.10}})");
}

TEST_F(ExecutorTest, PrioritiesAreOnTheirScale) {
  for (auto [number, expected] : {std::pair{"10", priority::critical},
                                  {"9", priority::critical},
                                  {"6", priority::high},
                                  {"5", priority::normal},
                                  {"2", priority::low},
                                  {"0", priority::background},
                                  {"99", priority::critical},
                                  {"\"8\"", priority::high},
                                  {"-1", priority::background}}) {
    auto id = created(R"({"problem_id": "p", "priority": )" + std::string{number} + '}');
    std::lock_guard lock{node->mutex};
    EXPECT_EQ(node->tasks.at(id).spec.importance, expected) << number;
  }
}

TEST_F(ExecutorTest, EachPriorityHasItsOwnRank) {
  int lower = 256;
  for (int number = -1; number <= 11; ++number) {
    auto id = created(R"({"problem_id": "p", "priority": )" + std::to_string(number) + '}');
    std::lock_guard lock{node->mutex};
    const int rank = node->tasks.at(id).spec.further.get(task_rank).value_or(0);
    EXPECT_GT(rank, 0);
    EXPECT_LT(rank, std::exchange(lower, rank)) << number;
  }
}

TEST_F(ExecutorTest, ATaskThatWasCancelledDuringAClaimNeverStarted) {
  auto cancelled_on = [&](const char* on_node, const char* worker) {
    return shown_after(created(), [&](task_record& x) {
      x.state.status = task_status::cancelled;
      x.state.started_at = now();
      x.state.node = on_node;
      x.state.worker = worker;
    });
  };
  auto during_claim = cancelled_on("test", "test:1");
  EXPECT_TRUE(during_claim.at("started_at").is_null());
  EXPECT_TRUE(during_claim.at("worker_id").is_null());
  EXPECT_FALSE(cancelled_on("", "worker-001-kind").at("started_at").is_null());
  EXPECT_FALSE(cancelled_on("test", "problem").at("started_at").is_null());
}

TEST_F(ExecutorTest, StatesHaveTheNamesOfTheDialect) {
  auto id = created();
  auto name = [&](task_status status, violation kind = violation::none, bool cancelled = false) {
    auto shown = shown_after(id, [&](task_record& x) {
      x.state.status = status;
      x.state.error.kind = kind;
      x.state.cancel_requested = cancelled;
    });
    return std::string{shown.at("status").as_string().c_str()};
  };
  EXPECT_EQ(name(task_status::pending), "pending");
  EXPECT_EQ(name(task_status::queued), "pending");
  EXPECT_EQ(name(task_status::retrying, violation::lost), "pending");
  EXPECT_EQ(name(task_status::running), "running");
  EXPECT_EQ(name(task_status::running, violation::none, true), "cancelled");
  EXPECT_EQ(name(task_status::completed), "completed");
  EXPECT_EQ(name(task_status::failed, violation::exception), "failed");
  EXPECT_EQ(name(task_status::failed, violation::timeout), "timeout");
  EXPECT_EQ(name(task_status::cancelled), "cancelled");
}

TEST_F(ExecutorTest, AProblemSaysWhyItEnded) {
  auto id = created();
  auto shown = shown_after(id, [](task_record& x) {
    x.state.status = task_status::failed;
    x.state.error = {violation::timeout, "no answer after 30 min"};
  });
  EXPECT_EQ(shown.at("error_details").as_string(), "Task exceeded timeout limit of 7 minutes");
  shown = shown_after(id, [](task_record& x) { x.spec.further.set(imported_at, now()); });
  EXPECT_EQ(shown.at("error_details").as_string(), "no answer after 30 min") << "as another system said it";
}

TEST_F(ExecutorTest, ResultsAreObjects) {
  auto id = created();
  auto result = [&](const std::string& text) {
    auto shown = shown_after(id, [&](task_record& x) {
      x.state.status = task_status::completed;
      x.result = text;
    });
    return boost::json::serialize(shown.at("result"));
  };
  EXPECT_EQ(result(R"({"a":1})"), R"({"a":1})");
  EXPECT_EQ(result("[1]"), R"({"result":[1]})");
  EXPECT_EQ(result("no JSON"), R"({"result":"no JSON"})");
  EXPECT_EQ(result(""), "null");
}

TEST_F(ExecutorTest, OtherTasksAreNoProblems) {
  auto id = create();
  EXPECT_EQ(ask("GET", "/tasks/" + id).status, 404);
  EXPECT_EQ(ask("POST", "/tasks/" + id + "/cancel").status, 400);
}

TEST_F(ExecutorTest, AWorkerBelongsToItsKey) {
  enroll("ann");
  for (auto [key, status] : {std::pair{"ann", 200}, {"bob", 403}, {"", 200}}) {
    auto reply = ask("POST", "/workers/worker-001-kind/heartbeat", R"({"status": "idle"})", key);
    EXPECT_EQ(reply.status, status) << key << reply.body;
  }
  EXPECT_EQ(ask("POST", "/workers/register", R"({"worker_id": "worker-001-kind", "backend_type": "x"})", "bob").status,
            403);
}

TEST_F(ExecutorTest, AWorkerDrivesWhatItClaimed) {
  enroll();
  auto id = created();
  claim(id);
  ASSERT_TRUE(wait_until([&] {
    std::lock_guard lock{node->mutex};
    return !node->finishes.empty();
  }))
    << "the slot of the attached worker stays taken";
  {
    std::lock_guard lock{node->mutex};
    ASSERT_EQ(node->drives.size(), 1u);
    EXPECT_EQ(node->drives[0].step, drive_step::start);
    EXPECT_EQ(node->drives[0].driver, "worker-001-kind");
    EXPECT_EQ(node->drives[0].fence, (fencing_token{7, 2}));
  }
  auto done = ask("POST", "/workers/worker-001-kind/tasks/" + to_string(id) + "/complete", R"({"a": 1})");
  EXPECT_EQ(done.status, 200) << done.body;
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->drives.back().step, drive_step::complete);
  EXPECT_EQ(node->drives.back().result, R"({"a":1})");
}

TEST_F(ExecutorTest, AWorkerThatBeginsAnewHasLostItsTask) {
  enroll();
  claim(created());
  enroll();
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->drives.back().step, drive_step::lose);
}

TEST_F(ExecutorTest, HealthTellsOfANodeThatDoesNotAnswer) {
  {
    std::lock_guard lock{node->mutex};
    node->error = {ec::unavailable, "", "starting"};
  }
  auto reply = fetch(server->port(), "GET", "/health");
  EXPECT_EQ(reply.status, 200);
  auto health = json_of(reply);
  EXPECT_EQ(health.at("status").as_string(), "unhealthy");
  EXPECT_EQ(health.at("database").at("connected").as_bool(), false);
  EXPECT_FALSE(health.at("queue").at("error").as_string().empty());
}
