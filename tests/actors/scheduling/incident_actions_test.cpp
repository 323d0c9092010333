// Running delayed tasks now, pausing a tenant, and what an operator sees of the queues.

#include "tests/actors/scheduling/control_node.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class IncidentActionsTest : public control_node {
protected:
  void SetUp() override {
    replication.standalone = true;
    start();
  }

  void pause(const std::string& key, bool paused = true) {
    ask<paused_tenants_reply>(gateway_handle, pause_tenant_request{key, paused});
  }

  template <class Reply, class Request>
  ec refusal(const Request& x) {
    failure fault;
    ask<Reply>(gateway_handle, x, &fault);
    return fault.code;
  }

  task_state state_of(const task_id& id) { return ask<task_record>(gateway_handle, get_request{id}).state; }

  std::vector<task_id> submit_for(const std::string& tenant, size_t count, const std::string& exclusive = {}) {
    return submit_many(count, [&](task_spec& x, size_t) {
      x.name = std::to_string(submitted_++);
      x.fairness_key = tenant;
      if (!exclusive.empty())
        x.resources.exclusive = {exclusive};
    });
  }

  void restart_node() {
    crash(memory_store::survival::all);
    start();
  }

private:
  size_t submitted_ = 0;
};

} // namespace

TEST_F(IncidentActionsTest, RunNowEndsADelayAndABackoffButNothingElse) {
  set_gate("deploy", true);
  const auto pool = offer("noop", 1);
  const auto ids = submit_many(2, [&](task_spec& x, size_t n) {
    x.scheduled_at = time() + 1h;
    x.retry = {2, backoff_kind::fixed, 10min};
    x.on_closed_gate = gate_policy::wait;
    if (n == 1)
      x.required_gates = {"deploy"};
  });
  set_gate("deploy", false);
  for (const auto& id : ids)
    EXPECT_LE(ask<task_record>(gateway_handle, run_now_request{id}).spec.scheduled_at, time());
  EXPECT_EQ(state_of(ids[1]).waits_for, "gate:deploy");
  for (const auto& id : ids)
    EXPECT_EQ(refusal<task_record>(run_now_request{id}), ec::conflict);
  report(pool, outcome_of(take_assigned(pool).at(0), violation::exception));
  ASSERT_EQ(why(ids[0]), wait_kind::backoff);
  ask<task_record>(gateway_handle, run_now_request{ids[0]});
  EXPECT_THAT(run_all(pool), testing::ElementsAre("task 0"));
  EXPECT_EQ(state_of(ids[0]).failures, 1U);
}

TEST_F(IncidentActionsTest, TaskThatIsRunNowStillWaitsForItsParent) {
  const auto parent = submit_for("", 1).at(0);
  const auto child = submit_many(1, [&](task_spec& x, size_t) {
                       x.scheduled_at = time() + 1h;
                       x.depends_on = {parent};
                     }).at(0);
  EXPECT_EQ(ask<task_record>(gateway_handle, run_now_request{child}).state.waits_for, "parents");
  restart_node();
  EXPECT_THAT(run_all(offer("noop", 1)), testing::ElementsAre("0", "task 0"));
}

TEST_F(IncidentActionsTest, PauseParksABacklogWithoutAWorkerAndSurvivesARestart) {
  scheduling.waiting.ready.window = 8;
  restart_node();
  const auto backlog = submit_for("acme", 40);
  pause("acme");
  const auto since = time();
  EXPECT_EQ(state_of(backlog.back()).waits_for, "tenant:acme");
  advance(1s);
  restart_node();
  pause("acme");
  const auto later = submit_for("acme", 1).at(0);
  submit_for("other", 1);
  const auto pool = offer("noop", 2);
  EXPECT_THAT(run_all(pool), testing::ElementsAre("41"));
  EXPECT_EQ(ask<why_reply>(gateway_handle, why_request{later}).data["fairness_key"], "acme");
  EXPECT_EQ(ask<paused_tenants_reply>(gateway_handle, paused_tenants_request{}).tenants.at(0).since, since);
  EXPECT_THAT(ask<paused_tenants_reply>(gateway_handle, paused_tenants_request{"b"}).tenants, testing::IsEmpty());
  pause("acme", false);
  EXPECT_EQ(run_all(pool).size(), 41U);
}

TEST_F(IncidentActionsTest, PausedTenantFreesASharedNameAndKeepsItsOrderThere) {
  constexpr size_t backlog = 1'100; // more than one log entry parks or resumes
  submit_for("acme", backlog, "account");
  submit_for("other", 1, "account");
  pause("acme");
  const auto pool = offer("noop", 2);
  EXPECT_THAT(run_all(pool), testing::ElementsAre(std::to_string(backlog)));

  auto newest = std::make_shared<task_spec>();
  newest->id = first_task_id_at(time() + 1s);
  newest->task_type = "noop";
  newest->name = newest->fairness_key = "acme";
  newest->resources.exclusive = {"account"};
  propose_request together;
  together.commands = {setting_command{"paused_tenants.acme", ""},
                       submit_command{{newest, std::make_shared<const std::string>("{}")}}};
  ask<propose_reply>(links.scheduler, together);
  for (const auto* name : {"0", "1", "2"}) {
    const auto started = take_assigned(pool);
    ASSERT_EQ(started.size(), 1U);
    EXPECT_EQ(started[0].task.spec->name, name);
    finish(started[0]);
  }
  EXPECT_EQ(state_of(newest->id).waits_for, "exclusive:account");
}

TEST_F(IncidentActionsTest, PausedTenantsAreBounded) {
  EXPECT_EQ(refusal<paused_tenants_reply>(pause_tenant_request{}), ec::invalid);
  propose_request many;
  for (size_t i = 0; i < max_paused_tenants; ++i)
    many.commands.emplace_back(setting_command{"paused_tenants." + std::to_string(i), "1"});
  ask<propose_reply>(links.scheduler, many);
  EXPECT_EQ(refusal<paused_tenants_reply>(pause_tenant_request{"another"}), ec::too_large);
  pause("7");
  EXPECT_EQ(ask<settings_reply>(gateway_handle, settings_request{}).values.count("paused_tenants.7"), 0U);
}

TEST_F(IncidentActionsTest, LimitListsEachNumberThatItsTasksState) {
  offer("noop", 1);
  submit_many(5, [](task_spec& x, size_t n) { x.concurrency = {"plan", n < 2 ? 5U : 2U}; });
  const auto limit = ask<limit_page>(gateway_handle, limits_request{}).limits.at(0);
  EXPECT_EQ(limit.limit, 5U);
  std::vector<std::array<uint64_t, 3>> found;
  for (const auto& x : limit.stated)
    found.push_back({x.limit, x.waiting, x.running});
  EXPECT_EQ(found, (std::vector<std::array<uint64_t, 3>>{{2, 3, 0}, {5, 1, 1}}));
}

} // namespace overwatch::test
