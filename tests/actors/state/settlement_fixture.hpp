#pragma once

#include "actors/state/log/retry_commands.hpp"
#include "messages/flow_control.hpp"
#include "messages/worker_versions.hpp"
#include "tests/actors/state/steps_fixture.hpp"
#include "tests/support/worker_ids.hpp"

namespace overwatch::test {

/// A `StepsTest` in `settlement_format`.
class SettlementTest : public StepsTest {
public:
  SettlementTest() { apply({setting_command{"format", std::to_string(settlement_format)}}); }

  static step_write cleanup(std::string name) {
    auto x = run(std::move(name), {}, "defer");
    x.deferred = true;
    return x;
  }
  static step_write with(step_operation operation, step_write x) {
    x.operation = operation;
    return x;
  }
  static step_write undone_child(uint64_t n) {
    auto x = child(n);
    x.undo = "child";
    return x;
  }
  static step_write backoff() {
    auto x = timed(step_kind::sleep, "backoff", std::chrono::seconds{5});
    x.keep_locks = true;
    return x;
  }
  static void locked(task_spec& x) { x.resources.exclusive = {"account"}; }
  static void keeper(task_spec& x) {
    locked(x);
    x.further.set(keep_locks, true);
  }
  static submit_command say(uint64_t n, std::string text) {
    return submit(n, [&](task_spec& x) {
      x.unique_key = "chat";
      x.further.set(submit_signal, {"message", std::move(text)});
    });
  }

  task_spec spec_of(const task_id& id) const { return state->find(id).value().spec; }
  task_id successor_of(const task_id& id) const {
    return spec_of(id).further.get(signal_successor).value_or(task_id{});
  }
  std::vector<std::string> owed(const task_id& id = id_of(1)) const {
    std::vector<std::string> result;
    for (const auto& x : unsettled_of(spec_of(id)).items)
      result.push_back(std::string{name_of(x.kind)} + ' ' + x.name +
                       (x.count > 1 ? " x" + std::to_string(x.count) : ""));
    return result;
  }
  void begin(const task_id& id) {
    const auto pin = spec_of(id).further.get(pinned_version);
    ASSERT_FALSE(result(start_command{id, "here", pin ? attached_worker_id("here", {"w", "h", *pin}) : "noop"}).error);
  }
  void book(uint64_t n) {
    start(n);
    write({run("book", "1", "unbook")}, id_of(n));
    finish(n);
  }
  std::string take(const task_id& id, uint32_t position) {
    step_write wait{step_kind::wait, "wait " + std::to_string(position)};
    wait.signal = "message";
    wait.position = position;
    return write({wait}, id).steps.at(0).result;
  }

  /// Runs the task's newest rollback task like a worker. Returns what that was given.
  std::vector<std::string> roll_back(uint64_t n) {
    const auto id = page(id_of(n)).rollback_task;
    begin(id);
    std::vector<std::string> names;
    const auto steps = page(id).steps;
    for (auto step = steps.rbegin(); step != steps.rend(); ++step)
      if (owes_undo(*step)) {
        names.push_back(step->name);
        EXPECT_FALSE(write({{step_kind::undo, step->name}}, id).error);
      }
    end_rollback(id);
    return names;
  }
};

} // namespace overwatch::test
