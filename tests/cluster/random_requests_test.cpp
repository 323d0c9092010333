// Random values of every request of the gateway must leave a node that restarts, and whose data REST can return.

#include "tests/cluster/node_fixture.hpp"

#include "messages/client/client.hpp"
#include "tests/cluster/random_values.hpp"
#include "tests/support/exhaustive.hpp"

#include <caf/detail/pretty_type_name.hpp>

#include <algorithm>

namespace overwatch {

namespace {

template <size_t N>
bool is_named(const std::array<std::string_view, N>& names, const boost::json::value& x) {
  return std::find(names.begin(), names.end(), x.as_string().c_str()) != names.end();
}

class RandomRequestsTest : public node_fixture {
protected:
  static uint64_t seed() { return static_cast<uint64_t>(::testing::GTEST_FLAG(random_seed)); }

  void SetUp() override {
    options_.caf = true;
    start();
    client_options options;
    options.addresses = {"127.0.0.1:" + std::to_string(node_->caf_port())};
    program_ = std::make_unique<client>(options);
    options.timeout = std::chrono::seconds{1}; // what a node cannot do at present is repeated for this long
    sender_ = std::make_unique<client>(options);
  }

  // Earlier requests may have ended the tasks, or stopped the worker or the dispatch.
  void renew_targets() {
    const std::string type = random_values::plausible_text;
    program_->request(dispatch_request{});
    worker_ = program_->request(register_worker_request{"w", {{"running", 1}, {type, 1}}, {}, nullptr}).worker;
    task_spec spec;
    spec.name = spec.task_type = "running";
    program_->submit(spec);
    const auto attempt =
      program_->request(claim_request{worker_, spec.task_type, 1, std::chrono::seconds{60}}).attempts.at(0);
    spec.task_type = type;
    values_.fence = attempt.fence;
    values_.ids = {attempt.task.spec->id, program_->submit(spec).id, program_->submit(spec).id,
                   program_->cancel(program_->submit(spec).id, {}).spec.id};
  }

  // Replaces some values that a random choice hardly ever gets right.
  template <class Request>
  void make_plausible(Request& x) {
    if constexpr (is_any_of<Request, claim_request, heartbeat_request, finish_request, sync_request, leave_request>) {
      x.worker = worker_;
    } else if constexpr (std::is_same_v<Request, put_schedule_request>) {
      x.name += std::to_string(++serial_);
      x.definition.cron = "0 3 * * *";
      x.definition.task_json.clear();
    } else if constexpr (std::is_same_v<Request, put_rule_request>) {
      x.definition.condition = "false";
      x.definition.make.clear();
      x.definition.task_json = R"({"name": "1", "task_type": "1"})";
    } else if constexpr (is_any_of<Request, put_monitor_request, try_monitor_request>) {
      if (static_cast<size_t>(x.definition.kind) < monitor_kind_names.size()) // these two probe nothing
        x.definition.kind = values_.chance(50) ? monitor_kind::custom : monitor_kind::heartbeat;
      x.definition.depends_on.clear();
      x.definition.repair.task_json.clear();
    } else if constexpr (std::is_same_v<Request, set_gate_request>) {
      x.name += std::to_string(++serial_);
      if (x.definition && x.definition->kind != gate_kind::health)
        x.definition->closes_while.metric.clear();
      if (x.definition && x.definition->kind != gate_kind::window)
        x.definition->windows.clear();
    } else if constexpr (std::is_same_v<Request, put_receiver_request>) {
      x.name += std::to_string(++serial_);
      x.kind = "syslog";
      x.paused = true;
    } else if constexpr (std::is_same_v<Request, test_receiver_request>) {
      x.revision = {};
    } else if constexpr (std::is_same_v<Request, import_request>) {
      for (auto& one : x.tasks)
        if (auto spec = one.task.spec ? std::make_shared<task_spec>(*one.task.spec) : nullptr) {
          spec->id = {++serial_, 1};
          one.task.spec = std::move(spec);
        }
    } else if constexpr (std::is_same_v<Request, write_steps_request>) {
      x.id = values_.ids.front();
      x.limits = {};
      for (auto& step : x.steps) {
        step.name += std::to_string(++serial_);
        if (step.kind != step_kind::child)
          step.task = {};
      }
    } else if constexpr (std::is_same_v<Request, values_request>) {
      x.wait = std::min(x.wait, milliseconds{1});
    } else if constexpr (is_any_of<Request, signal_request, steps_request>) {
      x.limits = {};
    }
  }

