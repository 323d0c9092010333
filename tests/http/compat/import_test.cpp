#include "http/compat/import/id.hpp"
#include "http/compat/import/reader.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
namespace json = boost::json;

namespace {

const std::string heady_task = R"({"id": "task_12_1760000000000",
  "task": {"id": "task_12_1760000000000", "type": "codeGeneration", "description": "Generate a login\nwith tests",
           "priority": 2, "context": {"framework": "React"}, "assignedTo": "ann", "tags": ["frontend", "auth"]},
  "status": "completed", "progress": 100,
  "logs": [{"timestamp": 1760000002000, "level": "warn", "message": "slow", "data": {"ms": 5}},
           {"timestamp": 1760000001000, "level": "info", "message": "begun"}],
  "result": {"files": 3}, "startedAt": 1760000001000, "completedAt": 1760000003500, "executionTime": 2500})";

const std::string executor_id = "6f1c2f0e-8a39-4c52-9f53-0a4d0e6f7b11";
const std::string executor_task = R"({"id": ")" + executor_id + R"(", "problem_id": "pod-failure-1",
  "status": "timeout", "parameters": {"max_steps": 10, "priority": 9, "timeout_minutes": 2},
  "worker_id": "worker-001-kind", "result": null, "error_details": "Task exceeded timeout limit of 2 minutes",
  "created_at": "2025-09-20T10:00:00Z", "updated_at": "2025-09-20T10:02:01Z", "started_at": "2025-09-20T10:00:01Z",
  "completed_at": "2025-09-20T10:02:01Z",
  "logs": [{"id": "x", "task_id": "y", "timestamp": "2025-09-20T10:00:00Z", "level": "critical", "message": "m",
            "context": {}}]})";

const std::string overwatch_id = "0a7d9c1e-3a55-4b0b-8a44-0f4f6a1f2c33";
const std::string overwatch_task = R"({"id": ")" + overwatch_id + R"(", "name": "Nightly backup", "description": "",
  "task_type": "data_backup", "priority": "1", "status": "failed", "created_at": "2025-09-20T10:00:00.5",
  "scheduled_at": null, "subsystem": "core", "execution_time": 1.5, "error_message": "disk full"})";

std::string waiting_task(const std::string& id, const std::string& parent = {}) {
  return R"({"id": ")" + id + R"(", "name": "n", "task_type": "t", "status": "pending", "depends_on": [)" +
         (parent.empty() ? "" : '"' + parent + '"') + "]}";
}

timestamp at_ms(int64_t ms) { return timestamp{milliseconds{ms}}; }

class ImportTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  json::value import_of(const std::string& body, const std::string& query = {}) {
    auto reply = call("POST", "/import" + query, body);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return json_of(reply);
  }

  /// The one task of the one request that the runtime got.
  imported_task imported(const std::string& task) {
    auto answer = import_of("[" + task + "]");
    EXPECT_EQ(answer.at("accepted").as_int64(), 1) << json::serialize(answer);
    std::lock_guard lock{node->mutex};
    return node->imports.at(node->imports.size() - 1).tasks.at(0);
  }
};

} // namespace

TEST(ImportedIdTest, UuidsStayAsTheyAre) { EXPECT_EQ(to_string(http::imported_id(executor_id)), executor_id); }

TEST(ImportedIdTest, OthersAreMadeAlwaysAlikeAndHaveTheTimeOfTheirTask) {
  auto id = http::imported_id("task_12_1760000000000");
  EXPECT_EQ(to_string(id), to_string(http::imported_id("task_12_1760000000000")));
  EXPECT_TRUE(tells_time(id, at_ms(1'760'000'000'000)));
  EXPECT_NE(id, http::imported_id("task_13_1760000000000"));
  EXPECT_EQ(parse_task_id(to_string(id)), id);
  // Clients keep the old ids, so what is made of them must not change with a version.
  EXPECT_EQ(to_string(id), "0199c82c-c000-739f-8000-2a5506190e13");
}

TEST(ImportedIdTest, AnyTextHasOne) {
  EXPECT_NE(http::imported_id("17"), http::imported_id("18"));
  EXPECT_EQ(to_string(http::imported_id("17")), "1f749db4-3a13-874a-bd40-d9b0a4fd3fef");
  EXPECT_FALSE(http::created_in("17"));
  EXPECT_FALSE(http::created_in("1760000000000")) << "a number alone may be anything";
}

