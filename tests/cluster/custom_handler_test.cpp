// The example in examples/custom_handler does what its README says.

#include "tests/cluster/node_fixture.hpp"
#include "tests/support/process/eventually.hpp"

namespace overwatch {

namespace {

namespace json = boost::json;

class CustomHandlerTest : public node_fixture {
protected:
  void SetUp() override {
    options_.binary = CUSTOM_HANDLER_BINARY;
    start();
  }

  void kill_when_suspended(const std::string& id) {
    ASSERT_TRUE(support::eventually([&] { return text_at(client_->task(id), "waits_for") == "signal:shipped"; }));
    node_->kill();
    start();
  }

  json::object count(const json::object& payload) {
    auto task = typed_task("word_count");
    task["payload"] = payload;
    return client_->ended(client_->submit(task));
  }
};

TEST_F(CustomHandlerTest, CountsWords) {
  auto ended = count({{"text", "to be or not to be"}});
  EXPECT_EQ(text_at(ended, "status"), "completed");
  EXPECT_EQ(ended.at("result").at("words").to_number<int>(), 6);
  EXPECT_EQ(text_at(ended, "result", "longest"), "not");
  EXPECT_EQ(client_->log_of(text_at(ended, "id")), "6 words\n");
}

TEST_F(CustomHandlerTest, RefusesWhatIsNoText) {
  auto ended = count({{"text", 7}});
  EXPECT_EQ(text_at(ended, "status"), "failed");
  EXPECT_NE(text_at(ended, "error", "message").find("payload.text"), std::string::npos);
  expect_working();
}

TEST_F(CustomHandlerTest, AnOrderIsChargedOnceAndEndsWithItsSignal) {
  const auto id = client_->submit(typed_task("order"));
  ASSERT_TRUE(support::eventually([&] { return text_at(client_->task(id), "waits_for") == "signal:shipped"; }));
  EXPECT_EQ(client_->post("/tasks/" + id + "/signals/shipped", R"({"tracking":"X1"})").status, 200);
  EXPECT_EQ(text_at(client_->ended(id), "result", "tracking"), "X1");
  EXPECT_EQ(client_->log_of(id), "charged with key " + id + ":charge\n");
}

TEST_F(CustomHandlerTest, ARollbackTaskExplainsThatItsStepsWereDeleted) {
  const auto id = client_->submit(typed_task("order"));
  ASSERT_TRUE(support::eventually([&] { return text_at(client_->task(id), "waits_for") == "signal:shipped"; }));
  EXPECT_EQ(client_->post("/tasks/" + id + "/cancel", "{}").status, 200);
  ASSERT_TRUE(support::eventually([&] { return text_at(client_->task(id), "rollback") == "done"; }));
  const auto steps = client_->object("/tasks/" + id + "/steps");
  const auto path = "/tasks/" + text_at(steps, "rollback_task") + "/steps";
  EXPECT_EQ(client_->object(path).at("steps").as_array().size(), steps.at("steps").as_array().size());
  support::http_client http{node_->http_port()};
  ASSERT_LT(http.send(support::http_request_text("DELETE", "/api/overwatch/tasks/" + id)).status, 300);
  const auto refusal = client_->get(path);
  EXPECT_EQ(refusal.status, 422);
  EXPECT_NE(refusal.body.find("the task that this one rolls back was deleted"), std::string::npos) << refusal.body;
}

TEST_F(CustomHandlerTest, ACancelledOrderIsRefundedAfterAKillAndItsRetryChargesAnew) {
  const auto id = client_->submit(typed_task("order"));
  kill_when_suspended(id);
  EXPECT_EQ(client_->post("/tasks/" + id + "/cancel", "{}").status, 200);
  ASSERT_TRUE(support::eventually([&] { return text_at(client_->task(id), "rollback") == "done"; }));
  EXPECT_EQ(client_->log_of(text_at(client_->object("/tasks/" + id + "/steps"), "rollback_task")),
            "refunded {\"receipt\":17}\nstep \"charge\" is undone\n");
  ASSERT_TRUE(client_->post("/tasks/" + id + "/retry", "{}").status < 300);
  const auto retry = text_at(client_->task(id), "retried_by", "id");
  kill_when_suspended(retry);
  EXPECT_EQ(client_->post("/tasks/" + retry + "/signals/shipped", "{}").status, 200);
  EXPECT_EQ(text_at(client_->ended(retry), "status"), "completed");
  for (const auto& task : {id, retry})
    EXPECT_EQ(client_->log_of(task), "charged with key " + task + ":charge\n");
}

} // namespace

} // namespace overwatch
