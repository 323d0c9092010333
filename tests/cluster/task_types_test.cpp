// Task types on a real node: declaring, pausing, the running limit of attached workers, and trace context.

#include "tests/cluster/node_fixture.hpp"
#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

namespace overwatch {

namespace {

using testing::HasSubstr;

constexpr std::string_view sample_traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

class TaskTypesTest : public node_fixture {
protected:
  support::http_answer send(std::string_view method, const std::string& path, std::string_view body = {},
                            const std::string& headers = {}) {
    auto text = support::http_request_text(method, "/api/overwatch" + path, "application/json", body);
    text.insert(text.find("\r\n") + 2, headers);
    return support::http_client{node_->http_port()}.send(text);
  }

  std::string why(const std::string& id) { return client_->get("/tasks/" + id + "/why").body; }

  /// Registers a worker with `slots` and submits as many tasks for it. Returns its path.
  std::string attach_with_work(size_t slots) {
    const auto worker = client_->post("/workers", R"({"name":"w","types":{"fetch":)" + std::to_string(slots) + "}}");
    for (size_t i = 0; i < slots; ++i)
      last_task_ = client_->submit(typed_task("fetch"));
    return "/workers/" + std::string{text_at(boost::json::parse(worker.body).as_object(), "id")};
  }

  /// Claims until the worker holds `wanted` attempts; false if it never does.
  bool claims(const std::string& worker, size_t wanted) {
    return support::eventually([&] {
      const auto reply = client_->post(worker + "/claim", R"({"limit":100,"wait":1})");
      claimed_ += boost::json::parse(reply.body).at("attempts").as_array().size();
      return claimed_ == wanted;
    });
  }

  /// The context of a task that was submitted with these headers.
  boost::json::value context_after(const std::string& headers, const std::string& context = "{}") {
    const auto task = send("POST", "/tasks", R"({"name":"t","task_type":"noop","context":)" + context + "}", headers);
    return boost::json::parse(task.body).at("context");
  }

  static std::string traced(std::string_view value = sample_traceparent) {
    return "traceparent: " + std::string{value} + "\r\n";
  }

  size_t claimed_ = 0;
  std::string last_task_;
};

class WorkerSlotsTest : public TaskTypesTest, public testing::WithParamInterface<int> {
protected:
  WorkerSlotsTest() {
    options_.more_config = "workers { lease = 10min }\ncluster { partitions = " + std::to_string(GetParam()) + " }\n";
  }
};

} // namespace

TEST_F(TaskTypesTest, DeclaredTypeIsAcceptedWithoutAWorker) {
  start();
  EXPECT_EQ(client_->post("/tasks", R"({"name":"t","task_type":"resize"})").status, 422);
  EXPECT_EQ(send("PUT", "/task-types/resize").status, 200);
  node_->stop();
  start();
  EXPECT_EQ(client_->post("/task-types/resize/pause").status, 200);
  EXPECT_THAT(client_->get("/task-types").body,
              HasSubstr(R"({"task_type":"resize","paused":true,"slots":0,"busy":0,"declared":true})"));
  EXPECT_EQ(client_->post("/task-types/resize/resume").status, 200);
  EXPECT_THAT(why(client_->submit(typed_task("resize"))), HasSubstr("No live worker"));
}

TEST_F(TaskTypesTest, PausedTypeWaitsOverARestartWhileOthersRun) {
  options_.commands["true"] = {"/bin/true"};
  start();
  ASSERT_EQ(client_->post("/task-types/noop/pause").status, 200);
  const auto id = client_->submit(typed_task("noop"));
  node_->kill();
  start();
  EXPECT_EQ(text_at(client_->ended(client_->submit(command_task("true"))), "status"), "completed");
  EXPECT_THAT(why(id), HasSubstr("overwatch resume --type noop"));
  ASSERT_EQ(client_->post("/task-types/noop/resume").status, 200);
  EXPECT_EQ(text_at(client_->ended(id), "status"), "completed");
  EXPECT_EQ(client_->post("/task-types/nop/pause").status, 404);
}

TEST_P(WorkerSlotsTest, DefaultLimitLeavesWorkersTheirSlotsAndTheNodeItsOwn) {
  options_.max_concurrent_tasks = 0;
  start();
  EXPECT_TRUE(claims(attach_with_work(40), 40)) << claimed_;
  EXPECT_EQ(text_at(client_->ended(client_->submit(typed_task("noop"))), "status"), "completed");
  EXPECT_THAT(client_->get("/resources").body, testing::Not(HasSubstr("default-limit")));
}

TEST_P(WorkerSlotsTest, ExplicitLimitCountsWorkersEvenAtTheDefaultValue) {
  options_.max_concurrent_tasks = 10;
  start();
  const auto worker = attach_with_work(40);
  EXPECT_TRUE(claims(worker, 10)) << claimed_;
  EXPECT_TRUE(claims(worker, 10)) << claimed_;
  ASSERT_EQ(send("PUT", "/config", R"({"max_concurrent_tasks":12})").status, 200);
  EXPECT_TRUE(claims(worker, 12)) << claimed_;
}

INSTANTIATE_TEST_SUITE_P(Partitions, WorkerSlotsTest, testing::Values(1, 4));

TEST_F(TaskTypesTest, TraceContextReachesACommand) {
  options_.commands["trace"] = {"/bin/sh", "-c", "echo $TRACEPARENT $TRACESTATE >&2"};
  start();
  const auto batch = send("POST", "/tasks/batch", "[" + boost::json::serialize(command_task("trace")) + "]",
                          traced() + "Tracestate: a=1\r\n");
  const std::string id{boost::json::parse(batch.body).at("tasks").at(0).at("id").as_string().c_str()};
  client_->ended(id);
  EXPECT_THAT(client_->log_of(id), HasSubstr(std::string{sample_traceparent} + " a=1"));
}

TEST_F(TaskTypesTest, TraceHeadersFollowTheStandard) {
  start();
  using boost::json::object;
  EXPECT_EQ(context_after(traced()), (object{{"traceparent", sample_traceparent}}));
  EXPECT_EQ(context_after(traced(), R"({"traceparent":"own"})"), (object{{"traceparent", "own"}}));
  EXPECT_EQ(context_after(traced() + "tracestate: a=1,b=" + std::string(300, 'x') + "\r\n").at("tracestate"), "a=1");
  for (const auto* invalid : {"00-00000000000000000000000000000000-b7ad6b7169203331-01",
                              "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
                              "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more",
                              "ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "00-1"})
    EXPECT_EQ(context_after(traced(invalid) + "tracestate: a=1\r\n"), object{}) << invalid;
}

} // namespace overwatch