TEST_F(ImportTest, TaskOfHeadyComesWithAllItHad) {
  auto [task, state, result, log] = imported(heady_task);
  EXPECT_EQ(task.spec->id, http::imported_id("task_12_1760000000000"));
  EXPECT_EQ(task.spec->name, "Generate a login");
  EXPECT_EQ(task.spec->description, "Generate a login\nwith tests");
  EXPECT_EQ(task.spec->task_type, "codegeneration");
  EXPECT_EQ(task.spec->context, (std::map<std::string, std::string>{{"heady.id", "task_12_1760000000000"},
                                                                    {"heady.type", "codeGeneration"}}));
  EXPECT_EQ(task.spec->importance, priority::high);
  EXPECT_EQ(task.spec->assigned_to, "ann");
  EXPECT_THAT(task.spec->tags, ElementsAre("frontend", "auth"));
  EXPECT_EQ(task.spec->created_at, at_ms(1'760'000'000'000));
  EXPECT_EQ(*task.payload, R"({"framework":"React"})");
  EXPECT_EQ(state.status, task_status::completed);
  EXPECT_EQ(state.started_at, at_ms(1'760'000'001'000));
  EXPECT_EQ(state.finished_at, at_ms(1'760'000'003'500));
  EXPECT_EQ(state.execution, milliseconds{2500});
  EXPECT_EQ(state.percent, 100);
  EXPECT_EQ(state.error.kind, violation::none);
  EXPECT_EQ(result, R"({"files":3})");
  ASSERT_EQ(log.size(), 2U);
  EXPECT_EQ(log[0].message, "begun") << "oldest first";
  EXPECT_EQ(log[0].sequence, 1U);
  EXPECT_EQ(log[1].level, log_level::warning);
  EXPECT_EQ(log[1].data, R"({"ms":5})");
}

TEST_F(ImportTest, CancelledTaskOfHeadyKeepsItsReason) {
  auto task = imported(R"({"id": "a", "task": {"type": "t", "description": "d"}, "status": "cancelled", "progress": 40,
    "logs": [], "error": "enough", "completedAt": 1760000003500})");
  EXPECT_EQ(task.state.status, task_status::cancelled);
  EXPECT_EQ(task.state.cancel_reason, "enough");
  EXPECT_EQ(task.state.percent, 40);
  EXPECT_EQ(task.task.spec->created_at, at_ms(1'760'000'003'500)) << "the earliest time that is known";
}

TEST_F(ImportTest, TagsThatSayNothingAreNoObstacle) {
  auto task = imported(R"({"id": "a", "task": {"type": "t", "tags": ["", null, "ui", 7]}, "status": "completed"})");
  EXPECT_THAT(task.task.spec->tags, ElementsAre("ui", "7"));
}

TEST_F(ImportTest, TaskOfATaskExecutorComesWithAllItHad) {
  auto [task, state, result, log] = imported(executor_task);
  EXPECT_EQ(to_string(task.spec->id), executor_id);
  EXPECT_EQ(task.spec->name, "pod-failure-1");
  EXPECT_EQ(task.spec->task_type, "problem");
  EXPECT_EQ(task.spec->context.at("problem_id"), "pod-failure-1");
  EXPECT_EQ(task.spec->importance, priority::critical);
  EXPECT_EQ(task.spec->timeout, std::chrono::minutes{2});
  EXPECT_EQ(json::parse(*task.payload), json::parse(R"({"problem_id": "pod-failure-1",
    "parameters": {"max_steps": 10, "priority": 9, "timeout_minutes": 2}})"));
  EXPECT_EQ(state.status, task_status::failed);
  EXPECT_EQ(state.error.kind, violation::timeout);
  EXPECT_EQ(state.error.message, "Task exceeded timeout limit of 2 minutes");
  EXPECT_EQ(state.worker, "worker-001-kind");
  EXPECT_EQ(state.execution, std::chrono::seconds{120});
  EXPECT_EQ(result, "");
  ASSERT_EQ(log.size(), 1U);
  EXPECT_EQ(log[0].level, log_level::error);
  EXPECT_EQ(log[0].data, "") << "an empty context says nothing";
}

TEST_F(ImportTest, ParametersThatNobodyCheckedAreNoObstacle) {
  auto of = [this](const std::string& id, const std::string& parameters) {
    return imported(R"({"id": ")" + id + R"(", "problem_id": "p", "status": "completed", "parameters": )" + parameters +
                    '}');
  };
  auto spec = of("a", R"({"priority": "9", "timeout_minutes": "2"})").task.spec;
  EXPECT_EQ(spec->importance, priority::critical);
  EXPECT_EQ(spec->timeout, std::chrono::minutes{2});
  EXPECT_EQ(of("b", R"({"priority": "soon", "timeout_minutes": []})").task.spec->importance, priority::normal);
}

