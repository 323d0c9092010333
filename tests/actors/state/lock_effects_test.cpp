// Random families of tasks write values under their exclusive names, while their attempts fail, sleep and are undone.
// The judge knows only what the tasks did, and the test starts whichever task the state machine offers.

#include "tests/actors/scheduling/scheduling_model.hpp"
#include "tests/actors/state/locked_partition.hpp"

#include <algorithm>
#include <map>
#include <random>
#include <ranges>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class lock_effects {
public:
  explicit lock_effects(uint64_t seed) : dice_{seed} {}

  void run() {
    for (int step = 0; step < 120 && !testing::Test::HasFailure(); ++step)
      act();
    while (!partition_.open.empty() && !testing::Test::HasFailure())
      wind_down();
    partition_.flush();
    EXPECT_EQ(partition_.count_keys(keys::prefix(control_partition, 'W')), 0U) << "the queues have left keys";
  }

  const std::string& history() const { return history_; }

private:
  struct known_task {
    task_spec spec;
    uint64_t arrival = 0;     // 0 while it sleeps without its names
    bool holds_names = false; // between its attempts
    bool may_be_late = false; // a younger task was entitled to pass it
    bool has_lost_keys = false;
  };

  uint32_t below(size_t n) { return static_cast<uint32_t>(dice_() % n); }
  task_status status_of(const task_id& id) const { return partition_.record_of(id).state.status; }
  void note(const task_id& id, const std::string& text) { history_ += tasks_.at(id).spec.name + ' ' + text + '\n'; }

  std::vector<task_id> with_status(task_status status) const {
    auto has_it = [&](const task_id& id) { return status_of(id) == status; };
    return partition_.open | std::views::filter(has_it) | std::ranges::to<std::vector>();
  }

  std::vector<task_id> ancestors_of(const task_id& id) const {
    std::vector<task_id> result;
    for (auto x = tasks_.at(id).spec.further.get(parent_task); x; x = tasks_.at(*x).spec.further.get(parent_task))
      result.push_back(*x);
    return result;
  }

  bool shares_name(const task_id& x, const task_id& y) const {
    const auto& names = tasks_.at(x).spec.resources.exclusive;
    return x != y && std::ranges::find_first_of(names, tasks_.at(y).spec.resources.exclusive) != names.end();
  }

  // -- what happens

  void act() {
    const auto kind = below(20);
    const auto running = with_status(task_status::running);
    if (kind < 3) {
      partition_.add(++last_, draw_locks(), draw_fields());
    } else if (kind < 9) {
      start_any(partition_.ready_after());
    } else if (kind < 15 && !running.empty()) {
      go_on(running[below(running.size())]);
    } else if (kind == 15 && !partition_.open.empty()) {
      const auto id = *std::next(partition_.open.begin(), below(partition_.open.size()));
      note(id, "is cancelled");
      partition_.play(cancel_command{id, "withdrawn"});
    } else if (kind == 16) {
      below(2) == 0 ? partition_.restart() : partition_.crash();
    } else {
      history_ += "time passes\n";
      partition_.ready_after(1ms * below(6'000));
    }
    follow();
  }

  // Every wait is shorter than a minute.
  void wind_down() {
    for (const auto& id : with_status(task_status::running))
      complete(id);
    follow();
    auto ready = partition_.ready_after();
    for (int waits = 0; waits < 3 && ready.empty() && !partition_.open.empty(); ++waits) {
      follow();
      ready = partition_.ready_after(1min);
    }
    EXPECT_TRUE(!ready.empty() || partition_.open.empty()) << "the tasks deadlock";
    start_any(ready);
  }

  std::string draw_locks() {
    std::string locks(1, static_cast<char>('a' + below(3)));
    if (below(4) == 0 && locks != "c")
      locks += 'c';
    return locks;
  }

  // With `keep_order`, no task steps aside for a long hold.
  spec_change draw_fields() {
    const auto importance = below(4) == 0 ? priority::high : priority::normal;
    const auto limit = below(4) == 0 ? 1 + below(2) : 0;
    const auto keeps = below(8) == 0;
    const auto type = "type" + std::to_string(below(2));
    return [=](task_spec& x) {
      x.importance = importance;
      x.task_type = type;
      if (limit > 0)
        x.concurrency = {"key" + std::to_string(limit), limit};
      x.further.set(keep_order, true);
      if (keeps)
        x.further.set(keep_locks, true);
    };
  }

  void go_on(const task_id& id) {
    auto& task = tasks_.at(id);
    const auto state = partition_.record_of(id).state;
    const auto kind = task.spec.further.get(rollback_of) || state.cancel_requested ? below(4) : below(10);
    const auto duration = 1ms * below(8'000);
    note(id, "ends its attempt in way " + std::to_string(kind));
    task.holds_names = kind == 1 || kind == 2 || state.cancel_requested || keeps_locks(task.spec);
    if (kind == 0) {
      complete(id);
    } else if (kind <= 2) {
      partition_.end(id, below(4) == 0 ? violation::lost : violation::exception, duration);
    } else if (kind == 3) {
      partition_.hand_back(id);
    } else if (kind == 4) {
      partition_.write(id, StepsTest::run("write", "1", "revert"));
      below(2) == 0 ? partition_.end(id, violation::exception) : partition_.end(id, violation::exception, duration);
      task.holds_names = true;
    } else if (kind == 5) {
      partition_.play(free_keys_command{id, state.fence});
      task.has_lost_keys = true;
    } else if (kind == 6) {
      partition_.sleep(id, duration + 1ms, true);
      task.holds_names = task.holds_names || !task.has_lost_keys;
    } else {
      if (kind > 7)
        partition_.add_child(id, ++last_, below(2) == 0 ? task.spec.resources.exclusive.front() : draw_locks(),
                             draw_fields());
      partition_.sleep(id, duration + 1ms);
      task.arrival = keeps_locks(task.spec) ? task.arrival : 0;
    }
  }

  void complete(const task_id& id) {
    if (tasks_.at(id).spec.further.get(rollback_of))
      partition_.write(id, {step_kind::undo, "write"});
    partition_.end(id);
  }

  void start_any(const std::vector<task_id>& ready) {
    follow();
    if (ready.empty())
      return;
    const auto id = ready[below(ready.size())];
    if (!partition_.begin(id))
      return;
    note(id, "starts");
    check_exclusion(id);
    write_values(id);
    tasks_.at(id).holds_names = true;
    tasks_.at(id).has_lost_keys = false;
  }

  // -- the judge

  // Tasks that one command or one look at the timers has queued arrive in the order of their times.
  void follow() {
    std::multimap<timestamp, task_id> arrived;
    for (const auto& id : partition_.open) {
      const auto record = partition_.record_of(id);
      const auto [own, is_new] = tasks_.try_emplace(id, record.spec);
      auto& task = own->second;
      if (is_new)
        note(id, "needs " + testing::PrintToString(task.spec.resources.exclusive) + ' ' + task.spec.concurrency.key +
                   ' ' + std::string{name_of(task.spec.importance)} +
                   (keeps_locks(task.spec) ? " and keeps them" : ""));
      if (const auto owner = task.spec.further.get(rollback_of); is_new && owner && tasks_.at(*owner).holds_names) {
        task.arrival = tasks_.at(*owner).arrival;
        task.may_be_late = tasks_.at(*owner).may_be_late;
      }
      if (task.arrival == 0 && record.state.queued_at)
        arrived.emplace(*record.state.queued_at, id);
      if (record.state.status == task_status::queued && !record.spec.further.get(has_kept_locks))
        task.holds_names = false;
      // A rollback task has no `keep_order`.
      task.may_be_late = task.may_be_late || (task.spec.further.get(rollback_of) && locks_of(task.spec).size() > 1);
    }
    for (const auto& [time, id] : arrived)
      tasks_.at(id).arrival = ++last_arrival_;
  }

  void check_exclusion(const task_id& id) {
    const auto& key = tasks_.at(id).spec.concurrency;
    uint32_t with_key = 0;
    for (const auto& other : partition_.open) {
      const auto& task = tasks_.at(other);
      const auto status = status_of(other);
      with_key += status == task_status::running && !task.has_lost_keys && task.spec.concurrency.key == key.key ? 1 : 0;
      const auto lends = status == task_status::retrying && std::ranges::contains(ancestors_of(other), id);
      const auto shares_kept_names = tasks_.at(id).holds_names && status != task_status::running;
      EXPECT_FALSE(shares_name(id, other) && (status == task_status::running || task.holds_names) && !lends &&
                   !shares_kept_names)
        << tasks_.at(id).spec.name << " has started with a name of " << task.spec.name;
    }
    EXPECT_TRUE(key.key.empty() || with_key <= key.limit) << tasks_.at(id).spec.name << " exceeds " << key.key;
  }

  bool may_pass(const task_id& id) const {
    auto keeps = [this](const task_id& x) { return keeps_locks(tasks_.at(x).spec); };
    auto lends = [&](const task_id& x) { return shares_name(id, x) && std::ranges::contains(ancestors_of(x), id); };
    return std::ranges::any_of(ancestors_of(id), keeps) ||
           std::ranges::any_of(with_status(task_status::retrying), lends);
  }

  void write_values(const task_id& id) {
    const auto& task = tasks_.at(id);
    if (may_pass(id))
      for (const auto& other : partition_.open)
        if (shares_name(id, other) && tasks_.at(other).arrival < task.arrival)
          tasks_.at(other).may_be_late = true;
    for (const auto& name : task.spec.resources.exclusive) {
      auto& youngest = values_[{name, task.spec.importance}];
      EXPECT_TRUE(task.may_be_late || youngest.first <= task.arrival)
        << task.spec.name << " overwrites the value of " << youngest.second << " under " << name;
      youngest = std::max(youngest, std::pair{task.arrival, task.spec.name});
    }
  }

  std::mt19937_64 dice_;
  locked_partition partition_;
  std::map<task_id, known_task> tasks_;
  std::map<std::pair<std::string, priority>, std::pair<uint64_t, std::string>> values_; // the writer's arrival and name
  uint64_t last_ = 0;
  uint64_t last_arrival_ = 0;
  std::string history_;
};

} // namespace

TEST(LockEffectsTest, NoTaskOverwritesAYoungerOneAndAllEnd) {
  const auto [first, last] = scheduling_seeds(40, 2'000);
  for (auto seed = first; seed <= last && !HasFailure(); ++seed) {
    lock_effects tasks{seed};
    tasks.run();
    EXPECT_FALSE(HasFailure()) << "seed " << seed << ":\n" << tasks.history();
  }
}

} // namespace overwatch::test
