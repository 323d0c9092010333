#include "actors/roles/root.hpp"

#include "actors/state/machine/partition_state.hpp"
#include "http/json/task_document.hpp"
#include "runtime/replication/make_raft_log.hpp"
#include "runtime/role_settings.hpp"
#include "runtime/rules/lua_rules.hpp"
#include "runtime/snapshots/snapshot_store.hpp"
#include "tests/support/memory_store.hpp"
#include "tests/support/temporary_directory.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <future>
#include <thread>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

constexpr auto patience = 30s;

/// The whole node below HTTP on real threads, with a store in memory.
class RootTest : public ::testing::Test {
protected:
  struct config : caf::actor_system_config {
    config() { add_messages(*this); }
  };

  RootTest() {
    values.tasks.generation_interval = 0s;
    values.node.name = "here";
    handlers.add("quick", [](const attempt_context&) { return outcome::completed(); });
    handlers.add("long", [](const attempt_context& x) {
      return x.wait_for(600s) ? outcome::failed("was told to stop") : outcome::completed();
    });
  }

  ~RootTest() override {
    if (top)
      stop(0ms);
  }

  void start(uint32_t partitions = 1) {
    setup.node = "here";
    setup.db = &db;
    setup.identity.partitions = partitions;
    setup.gateway.task_types = {"quick", "long", "nobody"};
    ++setup.gateway.seed;
    setup.files = std::make_shared<snapshot_store>(snapshot_store_options{files.inside("snapshots"), {}, {}});
    setup.access = std::make_shared<access_view>();
    setup.make_log = make_raft_log;
    setup.is_alone = [this] {
      ++looked;
      return alone.load();
    };
    setup.give_up = [this](const std::string& reason) {
      if (failures++ == 0)
        given_up.set_value(reason);
    };
    setup.on_start = [this](std::string_view name, const caf::actor& handle) {
      const std::lock_guard guard{mutex};
      started[std::string{name}].push_back(handle.address());
      changed.notify_all();
    };
    configure_executor(setup, values, handlers, nullptr, nullptr);
    configure_server(setup, values);
    setup.singletons->generator.judge = make_lua_judge();
    setup.singletons->generator.parse_task = task_of_json;
    setup.start_router(system, {"here"});
    top = start_root(system, setup);
    instance("health_manager", 0);
  }

  /// Waits until the node has started this many components of that name before another one, and returns that.
  caf::actor instance(const std::string& name, size_t number) {
    std::unique_lock lock{mutex};
    EXPECT_TRUE(changed.wait_for(lock, patience, [&] { return started[name].size() > number; })) << name;
    return caf::actor_cast<caf::actor>(started[name].at(number));
  }

  size_t starts_of(const std::string& name) {
    const std::lock_guard guard{mutex};
    return started[name].size();
  }

  /// Kills the newest component of that name.
  void crash(const std::string& name) {
    caf::anon_send_exit(instance(name, starts_of(name) - 1), caf::exit_reason::kill);
  }

  void crash_and_await_restart(const std::string& name) {
    const auto before = starts_of(name);
    crash(name);
    instance(name, before);
  }

  drain_reply stop(milliseconds limit) {
    drain_reply result;
    self->request(top, patience, drain_request{limit})
      .receive([&](const drain_reply& x) { result = x; },
               [&](const caf::error& error) { ADD_FAILURE() << describe(error).message; });
    end_router();
    return result;
  }

  void end_router() {
    caf::anon_send_exit(setup.router, caf::exit_reason::kill);
    caf::anon_send_exit(setup.first_gateway, caf::exit_reason::kill);
    top = nullptr;
  }

  template <class Condition>
  static bool eventually(Condition holds) {
    for (const auto until = std::chrono::steady_clock::now() + patience; !holds(); std::this_thread::yield())
      if (std::chrono::steady_clock::now() >= until)
        return false;
    return true;
  }

  /// Asks until there is an answer: components may be on their way back.
  template <class Reply, class Request>
  Reply ask(const Request& x) {
    std::optional<Reply> result;
    std::string last;
    auto is_answered = [&] {
      self->request(setup.front(), 2s, x)
        .receive([&](Reply& reply) { result = std::move(reply); },
                 [&](const caf::error& error) { last = describe(error).message; });
      return result.has_value();
    };
    EXPECT_TRUE(eventually(is_answered)) << last;
    return result.value_or(Reply{});
  }