TEST_F(ImportTest, TaskOfTheFirstOverwatchComesWithAllItHad) {
  auto [task, state, result, log] = imported(overwatch_task);
  EXPECT_EQ(to_string(task.spec->id), overwatch_id);
  EXPECT_EQ(task.spec->name, "Nightly backup");
  EXPECT_EQ(task.spec->task_type, "data_backup");
  EXPECT_EQ(task.spec->importance, priority::high);
  EXPECT_EQ(state.status, task_status::failed);
  EXPECT_EQ(state.error.message, "disk full");
  EXPECT_EQ(state.error.kind, violation::exception);
  EXPECT_EQ(state.execution, milliseconds{1500});
  EXPECT_EQ(*state.finished_at - task.spec->created_at, milliseconds{1500});
  EXPECT_THAT(log, IsEmpty());
}

TEST_F(ImportTest, TaskOfThisOverwatchIsTheSameAfterwards) {
  auto id = create(R"({"name": "n", "description": "d", "payload": {"a": 1}, "priority": "low", "tags": ["t"],
    "timeout": 5, "retry": {"max_attempts": 3}, "resources": {"cpu": 0.5}, "concurrency": {"key": "k", "limit": 2},
    "unique_key": "u", "on_conflict": "replace", "max_delay": 60,
    "context": {"user_id": "u"}, "placement": {"node": "n1"}, "rate": {"key": "r", "limit": 1, "per": 1}})");
  {
    std::lock_guard lock{node->mutex};
    auto& state = node->tasks.at(*parse_task_id(id)).state;
    state.status = task_status::cancelled;
    state.cancel_reason = "enough";
    state.finished_at = now();
  }
  auto shown = call("GET", "/tasks/" + id).body;
  {
    std::lock_guard lock{node->mutex};
    node->tasks.clear();
  }
  imported(shown);
  auto again = json_of(call("GET", "/tasks/" + id)).as_object();
  auto before = json::parse(shown).as_object();
  for (const auto* name : {"queued_at", "waits_for", "changes"}) { // the last has the first
    again.erase(name);
    before.erase(name);
  }
  EXPECT_EQ(json::serialize(again), json::serialize(before));
}

TEST_F(ImportTest, WhatHadNotEndedBeginsAnew) {
  auto task = imported(R"({"id": "a", "task": {"type": "t", "description": "d"}, "status": "running", "progress": 40,
    "logs": [{"timestamp": 1760000001000, "level": "info", "message": "begun"}], "startedAt": 1760000003500})");
  EXPECT_EQ(task.state.status, task_status::pending);
  EXPECT_EQ(task.state.percent, 0);
  EXPECT_FALSE(task.state.started_at);
  EXPECT_EQ(task.log.size(), 1U);
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->settings["task_types.t"], "1") << "a type that nobody knew waits for its worker";
}

TEST_F(ImportTest, TasksThatAreHereStayAsTheyAre) {
  imported(heady_task);
  auto again = import_of("[" + heady_task + "]");
  EXPECT_EQ(again.at("accepted").as_int64(), 0);
  EXPECT_EQ(again.at("existing").as_int64(), 1);
  EXPECT_TRUE(again.at("tasks").at(0).at("existing").as_bool());
}

TEST_F(ImportTest, DryRunSaysTheSameAndDoesNothing) {
  imported(executor_task);
  auto answer = import_of("[" + heady_task + "," + executor_task + ",{}, " + heady_task + "]", "?dry_run=true");
  EXPECT_EQ(answer.at("accepted").as_int64(), 1);
  EXPECT_EQ(answer.at("existing").as_int64(), 2) << "a task that comes twice is there the second time";
  EXPECT_EQ(answer.at("refused").as_int64(), 1);
  EXPECT_EQ(answer.at("tasks").at(0).at("from").as_string(), "heady");
  EXPECT_EQ(answer.at("tasks").at(0).at("status").as_string(), "completed");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->imports.size(), 1U);
}

TEST_F(ImportTest, AnswersAreTakenAsTheyWereSaved) {
  EXPECT_EQ(import_of(R"({"tasks": [)" + heady_task + R"(], "count": 1})").at("accepted").as_int64(), 1);
  EXPECT_EQ(import_of(R"({"page": 1, "tasks": [)" + executor_task + "]}").at("accepted").as_int64(), 1);
  auto line = overwatch_task;
  std::replace(line.begin(), line.end(), '\n', ' ');
  EXPECT_EQ(import_of(line + "\n").at("accepted").as_int64(), 1);
}

