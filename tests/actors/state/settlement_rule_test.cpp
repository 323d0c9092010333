// When a task ends, every undo, cleanup, hook and signal that it owes is settled, or is listed on the task.

#include "tests/actors/state/played_partition.hpp"
#include "tests/support/exhaustive.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>

namespace overwatch::test {

namespace {

/// Plays workers and clients at random, and records what has really happened.
class settlement_history {
public:
  explicit settlement_history(uint64_t seed) : random_{seed} {
    apply(setting_command{"format", std::to_string(settlement_format)});
    for (int root = 0; root < 2; ++root) {
      tasks_.emplace(id_of(++count_), played_task{});
      apply(submit(count_));
    }
  }

  void play() {
    for (int round = 0; round < 150; ++round)
      act(std::next(tasks_.begin(), static_cast<ptrdiff_t>(below(tasks_.size())))->first);
    come_to_rest(false);
    check(false);
    come_to_rest(true);
    check(true);
    EXPECT_EQ(restarted_.digest(), steady_.digest());
  }

private:
  struct played_step {
    owed_kind kind = owed_kind::undo;
    std::string name;
    task_id child{};
    bool undone_with_parent = false;
    bool has_run = false;
  };

  struct played_task {
    task_id parent{};
    bool undone_with_parent = false;
    std::vector<played_step> steps{};
    uint32_t sent = 0;
    uint32_t taken = 0;
    bool has_hook = false;
    uint32_t hook_attempt = 0; // the newest that the hook has run for
  };

  size_t below(size_t limit) { return random_() % limit; }
  task_record record_of(const task_id& id) const { return steady_.state->find(id).value(); }
  task_status status_of(const task_id& id) const { return record_of(id).state.status; }
  step_page page_of(const task_id& id) const { return *steady_.state->steps({id}); }

  command_result apply(const command& x) {
    if (const auto event = below(40); event == 0)
      restarted_.restart();
    else if (event == 1)
      restarted_.crash();
    restarted_.result(x);
    return steady_.result(x);
  }

  step_record write(const task_id& id, const step_write& x) {
    auto result = apply(write_steps_request{id, record_of(id).state.fence, {x}});
    EXPECT_FALSE(result.error) << result.error.message;
    return result.steps.empty() ? step_record{} : result.steps.front();
  }

  void finish(const task_id& id, violation kind, bool suspends = false) {
    finish_command x;
    x.id = id;
    x.fence = record_of(id).state.fence;
    x.kind = kind;
    x.requeue = suspends;
    x.message = suspends ? suspension_message : "";
    apply(x);
  }

  void act(const task_id& id) {
    const auto status = status_of(id);
    const auto choice = below(16);
    if (is_terminal(status))
      run_rollback(id, below(3) == 0, below(4) == 0);
    else if (choice == 0 && below(3) == 0)
      apply(cancel_command{id, ""});
    else if (choice == 0)
      apply(violate_command{id, violation::timeout, "deadline"});
    else if (choice == 1)
      apply(signal_request{id, "go", std::to_string(++tasks_[id].sent)});
    else if (status == task_status::queued)
      apply(start_command{id, "here", "noop"});
    else if (status == task_status::running && choice < 11 && tasks_[id].steps.size() < 8)
      add_step(id);
    else if (status == task_status::running && choice < 13)
      wait_for_signal(id);
    else if (status == task_status::running)
      end_attempt(id, below(3) > 0 && !tasks_[id].parent.is_nil());
  }

  void add_step(const task_id& id) {
    replay(id);
    auto& task = tasks_[id];
    const auto kind = std::array{owed_kind::undo, owed_kind::undo, owed_kind::defer, owed_kind::child}.at(below(4));
    played_step step{kind, std::to_string(task.steps.size())};
    step_write x{step_kind::run, step.name, {}, {}, "undo"};
    x.deferred = kind == owed_kind::defer;
    if (kind == owed_kind::child) {
      step.child = id_of(++count_);
      step.undone_with_parent = below(4) > 0;
      x.kind = step_kind::child;
      x.undo = step.undone_with_parent ? "child" : "";
      x.task = test::task(count_, [&](task_spec& spec) { spec.further.set(parent_task, id); });
      tasks_.emplace(step.child, played_task{id, step.undone_with_parent});
    }
    task.steps.push_back(step);
    write(id, x);
  }

