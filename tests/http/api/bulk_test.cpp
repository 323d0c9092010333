#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class BulkTest : public server_fixture {
protected:
  void SetUp() override { start(); }

  boost::json::value change(const std::string& body) {
    auto reply = call("POST", "/tasks/bulk", body);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return json_of(reply);
  }

  static int64_t count(const boost::json::value& reply, const char* what) { return reply.at(what).as_int64(); }

  /// The fake gateway looks at types only, so the status is what the last list asked for.
  std::vector<task_status> asked_statuses() {
    std::lock_guard lock{node->mutex};
    return node->lists.back().filter.statuses;
  }
};

const std::string nobody = "01935000-0000-7000-8000-00000000002a";

} // namespace

TEST_F(BulkTest, AllThatMatchAreCancelledPageByPage) {
  for (int i = 0; i < 1'200; ++i) {
    std::lock_guard lock{node->mutex};
    task_record task;
    task.spec.id = node->ids.next(now(), 0);
    task.spec.task_type = i % 2 == 0 ? "mail" : "other";
    node->tasks[task.spec.id] = task;
  }
  auto reply = change(R"({"action":"cancel","filter":{"task_type":["mail"]},"reason":"too late"})");
  EXPECT_EQ(count(reply, "matched"), 600);
  EXPECT_EQ(count(reply, "done"), 600);
  EXPECT_TRUE(reply.at("next").is_null());
  EXPECT_THAT(asked_statuses(), testing::Not(testing::Contains(task_status::completed)));
  reply = change(R"({"action":"priority","priority":"low","filter":{"task_type":"other","q":"x"}})");
  EXPECT_EQ(count(reply, "done"), 600);
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->cancels.size(), 600u);
  EXPECT_EQ(node->cancels.back().reason, "too late");
  EXPECT_EQ(node->patches.back().importance, priority::low);
  EXPECT_TRUE(std::ranges::is_sorted(node->patches, std::less{}, &patch_request::id)) << "the oldest go first";
}

TEST_F(BulkTest, TheCursorOfARetryIsAUuid) {
  task_id newest;
  for (int i = 0; i < 10'003; ++i) {
    std::lock_guard lock{node->mutex};
    task_record task;
    task.spec.id = newest = node->ids.next(now(), 0);
    task.state.status = task_status::failed;
    node->tasks[task.spec.id] = task;
  }
  auto reply = change(R"({"action":"retry","all":true,"filter":{}})");
  EXPECT_EQ(count(reply, "matched"), 10'000);
  const std::string cursor{reply.at("next").as_string()};
  EXPECT_TRUE(parse_task_id(cursor)) << cursor;
  {
    std::lock_guard lock{node->mutex}; // the fake gateway would list the retries, whatever their status
    node->tasks.erase(node->tasks.upper_bound(newest), node->tasks.end());
  }
  reply = change(R"({"action":"retry","all":true,"filter":{},"cursor":")" + cursor + "\"}");
  EXPECT_EQ(count(reply, "matched"), 3);
  EXPECT_TRUE(reply.at("next").is_null());
}

TEST_F(BulkTest, ADryRunOnlyCounts) {
  create();
  create();
  auto reply = change(R"({"action":"cancel","filter":{"q":"n"},"dry_run":true})");
  EXPECT_EQ(count(reply, "matched"), 2);
  EXPECT_EQ(count(reply, "done"), 0);
  reply = change(R"({"action":"cancel","filter":{"priority":"high"},"dry_run":true})");
  EXPECT_EQ(count(reply, "matched"), 2) << "from the counters";
  reply = change(R"({"action":"delete","filter":{"status":"running"},"dry_run":true})");
  EXPECT_EQ(count(reply, "matched"), 0) << "what runs is not deleted";
  std::lock_guard lock{node->mutex};
  EXPECT_TRUE(node->cancels.empty());
}

TEST_F(BulkTest, NamedTasksFailOneByOne) {
  auto id = create();
  auto reply = change(R"({"action":"cancel","ids":[")" + id + R"(",")" + nobody + "\"]}");
  EXPECT_EQ(count(reply, "done"), 1);
  EXPECT_EQ(count(reply, "failed"), 1);
  EXPECT_EQ(reply.at("failures").at(0).at("id").as_string(), nobody);
  EXPECT_EQ(reply.at("failures").at(0).at("error").at("code").as_string(), "not_found");
  reply = change(R"({"action":"cancel","ids":[")" + id + "\"]}");
  EXPECT_EQ(reply.at("failures").at(0).at("error").at("code").as_string(), "conflict") << "it has ended";
  EXPECT_EQ(count(change(R"({"action":"retry","ids":[")" + id + "\"]}"), "done"), 1);
  EXPECT_EQ(count(change(R"({"action":"delete","ids":[")" + id + "\"]}"), "done"), 1);
  EXPECT_EQ(call("GET", "/tasks/" + id).status, 404);
}

TEST_F(BulkTest, WhatCouldMeanTooManyIsRefused) {
  const std::vector<std::array<const char*, 2>> wrong{
    {R"({"filter":{}})", "/action"},
    {R"({"action":"delete"})", "/filter"},
    {R"({"action":"delete","filter":{},"ids":["01935000-0000-7000-8000-00000000002a"]})", "/filter"},
    {R"({"action":"delete","filter":{"status":""}})", "/filter/status"},
    {R"({"action":"delete","filter":{"status":[]}})", "/filter/status"},
    {R"({"action":"delete","filter":{"tags":["a",""]}})", "/filter/tags/1"},
    {R"({"action":"delete","filter":{"tags":","}})", "/filter/tags"},
    {R"({"action":"delete","filter":{"status":"gone"}})", "/filter/status"},
    {R"({"action":"delete","filter":{"limit":"5"}})", "/filter/limit"},
    {R"({"action":"delete","filter":null})", "/filter"},
    {R"({"action":"delete","ids":[]})", "/ids"},
    {R"({"action":"delete","ids":["x"]})", "/ids/0"},
    {R"({"action":"priority","all":true,"filter":{}})", "/priority"},
  };
  for (const auto& [body, field] : wrong) {
    auto reply = call("POST", "/tasks/bulk", body);
    EXPECT_EQ(reply.status, 422) << body << reply.body;
    EXPECT_EQ(error_field(reply), field) << body;
  }
}

TEST_F(BulkTest, OnlyAQueryAndAStringAreSplitAtCommas) {
  const auto asked_tags = [this] {
    const std::scoped_lock lock{node->mutex};
    return node->lists.back().filter.tags;
  };
  change(R"({"action":"cancel","filter":{"tags":["Berlin,Mitte",",","a\\,b"]}})");
  EXPECT_THAT(asked_tags(), testing::ElementsAre("Berlin,Mitte", ",", R"(a\,b)"));
  change(R"({"action":"cancel","filter":{"tags":"a,b\\,c"}})");
  EXPECT_THAT(asked_tags(), testing::ElementsAre("a", "b,c"));
  EXPECT_EQ(call("GET", "/tasks?tags=a%2Cb%5C%2Cc,d%5C&tags=e").status, 200);
  EXPECT_THAT(asked_tags(), testing::ElementsAre("a", "b,c", R"(d\)", "e"));
  call("POST", "/mcp",
       R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"list_tasks","arguments":{"tags":["x,y"]}}})");
  EXPECT_THAT(asked_tags(), testing::ElementsAre("x,y"));
}