TEST_F(ImportTest, WhatIsWrongIsNamed) {
  auto reason = [&](const std::string& task, const std::string& query = {}) {
    auto answer = import_of("[" + task + "]", query);
    EXPECT_EQ(answer.at("refused").as_int64(), 1) << task;
    return std::string{answer.at("tasks").at(0).at("error").at("message").as_string().c_str()};
  };
  EXPECT_THAT(reason(R"({"error": "Unauthorized"})"), HasSubstr("a task in the format of Heady"));
  EXPECT_THAT(reason(R"({"id": "a", "task": {"type": "t"}, "status": "lost"})"), HasSubstr("/status"));
  EXPECT_THAT(reason(R"({"id": "a", "task": {"type": "t"}})"), HasSubstr("/status"));
  EXPECT_THAT(reason(R"({"task": {"type": "t"}, "status": "failed"})"), HasSubstr("/id"));
  EXPECT_THAT(reason(R"({"id": "a", "task": {"type": "t", "priority": 7}, "status": "failed"})"),
              HasSubstr("/task/priority"));
  EXPECT_THAT(reason(R"({"id": "a", "problem_id": "p", "status": "failed", "created_at": "20/09/2025"})"),
              HasSubstr("/created_at"));
  EXPECT_THAT(reason(heady_task, "?from=executor"), HasSubstr("got one of heady"));
  EXPECT_EQ(error_field(call("POST", "/import?from=me", "[]")), "from");
  EXPECT_EQ(call("POST", "/import", "[]").status, 422);
  EXPECT_EQ(call("POST", "/import", "[{").status, 400);
}

TEST_F(ImportTest, TheOldestComeFirst) {
  auto task = [](const std::string& id, const std::string& time) {
    return R"({"id": ")" + id + R"(", "problem_id": "p", "status": "pending", "created_at": ")" + time + R"("})";
  };
  auto answer = import_of("[" + task("b", "2025-09-20T10:00:02Z") + "," + task("a", "2025-09-20T10:00:01Z") + "]");
  EXPECT_EQ(answer.at("tasks").at(0).at("id").as_string(), to_string(http::imported_id("b")));
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->imports.at(0).tasks.at(0).task.spec->id, http::imported_id("a"));
}

TEST_F(ImportTest, ParentsComeBeforeTheirChildren) {
  auto parent = executor_id;
  auto child = overwatch_id;
  auto grandchild = std::string{"0a7d9c1e-3a55-4b0b-8a44-0f4f6a1f2c34"};
  auto body =
    "[" + waiting_task(grandchild, child) + "," + waiting_task(child, parent) + "," + waiting_task(parent) + "]";
  EXPECT_EQ(import_of(body).at("accepted").as_int64(), 3);
  {
    std::lock_guard lock{node->mutex};
    ASSERT_EQ(node->imports.size(), 3U) << "partitions take a request side by side";
    EXPECT_EQ(to_string(node->imports[0].tasks.at(0).task.spec->id), parent);
    EXPECT_EQ(to_string(node->imports[1].tasks.at(0).task.spec->id), child);
    node->tasks.erase(*parse_task_id(parent));
  }
  EXPECT_EQ(import_of("[" + waiting_task(child, parent) + "]").at("existing").as_int64(), 1)
    << "it outlived its parent";
}

TEST_F(ImportTest, TaskWithoutItsParentIsRefusedUntilThatIsHere) {
  auto child = "[" + waiting_task(overwatch_id, executor_id) + "]";
  auto answer = import_of(child);
  EXPECT_EQ(answer.at("refused").as_int64(), 1);
  auto error = answer.at("tasks").at(0).at("error");
  EXPECT_EQ(error.at("errors").at(0).at("field").as_string(), "/depends_on/0");
  EXPECT_THAT(error.at("message").as_string().c_str(), HasSubstr("task " + executor_id + " does not exist"));
  import_of("[" + waiting_task(executor_id) + "]");
  EXPECT_EQ(import_of(child).at("accepted").as_int64(), 1);
}

TEST_F(ImportTest, LongTextsAreCutAndTheNewestLinesKept) {
  std::string lines;
  for (int i = 0; i < 130; ++i)
    lines += (i == 0 ? "" : ",") + (R"({"timestamp": )" + std::to_string(1'760'000'000'000 + i)) +
             R"(, "message": "m)" + std::to_string(i) + "\"}";
  std::string description;
  for (size_t i = 0; i < 3000; ++i)
    description += "\xC3\xA4";
  auto task = imported(R"({"id": "a", "task": {"type": "t", "description": ")" + description +
                       R"("}, "status": "failed", "logs": [)" + lines + "]}");
  EXPECT_EQ(task.task.spec->description.size(), task_limits::description_bytes);
  EXPECT_EQ(boost::json::parse(*task.task.payload).at("description").as_string(), description) << "nothing is lost";
  EXPECT_EQ(task.task.spec->name.size(), task_limits::name_bytes);
  ASSERT_EQ(task.log.size(), 100U);
  EXPECT_EQ(task.log.front().message, "m30");
  EXPECT_EQ(task.log.back().message, "m129");
}