  task_id submit(const std::string& task_type, partition_id partition = 0) {
    auto spec = std::make_shared<task_spec>();
    spec->name = "task";
    spec->task_type = task_type;
    spec->id = ids.next(now(), partition); // so that asking again does not make a second one
    submit_request x{{{spec, std::make_shared<const std::string>("{}")}}};
    auto reply = ask<submit_reply>(x);
    EXPECT_FALSE(reply.receipts.empty() || reply.receipts[0].error);
    return spec->id;
  }

  /// The task once `good` holds for it.
  template <class Condition>
  task_record wait_until(const task_id& id, Condition good) {
    task_record record;
    EXPECT_TRUE(eventually([&] { return good((record = ask<task_record>(get_request{id})).state); }))
      << "task " << to_string(id) << " is " << name_of(record.state.status);
    return record;
  }

  static bool completed(const task_state& x) { return x.status == task_status::completed; }
  static bool running(const task_state& x) { return x.status == task_status::running; }

  // The actors use these until the system has ended.
  temporary_directory files;
  memory_store db;
  std::promise<std::string> given_up;
  std::atomic<int> failures{0};
  std::atomic<bool> alone{true};
  std::atomic<int> looked{0};
  std::mutex mutex;
  std::condition_variable changed;
  config config_;
  caf::actor_system system{config_};
  std::map<std::string, std::vector<caf::actor_addr>> started;
  caf::scoped_actor self{system};
  task_id_generator ids{99};
  settings values;
  handler_registry handlers;
  node_setup setup;
  root_actor top;
};

/// What restarts when a component fails.
enum class reach { itself, pools, raft };

class RootRestartTest : public RootTest, public ::testing::WithParamInterface<std::pair<std::string, reach>> {};

TEST_P(RootRestartTest, TasksSurviveTheDeathOfAComponent) {
  const auto& [name, restarted] = GetParam();
  start(2);
  auto done = submit("quick");
  wait_until(done, completed);
  auto waiting = submit("nobody");
  auto task = submit("long", 1);
  const auto before = wait_until(task, running).state.fence;
  crash_and_await_restart(name);
  if (restarted != reach::itself) {
    const auto again = wait_until(task, [](const auto& x) { return running(x) && x.fence.attempt == 2; });
    EXPECT_EQ(again.state.error.kind, violation::lost);
  }
  for (const partition_id partition : {0, 1})
    wait_until(submit("quick", partition), completed);
  EXPECT_TRUE(completed(ask<task_record>(get_request{done}).state));
  EXPECT_EQ(ask<task_record>(get_request{waiting}).state.status, task_status::queued);
  const auto after = ask<task_record>(get_request{task}).state.fence;
  EXPECT_EQ(after.attempt, restarted == reach::itself ? 1U : 2U);
  EXPECT_EQ(after.epoch != before.epoch, restarted == reach::raft) << "only a restart of Raft causes an election";
  EXPECT_EQ(starts_of("journal"), restarted == reach::raft ? 2U : 1U);
  ask<gates_reply>(gates_request{});
  ask<workers_reply>(workers_request{});
  ask<metrics_reply>(metrics_request{});
  eventually([&] { return ask<node_status>(status_request{}).restarts > 0; });
  EXPECT_EQ(ask<node_status>(status_request{}).restarts, 1U);
  EXPECT_EQ(failures, 0);
}

const std::pair<std::string, reach> failing_components[] = {
  {"journal", reach::raft},      {"task_reader", reach::raft},      {"scheduler", reach::raft},
  {"replica", reach::raft},      {"membership", reach::raft},       {"pool", reach::pools},
  {"snapshotter", reach::pools}, {"slot_keeper", reach::pools},     {"worker_sessions", reach::itself},
  {"watcher", reach::itself},    {"generator", reach::itself},      {"mirror", reach::itself},
  {"event_hub", reach::itself},  {"metrics", reach::itself},        {"gateway", reach::itself},
  {"notifier", reach::itself},   {"access_follower", reach::itself}};

INSTANTIATE_TEST_SUITE_P(Components, RootRestartTest, ::testing::ValuesIn(failing_components),
                         [](const auto& info) { return info.param.first; });

TEST_F(RootTest, ARestartedEventHubReportsAGapAndThenNewEvents) {
  start();
  event_request reading;
  reading.after = ask<event_batch>(reading).next;
  wait_until(submit("quick"), completed);
  crash_and_await_restart("event_hub");
  reading.wait = 1s;
  auto next_events = [&] {
    event_batch batch;
    eventually([&] { return !(batch = ask<event_batch>(reading)).events.empty(); });
    reading.after = batch.next;
    return batch.events;
  };
  EXPECT_EQ(next_events().at(0).kind, event_kind::gap);
  const auto id = submit("quick");
  EXPECT_EQ(next_events().at(0).spec->id, id);
}

