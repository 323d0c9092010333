#include "messages/compensation.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

/// Retries and compensating tasks through the whole stack of a node.
namespace overwatch::test {

class RetryAnswersTest : public control_node {
protected:
  using names = std::vector<std::string>;

  void SetUp() override {
    start();
    advance(1s);
  }

  static submission named(const std::string& name, const std::function<void(task_spec&)>& change = {}) {
    auto spec = std::make_shared<task_spec>();
    spec->name = name;
    spec->task_type = "noop";
    if (change)
      change(*spec);
    return {spec, std::make_shared<const std::string>("{}")};
  }

  static submission undone_by(const std::string& name, const submission& undo) {
    return named(name, [&](task_spec& x) { x.further.set(compensating_task, undo); });
  }

  /// reserve, note (with a snapshot), charge and ship, one after the other.
  static submit_workflow_request order() {
    return {{},
            "order",
            false,
            {{"reserve", undone_by("reserve", named("release")), {}},
             {"note", named("note", [](task_spec& x) { x.snapshot.keys = {"order/"}; }), {"reserve"}},
             {"charge", undone_by("charge", named("refund")), {"note"}},
             {"ship", undone_by("ship", named("recall")), {"charge"}}}};
  }

  /// Submits the order and completes all but its last task, which it returns.
  assignment begin_order(const pool_actor& pool) {
    order_id = ask<workflow_record>(gateway_handle, order()).id;
    for (int i = 0; i < 3; ++i) {
      finish(take_assigned(pool).at(0));
      advance(10ms);
    }
    return take_assigned(pool).at(0);
  }

  workflow_record workflow() { return ask<workflow_record>(gateway_handle, get_workflow_request{order_id}); }

  task_id order_id;
};

TEST_F(RetryAnswersTest, CompensatingTasksAndSnapshotsUndoInReverseOrderAcrossARestart) {
  auto pool = offer("noop", 4);
  finish(begin_order(pool), violation::exception, "no truck");
  auto assigned = take_assigned(pool);
  ASSERT_EQ(assigned.size(), 1U);
  EXPECT_EQ(assigned[0].task.spec->name, "refund");
  EXPECT_EQ(assigned[0].parents.at(0).name, "charge");
  EXPECT_EQ(workflow().tasks[1].rollback, rollback_status::none);
  EXPECT_EQ(workflow().tasks[2].rollback, rollback_status::running);
  crash(memory_store::survival::none);
  start();
  pool = offer("noop", 4);
  for (int i = 0; i < 20; ++i)
    advance(1s);
  EXPECT_EQ(run_all(pool), (names{"refund", "release"}));
  EXPECT_EQ(workflow().tasks[1].rollback, rollback_status::done);
  EXPECT_EQ(workflow().compensation, compensation_status::done);
  ask<workflow_record>(gateway_handle, retry_workflow_request{order_id});
  EXPECT_EQ(run_all(pool), (names{"reserve", "note", "charge", "ship"}));
  EXPECT_EQ(workflow().status, workflow_status::completed);
}

TEST_F(RetryAnswersTest, ACancelCompensatesAndAFailedCompensationDoesNotStopTheOthers) {
  auto pool = offer("noop", 4);
  auto ship = begin_order(pool);
  ask<workflow_record>(gateway_handle, cancel_workflow_request{order_id, "returned"});
  finish(ship, violation::exception, "stopped");
  finish(take_assigned(pool).at(0), violation::exception, "bank is down");
  EXPECT_EQ(run_all(pool), names{"release"});
  EXPECT_EQ(workflow().status, workflow_status::cancelled);
  EXPECT_EQ(workflow().compensation, compensation_status::failed);
  EXPECT_THAT(get(workflow().tasks[2].id).state.rollback_message, testing::HasSubstr("bank is down"));
}

TEST_F(RetryAnswersTest, AnInvalidCompensatingTaskIsNamed) {
  auto refused = [&](const submission& undo) {
    failure fault;
    ask<workflow_record>(gateway_handle, submit_workflow_request{{}, "w", true, {{"a", undone_by("a", undo), {}}}},
                         &fault);
    return fault.field;
  };
  auto with_payload = [](size_t bytes) {
    return submission{named("u").spec, std::make_shared<const std::string>("{}" + std::string(bytes - 2, ' '))};
  };
  EXPECT_EQ(refused(named("u", [](task_spec& x) { x.task_type = "unknown"; })), "/tasks/0/compensation/task_type");
  EXPECT_EQ(refused(named("u", [](task_spec& x) { x.unique_key = "k"; })), "/tasks/0/compensation/unique_key");
  EXPECT_EQ(refused(with_payload(max_compensation_bytes)), "/tasks/0/compensation/payload");
  EXPECT_EQ(refused(with_payload(max_compensation_bytes - 200)), "");
}

TEST_F(RetryAnswersTest, AClientCannotSubmitLinks) {
  auto id = submit("copy", [](task_spec& x) { x.further.set(retry_of, {{1, 1}, true}); }).id;
  EXPECT_TRUE(get(id).spec.further.empty());
}

} // namespace overwatch::test
