#include "actors/state/values/format.hpp"
#include "actors/state/values/tenant_setting.hpp"
#include "messages/fnv1a.hpp"
#include "messages/lock_order.hpp"
#include "messages/task_rank.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/actors/state/random_commands.hpp"

#include <gtest/gtest.h>

#include <random>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

/// Writes the log of a busy partition, with the commands that its format has. It chooses by the tasks' statuses, never
/// by their positions in a queue. Each statement draws at most one number, so every compiler writes the same log.
class busy_log {
public:
  explicit busy_log(unsigned seed) : random_{seed} {}

  void run(uint32_t format, int entries) {
    format_ = format;
    if (format != first_format)
      partition_.use_format(format);
    for (; entries > 0; --entries) {
      partition_.time += milliseconds{below(700)};
      std::vector<command> commands;
      for (auto count = 1 + below(4); count > 0; --count)
        commands.push_back(next());
      note(partition_.apply(std::move(commands)));
      if (once_in(15))
        partition_.flush();
      else if (once_in(40))
        partition_.crash();
    }
  }

  /// Of every verdict and change, and of the final state.
  uint64_t digest() { return verdicts_.add(std::to_string(partition_.digest())).value(); }

  uint64_t completed() const { return partition_.state->stats().completed; }

private:
  uint32_t below(size_t n) { return static_cast<uint32_t>(random_() % n); }
  bool once_in(uint32_t n) { return below(n) == 0; }
  std::string any(const std::string& prefix, uint32_t count) { return prefix + std::to_string(below(count)); }

  void note(const applied_entry& entry) {
    for (const auto& x : entry.results)
      verdicts_.add(static_cast<char>(x.error.code)).add(to_string(x.id)).add(name_of(x.status));
    for (const auto& x : entry.changes) {
      verdicts_.add(static_cast<char>(x.kind)).add(to_string(x.spec->id)).add(x.state.waits_for);
      if (x.kind == change_kind::removed)
        tasks_.erase(x.spec->id);
      else
        tasks_[x.spec->id] = x.state;
    }
  }

  // Mostly one that meets the condition.
  template <class Condition>
  task_id any_task(Condition meets) {
    std::vector<task_id> ids;
    for (const auto& [id, state] : tasks_)
      if (meets(state))
        ids.push_back(id);
    return ids.empty() || once_in(12) ? id_of(1 + below(last_ + 1)) : ids[below(ids.size())];
  }
  task_id any_running() {
    return any_task([](const task_state& x) { return x.status == task_status::running; });
  }
  task_id any_waiting() {
    return any_task([](const task_state& x) { return x.status != task_status::running && !is_terminal(x.status); });
  }
  task_id any_ready() {
    return any_task([](const task_state& x) { return x.status == task_status::queued && x.waits_for.empty(); });
  }
  task_id any_finished() {
    return any_task([](const task_state& x) { return is_terminal(x.status); });
  }
  fencing_token fence_of(const task_id& id) const {
    const auto task = tasks_.find(id);
    return task != tasks_.end() ? task->second.fence : fencing_token{};
  }

  void add_limits(task_spec& x) {
    if (once_in(3))
      x.resources.exclusive = {any("lock", 3)};
    if (!x.resources.exclusive.empty() && once_in(3))
      x.resources.exclusive.push_back(any("other lock", 2));
    if (once_in(3))
      x.concurrency = {any("pool", 2), 2};
    if (once_in(6))
      x.rate = {"rate", 2, 2s};
    if (once_in(6))
      x.unique_key = any("unique", 3);
    if (format_ >= queue_format && !x.unique_key.empty())
      x.further.set(on_conflict, {static_cast<conflict_policy>(below(3))});
    if (format_ >= settlement_format && !x.resources.exclusive.empty() && once_in(4))
      x.further.set(keep_locks, true);
    if (format_ >= lock_order_format && !x.resources.exclusive.empty() && once_in(4))
      x.further.set(keep_order, true);
  }

  submission any_submission() {
    return task(++last_, [&](task_spec& x) {
      x.created_at = partition_.time;
      x.task_type = any("type", 2);
      x.importance = static_cast<priority>(below(2));
      x.fairness_key = any("tenant", 3);
      if (once_in(4))
        x.required_gates = {any("gate", 2)};
      x.on_closed_gate = gate_policy::wait;
      if (once_in(8))
        x.deadline = partition_.time + 4s;
      if (once_in(10))
        x.depends_on = {any_waiting()};
      if (once_in(10))
        x.snapshot.keys = {any("prefix", 2)};
      if (once_in(8))
        x.further.set(task_rank, static_cast<uint8_t>(1 + below(2)));
      add_limits(x);
    });
  }

  command any_outcome() {
    finish_command x;
    x.id = any_running();
    x.fence = fence_of(x.id);
    if (!once_in(3))
      return x;
    x.kind = violation::exception;
    x.requeue = once_in(2);
    if (x.requeue && format_ >= steps_format && once_in(2))
      x.message = suspension_message;
    if (!x.requeue && once_in(2))
      x.retry_at = partition_.time + 1s;
    return x;
  }

  command any_step() {
    const auto id = any_running();
    step_write step{step_kind::run, any("step", 4)};
    if (const auto kind = below(4); kind == 0) {
      step.kind = step_kind::wait;
      step.signal = "go";
    } else if (kind == 1) {
      step.kind = step_kind::child;
      auto spec = std::make_shared<task_spec>(*any_submission().spec);
      spec->further.set(parent_task, id);
      step.task = {std::move(spec), std::make_shared<const std::string>("{}")};
      step.await = true;
    } else {
      step.result = "1";
      step.undo = kind == 2 ? "undo" : "";
    }
    return write_steps_request{id, fence_of(id), {std::move(step)}};
  }