  void wait_for_signal(const task_id& id) {
    auto& task = tasks_[id];
    step_write wait{step_kind::wait, "go " + std::to_string(task.taken)};
    wait.signal = "go";
    wait.position = task.taken + 1;
    if (write(id, wait).status == step_status::completed) {
      ++task.taken;
      return;
    }
    step_write hook{step_kind::rollback, "rollback"};
    hook.operation = step_operation::begin;
    if (below(2) == 0) {
      task.has_hook = true;
      write(id, hook);
    }
    finish(id, violation::exception, true);
  }

  // The replay delivers the signal that has woken the task.
  void replay(const task_id& id) {
    for (const auto& step : page_of(id).steps)
      if (step.kind == step_kind::wait && step.status == step_status::completed)
        tasks_[id].taken = std::max(tasks_[id].taken, step.position);
  }

  void end_attempt(const task_id& id, bool completes) {
    if (completes || !record_of(id).state.cancel_requested)
      replay(id);
    auto& task = tasks_[id];
    for (auto step = task.steps.rbegin(); completes && step != task.steps.rend() && below(4) > 0; ++step)
      if (step->kind == owed_kind::defer) {
        step->has_run = true;
        write(id, {step_kind::undo, step->name});
      }
    if (!completes && task.has_hook && below(2) == 0)
      run_hook(id, id);
    finish(id, completes ? violation::none : violation::exception);
  }

  void run_hook(const task_id& id, const task_id& writer) {
    const auto attempt = record_of(id).state.fence.attempt;
    EXPECT_NE(std::exchange(tasks_[id].hook_attempt, attempt), attempt) << "the hook runs twice";
    write(writer, {step_kind::rollback, "rollback"});
  }

  static bool is_owed_hook(const step_record& x) {
    return x.kind == step_kind::rollback && x.status == step_status::started;
  }

  // A failed cleanup waits for its turn once its task is undone with the parent.
  bool has_work_left(const task_id& id, const task_id& worker) const {
    const auto steps = page_of(worker).steps;
    return !is_settling(record_of(id).spec) &&
           std::ranges::any_of(steps, [](const auto& x) { return owes_undo(x) || is_owed_hook(x); });
  }

  // Returns whether there was something to do.
  bool run_rollback(const task_id& id, bool retries, bool may_fail) {
    auto worker = page_of(id).rollback_task;
    if (!worker.is_nil() && retries && status_of(worker) == task_status::failed && has_work_left(id, worker)) {
      const auto retry = apply(retry_command{worker, id_of(++count_), {}, {}, {}});
      EXPECT_FALSE(retry.error) << retry.error.message;
      worker = retry.id;
    }
    if (worker.is_nil() || status_of(worker) != task_status::queued)
      return false;
    apply(start_command{worker, "here", "noop"});
    auto due = page_of(worker).steps;
    std::ranges::reverse(due);
    std::ranges::stable_partition(due, [](const auto& x) { return x.kind == step_kind::rollback; });
    for (const auto& step : due) {
      const auto is_hook = is_owed_hook(step);
      if (!is_hook && !owes_undo(step))
        continue;
      if (may_fail && below(2) == 0) {
        finish(worker, violation::exception);
        return true;
      }
      if (is_hook)
        run_hook(id, worker);
      else
        undo(id, worker, step.name);
    }
    finish(worker, violation::none);
    return true;
  }

