#include "runtime/tasks/executor/silent_workers.hpp"

#include "http/compat/executor/workers.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <gtest/gtest.h>

#include <future>

namespace overwatch {

namespace {

using http::executor::worker_record;

struct executor_config : caf::actor_system_config {
  executor_config() { add_messages(*this); }
};

worker_record worker_with(uint64_t task, std::chrono::seconds silent_for) {
  worker_record x;
  x.name = "worker-00" + std::to_string(task) + "-kind";
  x.beats = true;
  x.last_heartbeat = now() - silent_for;
  x.task = {task, task};
  return x;
}

// All tasks run, each driven by the worker of its number.
caf::behavior played_front(caf::event_based_actor*, std::vector<worker_record> workers,
                           std::shared_ptr<std::promise<drive_request>> first_step) {
  auto told = std::make_shared<bool>(false);
  return {
    [=](const list_keys_request& x) {
      key_page page;
      for (const auto& worker : workers)
        page.keys.push_back({x.prefix + worker.name, text_of(worker), 1, {}});
      return page;
    },
    [=](const get_request& x) {
      task_record task;
      task.spec.id = x.id;
      task.state.status = task_status::running;
      task.state.worker = "worker-00" + std::to_string(x.id.high) + "-kind";
      task.state.fence = {1, 2};
      return task;
    },
    [=](const drive_request& x) {
      if (!std::exchange(*told, true))
        first_step->set_value(x);
      return task_record{};
    },
  };
}

} // namespace

TEST(SilentWorkersTest, OthersGetWhatTheyHad) {
  executor_config config;
  caf::actor_system system{config};
  auto step = std::make_shared<std::promise<drive_request>>();
  std::vector<worker_record> workers{worker_with(1, std::chrono::seconds{1}), worker_with(2, std::chrono::minutes{2})};
  auto front = system.spawn(played_front, workers, step);
  watch_silent_workers(system, caf::actor_cast<gateway_actor>(front), {milliseconds{1}, milliseconds{400}, 3});
  auto said = step->get_future();
  ASSERT_EQ(said.wait_for(std::chrono::seconds{20}), std::future_status::ready);
  caf::anon_send_exit(front, caf::exit_reason::user_shutdown);
  auto x = said.get();
  EXPECT_EQ(x.step, drive_step::lose);
  EXPECT_EQ(x.id, (task_id{2, 2}));
  EXPECT_EQ(x.driver, "worker-002-kind");
  EXPECT_EQ(x.fence, (fencing_token{1, 2}));
}

TEST(SilentWorkersTest, AProblemThatKillsItsWorkersFails) {
  auto worker = worker_with(1, {});
  task_record task;
  task.state.lost_in_a_row = 1;
  EXPECT_EQ(step_without(worker, task, 3, "it died").step, drive_step::lose);
  task.state.lost_in_a_row = 2;
  auto last = step_without(worker, task, 3, "it died");
  EXPECT_EQ(last.step, drive_step::fail);
  EXPECT_EQ(last.message, "its workers were lost 3 times in a row; the last time: it died");
}

} // namespace overwatch