  command any_control() {
    const auto kind = below(7);
    if (kind == 0 && format_ >= tenant_pause_format)
      return setting_command{std::string{paused_tenants_setting} + "tenant0", once_in(3) ? "1" : ""};
    if (kind == 1 && format_ >= queue_format)
      return change_limit_request{limit_kind::concurrency, "pool0", false, 1 + below(3)};
    if (kind == 2 && format_ >= steps_format)
      return signal_request{any_waiting(), "go", "1"};
    if (kind == 3 && format_ >= retry_format) {
      const auto id = any_finished();
      return retry_command{id, id_of(++last_)};
    }
    if (kind == 4)
      return cancel_command{any_waiting(), "no"};
    if (kind == 5)
      return remove_command{any_finished()};
    patch_command x;
    x.id = any_waiting();
    x.importance = static_cast<priority>(below(2));
    return x;
  }

  command next() {
    const auto kind = below(24);
    if (kind < 5)
      return submit_command{any_submission(), true};
    if (kind < 10)
      return start_command{any_ready(), "here", "worker"};
    if (kind < 15)
      return any_outcome();
    if (kind < 19)
      return promote_command{any_waiting()};
    if (kind == 19) {
      const auto name = any("gate", 2);
      return gate(name, once_in(2));
    }
    return kind == 20 && format_ >= steps_format ? any_step() : any_control();
  }

  std::mt19937 random_;
  played_partition partition_{in_format{first_format}};
  uint32_t format_ = first_format;
  uint64_t last_ = 0;
  std::map<task_id, task_state> tasks_;
  fnv1a verdicts_;
};

/// Of the states that random commands lead to, under clocks that go back and forth, flushed now and then.
uint64_t digest_of_random_work() {
  uint64_t all = 0;
  for (unsigned seed = 1; seed <= 40; ++seed) {
    random_commands random{seed};
    reference_model model;
    played_partition partition{in_format{first_format}};
    for (int step = 0; step < 200; ++step) {
      partition.time += milliseconds{random.below(1500)};
      if (random.once_in(20))
        partition.time += random.once_in(2) ? 1min : -1min;
      std::vector<command> commands;
      for (auto count = 1 + random.below(3); count > 0; --count) {
        commands.push_back(random.next(model, partition.time));
        model.apply(commands.back(), partition.time);
      }
      partition.apply(commands);
      if (random.once_in(12))
        partition.flush();
    }
    all = all * 31 + partition.digest();
  }
  return all;
}

struct released_log {
  uint32_t format = 0;
  uint64_t digest = 0;
  uint64_t upgraded_digest = 0; ///< after the log has continued in format 16, or in its own later one
};

class ReleasedFormatTest : public ::testing::TestWithParam<released_log> {};

} // namespace

TEST(FirstFormatTest, WorkflowsAndClocksStayWhatTheyWere) {
  EXPECT_EQ(digest_of_random_work(), 376'076'268'347'559'710U);
}

/// A node replays these logs after a crash, in a restore, and when it joins a cluster. The digests are those of the
/// state machine of 0.8.0, or of the release that added the format, and must never change.
TEST_P(ReleasedFormatTest, ALogIsReplayedWithTheSameVerdicts) {
  uint64_t digest = 0;
  uint64_t upgraded_digest = 0;
  uint64_t completed = 0;
  for (unsigned seed = 1; seed <= 8; ++seed) {
    busy_log log{seed};
    log.run(GetParam().format, 250);
    digest = digest * 31 + log.digest();
    completed += log.completed();
    log.run(std::max(GetParam().format, 16U), 150);
    upgraded_digest = upgraded_digest * 31 + log.digest();
  }
  EXPECT_GT(completed, 200U) << "the log does too little";
  EXPECT_EQ(digest, GetParam().digest);
  EXPECT_EQ(upgraded_digest, GetParam().upgraded_digest);
}

INSTANTIATE_TEST_SUITE_P(Releases, ReleasedFormatTest,
                         ::testing::Values(released_log{1, 6'467'731'429'880'601'514U, 5'738'781'057'950'467'606U},
                                           released_log{7, 13'772'401'949'587'264'053U, 6'671'773'226'794'410'286U},
                                           released_log{10, 7'678'275'624'949'527'418U, 12'070'364'034'971'731'981U},
                                           released_log{11, 209'161'131'906'082'017U, 724'378'996'405'253'608U},
                                           released_log{12, 12'032'814'403'093'324'082U, 13'084'605'742'653'526'842U},
                                           released_log{13, 13'753'068'302'369'034'582U, 2'808'076'372'807'191'355U},
                                           released_log{14, 14'992'052'547'192'154'525U, 8'668'636'784'288'291'330U},
                                           released_log{15, 3'134'711'583'473'598'628U, 11'126'110'127'726'994'061U},
                                           released_log{16, 9'386'775'707'021'809'612U, 7'681'204'204'867'098'383U},
                                           released_log{17, 5'446'652'887'094'895'884U, 5'048'098'618'971'651'918U}),
                         [](const auto& x) { return "Format" + std::to_string(x.param.format); });

} // namespace overwatch::test