  template <class Request, class Output>
  void send_many(caf::typed_mpi<caf::detail::type_list<Request>, Output>) {
    const auto name = caf::detail::pretty_type_name(typeid(Request));
    if (HasFatalFailure())
      return;
    if constexpr (is_any_of<Request, wait_request, patch_request, drive_request, write_steps_request, claim_request,
                            finish_request, sync_request>)
      renew_targets();
    const auto changes_tasks =
      is_any_of<Request, submit_request, import_request, submit_workflow_request, put_schedule_request, patch_request>;
    const auto rounds = std::is_empty_v<Request> ? 1 : test::usual_or_exhaustive(20, 150) * (changes_tasks ? 5 : 1);
    for (int round = 0; round < rounds; ++round) {
      Request x;
      values_.fill(x);
      make_plausible(x);
      try {
        sender_->request(std::move(x));
        accepted_.insert(name);
      } catch (const client_error& error) {
        ASSERT_NE(error.reason().code, ec::internal) << name << ": " << error.what();
        if (error.reason().code == ec::timed_out) {
          ASSERT_NO_THROW(program_->request(status_request{})) << "the node is gone after a " << name;
        }
      }
    }
  }

  template <class... Signatures>
  void send_all(caf::detail::type_list<Signatures...>) {
    (send_many(Signatures{}), ...);
  }

  void expect_readable_task(const std::string& id) {
    const auto task = client_->task(id);
    SCOPED_TRACE(boost::json::serialize(task).substr(0, 3'000));
    EXPECT_TRUE(is_named(priority_names, task.at("priority")) && is_named(task_status_names, task.at("status")));
    EXPECT_TRUE(task.at("payload").is_object());
    for (const auto* part : {"/logs", "/why"})
      client_->object("/tasks/" + id + part);
    // A rollback task shows the steps of the task that it rolls back, and a random request may have deleted that one.
    const auto& undone = task.at("rollback_of");
    const auto has_steps = undone.is_null() || client_->get("/tasks/" + text_at(task, "rollback_of")).status != 404;
    const auto steps = client_->get("/tasks/" + id + "/steps");
    EXPECT_EQ(steps.status, has_steps ? 200 : 422) << steps.body;
    EXPECT_TRUE(boost::json::parse(steps.body).as_object().contains(has_steps ? "steps" : "error"));
  }

  size_t read_all_tasks() {
    size_t count = 0;
    std::string cursor;
    do {
      const auto page = client_->get("/tasks?limit=1000" + (cursor.empty() ? "" : "&cursor=" + cursor));
      const auto tasks = boost::json::parse(page.body);
      for (const auto& task : tasks.as_array())
        expect_readable_task(text_at(task.as_object(), "id"));
      count += tasks.as_array().size();
      cursor = page.header("Overwatch-Next-Cursor");
    } while (!cursor.empty());
    return count;
  }

  boost::json::array listed(const std::string& name) { return client_->object('/' + name).at(name).as_array(); }

  random_values values_{seed()};
  std::unique_ptr<client> program_;
  std::unique_ptr<client> sender_;
  std::string worker_;
  uint64_t serial_ = 0;
  std::set<std::string> accepted_;
};

TEST_F(RandomRequestsTest, TheNodeSurvivesEveryRequestTypeAndReturnsWhatItStored) {
  SCOPED_TRACE("--gtest_random_seed=" + std::to_string(seed()));
  renew_targets();
  ASSERT_NO_FATAL_FAILURE(send_all(gateway_actor::signatures{}));
  EXPECT_GT(accepted_.size(), 50U) << "too few requests reach their handler";
  program_->request(dispatch_request{});
  node_->kill();
  start();

  EXPECT_GT(read_all_tasks(), 50U);
  const auto gates = listed("gates");
  const auto schedules = listed("schedules");
  EXPECT_FALSE(gates.empty() || schedules.empty());
  for (const auto& gate : gates)
    EXPECT_TRUE(is_named(gate_kind_names, gate.at("kind"))) << gate;
  for (const auto& schedule : schedules)
    EXPECT_TRUE(schedule.at("task").is_object() && is_named(missed_policy_names, schedule.at("missed")) &&
                is_named(overlap_policy_names, schedule.at("overlap")))
      << schedule;
  for (const auto* path : {"/workflows", "/rules", "/monitors", "/alerts", "/silences", "/limits", "/keys", "/rollouts",
                           "/failures", "/stats", "/workers", "/config", "/access"})
    EXPECT_NO_THROW(client_->object(path)) << path;
  EXPECT_EQ(text_at(client_->ended(client_->submit(typed_task("noop"))), "status"), "completed");
}

} // namespace

} // namespace overwatch