TEST_F(RootTest, RestartedPoolsWaitForTheProgramsOfTheirPredecessors) {
  start();
  const auto id = submit("long");
  wait_until(id, running);
  alone = false;
  crash_and_await_restart("pool");
  wait_until(id, [](const auto& x) { return !running(x); });
  EXPECT_TRUE(eventually([this, before = looked.load()] { return looked >= before + 5; }));
  EXPECT_FALSE(running(ask<task_record>(get_request{id}).state));
  alone = true;
  wait_until(id, running);
}

TEST_F(RootTest, NothingIsExecutedBesideProgramsOfEarlierAttempts) {
  alone = false;
  start();
  auto id = submit("quick");
  EXPECT_TRUE(eventually([this, before = looked.load()] { return looked >= before + 5; }));
  EXPECT_EQ(ask<task_record>(get_request{id}).state.status, task_status::queued);
  alone = true;
  wait_until(id, completed);
}

TEST_F(RootTest, ThreeFailuresWithinAMinuteGiveUp) {
  start();
  auto reason = given_up.get_future();
  for (uint64_t times = 1; times <= 3; ++times) {
    EXPECT_EQ(reason.wait_for(0s), std::future_status::timeout) << times;
    crash_and_await_restart("metrics");
  }
  ASSERT_EQ(reason.wait_for(patience), std::future_status::ready);
  auto text = reason.get();
  EXPECT_NE(text.find("metrics"), std::string::npos) << text;
  EXPECT_NE(text.find("3 times within a minute"), std::string::npos) << text;
}

TEST_F(RootTest, TakesANewConfigurationWhileTasksRun) {
  start();
  auto id = submit("long");
  auto before = wait_until(id, running).state.fence.attempt;
  values.tasks.max_concurrent_tasks = 77;
  configure_executor(setup, values, handlers, nullptr, nullptr);
  setup.gateway.settings = {{"max_concurrent_tasks", "77"}, {"retention", "60"}};
  caf::anon_send(top, new_setup{std::make_shared<const node_setup>(setup), true, true, true});
  for (const auto* name : {"watcher", "notifier", "health_manager"})
    instance(name, 1);
  eventually([&] { return ask<settings_reply>(settings_request{}).values.count("retention") > 0; });
  EXPECT_EQ(ask<settings_reply>(settings_request{}).values.at("retention"), "60");
  EXPECT_EQ(ask<pools_reply>(pools_request{}).max_concurrent_tasks, 77u);
  wait_until(submit("quick"), completed);
  auto after = ask<task_record>(get_request{id}).state;
  EXPECT_TRUE(running(after));
  EXPECT_EQ(after.fence.attempt, before);
  EXPECT_EQ(failures, 0);
}

TEST_F(RootTest, StopSendsWhatStillRunsBackToTheQueue) {
  start();
  auto done = submit("quick");
  wait_until(done, completed);
  auto id = submit("long");
  wait_until(id, running);
  auto reply = stop(20ms);
  EXPECT_EQ(reply.requeued, 1u);
  auto record = partition_state{db, 0}.find(id);
  ASSERT_TRUE(record);
  EXPECT_EQ(record->state.status, task_status::queued);
  EXPECT_EQ(record->state.failures, 0u);
  EXPECT_EQ(record->state.lost_in_a_row, 0u);
  start();
  EXPECT_TRUE(completed(ask<task_record>(get_request{done}).state));
  wait_until(id, running);
}

TEST_F(RootTest, StopWaitsForWhatEndsInTime) {
  start();
  std::vector<task_id> submitted;
  for (int i = 0; i < 20; ++i)
    submitted.push_back(submit("quick"));
  stop(10s);
  for (const auto& id : submitted) {
    auto record = partition_state{db, 0}.find(id);
    ASSERT_TRUE(record);
    EXPECT_TRUE(completed(record->state) || record->state.status == task_status::queued)
      << name_of(record->state.status);
  }
}

TEST_F(RootTest, SecondStopIsRefused) {
  start();
  wait_until(submit("long"), running);
  auto first = self->request(top, patience, drain_request{200ms});
  auto second = self->request(top, patience, drain_request{200ms});
  second.receive([](const drain_reply&) { ADD_FAILURE() << "was taken"; },
                 [](const caf::error& error) { EXPECT_EQ(describe(error).code, ec::conflict); });
  first.receive([](const drain_reply& x) { EXPECT_EQ(x.requeued, 1u); },
                [](const caf::error& error) { ADD_FAILURE() << describe(error).message; });
  end_router();
}

} // namespace

} // namespace overwatch::test