  void undo(const task_id& id, const task_id& worker, const std::string& name) {
    auto& steps = tasks_[id].steps;
    const auto step = steps.begin() + std::stoi(name);
    EXPECT_FALSE(std::exchange(step->has_run, true)) << "an undo runs twice";
    write(worker, {step_kind::undo, name});
    if (step->kind == owed_kind::defer)
      return;
    EXPECT_TRUE(is_to_be_undone(id)) << "a task that stands loses a step";
    for (auto later = std::next(step); later != steps.end(); ++later)
      if (later->kind != owed_kind::child)
        EXPECT_TRUE(later->has_run) << "a later step is not undone first";
      else if (later->undone_with_parent)
        EXPECT_FALSE(has_effects(later->child, false)) << "a later child is not undone first";
  }

  bool is_to_be_undone(const task_id& id) const {
    const auto& task = tasks_.at(id);
    const auto status = status_of(id);
    return is_terminal(status) &&
           (status != task_status::completed || (task.undone_with_parent && is_to_be_undone(task.parent)));
  }

  // `of_all_children`: also of the completed ones that did not ask to be undone.
  bool has_effects(const task_id& id, bool of_all_children) const {
    const auto& steps = tasks_.at(id).steps;
    return std::ranges::any_of(steps, [&](const played_step& x) {
      if (x.kind != owed_kind::child)
        return x.kind == owed_kind::undo && !x.has_run;
      return (x.undone_with_parent || (of_all_children && status_of(x.child) == task_status::completed)) &&
             has_effects(x.child, of_all_children);
    });
  }

  void come_to_rest(bool retries) {
    for (auto has_changed = true; std::exchange(has_changed, false);)
      for (const auto& [id, task] : tasks_) {
        if (const auto status = status_of(id); status == task_status::running)
          end_attempt(id, below(2) == 0);
        else if (!is_terminal(status))
          apply(cancel_command{id, ""});
        else if (!run_rollback(id, retries, !retries && below(4) == 0))
          continue;
        has_changed = true;
      }
  }

  void check(bool has_retried) const {
    for (const auto& [id, task] : tasks_) {
      SCOPED_TRACE("task " + std::to_string(id.high >> 16));
      const auto record = record_of(id);
      const auto work = unsettled_of(record.spec);
      EXPECT_FALSE(work.settling);
      const auto listed = [&work](owed_kind kind, const std::string& name) {
        const auto is_it = [&](const owed_item& x) { return x.kind == kind && x.name == name; };
        const auto found = std::ranges::find_if(work.items, is_it);
        return found != work.items.end() ? found->count : 0;
      };
      const auto completed = record.state.status == task_status::completed;
      EXPECT_EQ(listed(owed_kind::signal, "go"), task.sent - task.taken);
      EXPECT_EQ(listed(owed_kind::hook, "rollback") > 0,
                !completed && task.has_hook && task.hook_attempt != record.state.fence.attempt);
      // Until the rollback of its parent reaches a completed task, that parent lists it.
      const auto undoes = !completed || record.state.rollback != rollback_status::none;
      for (const auto& step : task.steps)
        if (step.kind != owed_kind::child) {
          const auto is_owed = !step.has_run && (undoes || step.kind == owed_kind::defer);
          EXPECT_EQ(listed(step.kind, step.name) > 0, is_owed) << step.name;
          EXPECT_FALSE(has_retried && is_owed) << step.name;
        } else if (undoes && (step.undone_with_parent || status_of(step.child) == task_status::completed) &&
                   has_effects(step.child, true)) {
          EXPECT_EQ(listed(step.kind, step.name), 1U) << step.name;
        }
      EXPECT_FALSE(has_retried && is_to_be_undone(id) && has_effects(id, false));
      EXPECT_FALSE(record.state.rollback == rollback_status::done && has_effects(id, false));
    }
  }

  std::mt19937_64 random_;
  played_partition steady_;
  played_partition restarted_;
  std::map<task_id, played_task> tasks_;
  uint64_t count_ = 0;
};

TEST(SettlementRuleTest, HoldsInRandomHistories) {
  for (int seed = 1; seed <= usual_or_exhaustive(60, 1'000) && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    settlement_history{static_cast<uint64_t>(seed)}.play();
  }
}

} // namespace

} // namespace overwatch::test
