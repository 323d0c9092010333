#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/state/played_partition.hpp"

using namespace std::chrono_literals;

/// Tasks of another system come through the gateway.
namespace overwatch::test {

class TaskImportTest : public control_node {
protected:
  void SetUp() override {
    retaining.keep = 1h;
    start();
    advance(1s); // the log learns what this needs
  }

  static imported_task old_task(uint64_t n, task_status status, const std::string& type = "code_generation") {
    imported_task x;
    x.task = task(n, [&](task_spec& y) { y.task_type = type; });
    x.state.status = status;
    return x;
  }

  import_reply import(std::vector<imported_task> tasks) {
    return ask<import_reply>(gateway_handle, import_request{std::move(tasks)});
  }
};

TEST_F(TaskImportTest, KeepsIdsStatesResultsAndLogs) {
  auto old = old_task(1, task_status::completed);
  old.state.started_at = time() - 49h;
  old.state.finished_at = time() - 48h;
  old.state.worker = "worker-001-kind";
  old.result = "{\"success\":true}";
  old.log = {{time() - 49h, log_level::info, 0, 0, "began", {}}, {time() - 48h, log_level::info, 0, 0, "done", {}}};
  auto receipt = import({old}).receipts.at(0);
  EXPECT_FALSE(receipt.error) << receipt.error.message;
  EXPECT_FALSE(receipt.known);
  auto found = get(id_of(1));
  EXPECT_EQ(found.state.status, task_status::completed);
  EXPECT_EQ(found.state.finished_at, old.state.finished_at);
  EXPECT_EQ(found.state.worker, "worker-001-kind");
  EXPECT_EQ(found.result, old.result);
  ask<uint64_t>(links.replica, flush_request{});
  auto lines = ask<output_page>(gateway_handle, output_request{id_of(1)}).entries;
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_EQ(lines[0].message, "began");
  EXPECT_LT(lines[0].sequence, lines[1].sequence);
  EXPECT_TRUE(import({old}).receipts.at(0).known);
  for (int i = 0; i < 59; ++i)
    advance(1min);
  EXPECT_EQ(status_of(id_of(1)), task_status::completed) << "it is old, and has just come";
  for (int i = 0; i < 5; ++i)
    advance(1min);
  failure fault;
  ask<task_record>(gateway_handle, get_request{id_of(1)}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
}

TEST_F(TaskImportTest, OneThatEndsLaterThanNowIsKeptNoLonger) {
  auto ahead = old_task(1, task_status::completed);
  ahead.state.finished_at = time() + 14h; // another time zone
  EXPECT_FALSE(import({ahead}).receipts.at(0).error);
  EXPECT_EQ(get(id_of(1)).state.finished_at, time());
  for (int i = 0; i < 65; ++i)
    advance(1min);
  failure fault;
  ask<task_record>(gateway_handle, get_request{id_of(1)}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
}

TEST_F(TaskImportTest, WhatHadNotEndedNeedsAKnownType) {
  auto reply = import({old_task(1, task_status::running), old_task(2, task_status::queued, "noop")});
  EXPECT_EQ(reply.receipts.at(0).error.code, ec::unknown_type);
  EXPECT_FALSE(reply.receipts.at(1).error);
  EXPECT_EQ(status_of(id_of(2)), task_status::queued);
  settings_request declared;
  declared.set["task_types.code_generation"] = "1";
  ask<settings_reply>(gateway_handle, declared);
  EXPECT_FALSE(import({old_task(1, task_status::running)}).receipts.at(0).error);
  EXPECT_EQ(status_of(id_of(1)), task_status::queued);
}

TEST_F(TaskImportTest, EachIsRefusedByItself) {
  auto without_id = old_task(1, task_status::completed);
  without_id.task = task(1, [](task_spec& x) { x.id = {}; });
  auto long_error = old_task(2, task_status::failed);
  long_error.state.error.message.resize(5'000);
  auto reply = import({without_id, long_error, old_task(3, task_status::cancelled),
                       old_task(4, task_status::failed, "A b"), imported_task{}});
  ASSERT_EQ(reply.receipts.size(), 5u);
  EXPECT_EQ(reply.receipts[0].error.field, "/id");
  EXPECT_EQ(reply.receipts[1].error.field, "/error");
  EXPECT_FALSE(reply.receipts[2].error);
  EXPECT_EQ(reply.receipts[3].error.field, "/task_type");
  EXPECT_TRUE(reply.receipts[4].error);
  EXPECT_EQ(status_of(id_of(3)), task_status::cancelled);
  failure fault;
  ask<import_reply>(gateway_handle, import_request{}, &fault);
  EXPECT_EQ(fault.code, ec::invalid);
}

} // namespace overwatch::test
