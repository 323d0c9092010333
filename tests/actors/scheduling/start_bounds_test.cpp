// Scenarios that `start_rule_test.cpp` does not draw, under a standing backlog: a task arrives for each one that
// starts. OVERWATCH_SCHEDULING_SEEDS=FIRST-LAST runs other seeds.

#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/scheduling/scheduling_model.hpp"

#include <deque>
#include <random>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class StartBoundsTest : public control_node {
protected:
  // Tasks that are alike. Their name is the position of their source.
  struct source {
    std::string role;
    task_spec spec;
    size_t backlog = 0;
    size_t bound = 0;      // on the starts of its priority that pass it while it can run
    bool is_steady = true; // each start is followed by an arrival
    bool is_blocked = false;
    size_t waiting = 0;
    size_t passed = 0;
  };

  size_t below(size_t n) { return static_cast<size_t>(engine() % n); }

  // Every third seed has the default window and ageing step.
  void begin(uint64_t seed) {
    crash(memory_store::survival::all);
    db = std::make_unique<memory_store>();
    engine.seed(seed);
    sources.clear();
    running.clear();
    passed_while_aged = 0;
    scheduling.waiting.ready = seed % 3 == 0 ? ready_queue::options{} : ready_queue::options{8 + below(32), 2s};
    scheduling.max_lost = 100;
    replication.standalone = true;
    start();
  }

  source& add(const std::string& role, const std::string& tenant, size_t backlog, size_t bound) {
    auto& x = sources.emplace_back(source{role, {}, backlog, bound});
    x.spec.name = std::to_string(sources.size() - 1);
    x.spec.task_type = "noop";
    x.spec.fairness_key = tenant;
    return x;
  }

  void arrive(source& x, size_t count) {
    submit_many(count, [&](task_spec& spec, size_t) { spec = x.spec; });
    x.waiting += count;
  }

  void open(uint32_t slots) {
    for (auto& x : sources)
      arrive(x, x.backlog);
    pool = offer("noop", slots);
  }

  // Counts the new starts, and ends the oldest attempt.
  void step() { step(milliseconds{scheduling.waiting.ready.ageing_step} / 10); }
  void step(milliseconds after) {
    advance(after);
    observe();
    if (running.empty())
      return;
    const auto oldest = running.front();
    running.pop_front();
    finish(oldest);
    observe();
  }

  void observe() {
    for (auto started = take_assigned(pool); !started.empty(); started = take_assigned(pool))
      for (auto& x : started) {
        auto& own = sources.at(std::stoul(x.task.spec->name));
        const auto is_first = x.fence.attempt == 1;
        running.push_back(std::move(x));
        if (is_first)
          count_start(own);
      }
  }

  void count_start(source& own) {
    own.passed = 0;
    own.waiting -= own.waiting > 0 ? 1 : 0;
    for (auto& other : sources)
      if (&other != &own && other.waiting > 0 && !other.is_blocked && other.spec.importance == own.spec.importance &&
          ++other.passed == other.bound + 1)
        ADD_FAILURE() << other.role << " has waited for more than " << other.bound << " starts";
    passed_while_aged = own.spec.importance == priority::low ? 0 : passed_while_aged + 1;
    if (own.is_steady)
      arrive(own, 1);
  }

  // The attempt ends through no fault of its task. The log entry that records this may already give the slot to the
  // next task, but no other one may pass.
  void interrupt() {
    ASSERT_EQ(running.size(), 1U);
    const auto attempt = running.front();
    const auto is_serial = !attempt.task.spec->concurrency.key.empty() && attempt.task.spec->concurrency.limit == 1;
    running.clear();
    auto outcome = outcome_of(attempt, below(2) == 0 ? violation::lost : violation::exception);
    outcome.requeue = outcome.kind != violation::lost;
    finish(outcome);
    observe();
    if (running.at(0).task.spec->id != attempt.task.spec->id && !is_serial)
      step();
    ASSERT_EQ(running.size(), 1U);
    EXPECT_EQ(running.front().task.spec->id, attempt.task.spec->id) << "an interruption has cost a task its position";
  }

  // One of the ways to stop a tenant.
  void block(source& x, bool blocked, size_t how) {
    x.is_blocked = blocked;
    x.passed = 0;
    change_limit_request change{limit_kind::concurrency, x.spec.concurrency.key};
    if (how == 1 && blocked)
      change.hold = 24h;
    else
      change.paused = blocked;
    if (how == 2)
      set_gate("tenant", !blocked);
    else if (how == 3)
      ask<paused_tenants_reply>(gateway_handle, pause_tenant_request{x.spec.fairness_key, blocked});
    else
      ask<limit_page>(gateway_handle, change);
  }

  template <class Scenario>
  void for_each_seed(Scenario scenario) {
    const auto [first, last] = scheduling_seeds(6, 60);
    for (auto seed = first; seed <= last && !HasFailure(); ++seed) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      begin(seed);
      scenario();
    }
  }

  std::mt19937_64 engine;
  std::deque<source> sources;
  std::deque<assignment> running;
  pool_actor pool;
  size_t passed_while_aged = 0; // starts since the last one of priority `low`
};

} // namespace

// The priorities compete for a slot, or for a key while slots are free. They may differ in type and size.
TEST_F(StartBoundsTest, AgeingEarnsEachPriorityAShareOfTheStarts) {
  for_each_seed([this] {
    const auto shares_key = below(2) == 0;
    for (const auto importance : {priority::low, priority::normal, priority::high}) {
      auto& spec = add(std::string{name_of(importance)}, "", importance == priority::high ? 0 : 20, 0).spec;
      spec.importance = importance;
      spec.resources.memory_mb = below(2);
      if (shares_key)
        spec.concurrency = {"database", 1};
    }
    open(shares_key ? 4 : 1);
    for (int i = 0; i < 70; ++i) {
      if (i == 25)
        arrive(sources.back(), 10);
      step();
      passed_while_aged = i < 25 ? 0 : passed_while_aged;
      ASSERT_LE(passed_while_aged, 8U) << "the lowest priority has no share";
    }
  });
}

// While the other tenants have their turns, an aged task can take the key again and again.
TEST_F(StartBoundsTest, AgedTasksDoNotKeepAKeyFromAHigherPriority) {
  for_each_seed([this] {
    add("the aged backlog", "", 20, 0).spec.concurrency = {"database", 1};
    auto& keyed = add("the task with the key", "keyed", 0, 16);
    keyed.spec.concurrency = {"database", 1};
    for (auto tenants = 3 + below(3); tenants > 0; --tenants)
      add("a plain tenant", std::to_string(tenants), 0, 16);
    open(static_cast<uint32_t>(2 + below(3)));
    observe();
    advance(2 * scheduling.waiting.ready.ageing_step);
    for (size_t i = 1; i < sources.size(); ++i) {
      sources[i].spec.importance = priority::high;
      arrive(sources[i], 3);
    }
    for (int i = 0; i < 50; ++i)
      step();
  });
}

TEST_F(StartBoundsTest, TenantThatWasBlockedNeitherCatchesUpNorFallsBehind) {
  for_each_seed([this] {
    const auto how = below(4);
    const auto shares_key = below(2) == 0;
    const auto own_limit = below(2) == 0 ? 5U : 100U;
    constexpr size_t bound = 8; // two for each tenant
    set_gate("tenant", true);
    for (const std::string tenant : {"blocked", "busy", "other"}) {
      auto& spec = add("tenant " + tenant, tenant, 30, bound).spec;
      spec.on_closed_gate = gate_policy::wait;
      if (tenant == "blocked" && how == 2)
        spec.required_gates = {"tenant"};
      if (tenant == "other" && !shares_key)
        continue;
      spec.concurrency = {tenant, own_limit};
      if (shares_key)
        spec.further.set(more_concurrency, {{"all", 2}});
    }
    add("a newcomer", "new", 0, bound).is_steady = false;
    add("a free task of the blocked tenant", "blocked", 0, bound).is_steady = false;
    open(1);
    for (int i = 0; i < 90; ++i) {
      if (i == 3 || i == 60)
        block(sources[0], i == 3, how);
      if ((i == 10 && how != 3) || i == 61) // a paused tenant has no free task
        arrive(sources[i == 10 ? 4 : 3], 1);
      step();
    }
  });
}

TEST_F(StartBoundsTest, ClassThatRunsElsewhereMovesNobodysTurn) {
  for_each_seed([this] {
    add("the backlog", "big", 40, 4);
    auto& elsewhere = add("the other class", "big", 0, 4);
    elsewhere.spec.subsystem = "fast";
    add("a newcomer", "new", 0, 4).spec.subsystem = sources[0].spec.subsystem = "slow";
    arrive(sources[0], 40);
    pool = play({"noop", "here", 1, true}, {"slow"});
    const auto fast = play({"noop", "here", 4, true}, {"fast"});
    submit_many(1 + below(60), [&](task_spec& x, size_t) { x = elsewhere.spec; });
    EXPECT_FALSE(run_all(fast).empty());
    arrive(sources[2], 3);
    for (int i = 0; i < 20; ++i)
      step();
    // Now the class that is ahead has to share the worker of the one that lags.
    caf::anon_send_exit(fast, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(pool, caf::exit_reason::user_shutdown);
    advance(6s);
    running.clear();
    elsewhere.spec.fairness_key = "third";
    arrive(elsewhere, 3);
    pool = offer("noop", 1);
    for (int i = 0; i < 20; ++i)
      step();
  });
}

TEST_F(StartBoundsTest, LaggingClassesHideNoOtherFromANewLeader) {
  begin(1);
  const auto backlog = 3 * scheduling.waiting.ready.window;
  for (const std::string name : {"slow", "slower", "fast"}) {
    auto& x = add("class " + name, name, 0, 4);
    x.spec.subsystem = name;
    x.is_steady = false;
  }
  arrive(sources[0], backlog);
  for (const size_t i : {1, 2}) { // its own worker moves the class's positions behind all tasks of the one before
    const auto ahead = (i + 1) * backlog;
    arrive(sources[i], ahead + backlog);
    const auto own = play(pool_offer{"noop", "here", 1, true}, {sources[i].spec.subsystem});
    for (size_t n = 0; n < ahead; ++n)
      finish(take_assigned(own).at(0));
    caf::anon_send_exit(own, caf::exit_reason::remote_link_unreachable);
    settle();
    advance(10s);
  }
  crash(memory_store::survival::all);
  start();
  advance(10s);
  pool = offer("noop", 1);
  for (int i = 0; i < 20; ++i)
    step();
  EXPECT_LT(sources[0].waiting, backlog);
}

TEST_F(StartBoundsTest, KeyThatIsReplacedAllTheTimeStartsWhenItsFirstTaskWould) {
  for_each_seed([this] {
    const auto limit = static_cast<uint32_t>(below(3)); // 0: none
    const auto backlog = 4 + below(6);
    add("the backlog", "", backlog, 2);
    auto& debounce = add("the unique key", "", 0, backlog + 6);
    debounce.is_steady = false;
    debounce.spec.unique_key = "search";
    const auto tick = milliseconds{scheduling.waiting.ready.ageing_step} / 10;
    debounce.spec.further.set(on_conflict, {conflict_policy::replace, 3 * tick});
    for (auto& x : sources)
      x.spec.concurrency = limit > 0 ? concurrency_limit{"index", limit} : concurrency_limit{};
    open(1);
    for (int i = 0; i < 50; ++i) {
      if (i % 2 == 0) {
        debounce.spec.scheduled_at = time() + tick / 2;
        arrive(debounce, 1);
        debounce.waiting = 1;
      }
      step();
    }
  });
}

TEST_F(StartBoundsTest, SmallerNumberOfAKeyIsNotStarvedByALargerOne) {
  for_each_seed([this] {
    const auto small = static_cast<uint32_t>(1 + below(2));
    const auto large = static_cast<uint32_t>(4 + below(3));
    auto& older = add("the smaller number", "", 8, large);
    older.spec.concurrency = {"plan", small};
    older.is_steady = false;
    add("the larger number", below(2) == 0 ? "" : "other", 8, 8).spec.concurrency = {"plan", large};
    open(10);
    for (int i = 0; i < 60; ++i) {
      step();
      ASSERT_LE(running.size(), large);
    }
    EXPECT_EQ(older.waiting, 0U);
    EXPECT_EQ(running.size(), large) << "the reservations have ended";
  });
}

TEST_F(StartBoundsTest, LargerNumberGetsSeveralStartsForEachOfASmallerOneThatTenantsShare) {
  constexpr size_t backlog = 100;
  begin(3);
  pool = offer("noop", 10);
  for (const uint32_t limit : {2, 10})
    for (int i = 0; i < 5; ++i) {
      auto& x = add("a backlog", std::to_string(sources.size()), 0, SIZE_MAX - 1);
      x.spec.concurrency = {"database", limit};
      x.is_steady = false;
      arrive(x, backlog);
      advance(1ms);
    }
  for (int i = 0; i < 200; ++i)
    step(10ms);
  std::map<uint32_t, size_t> starts;
  for (const auto& x : sources)
    starts[x.spec.concurrency.limit] += backlog - x.waiting;
  EXPECT_GE(starts[2], 20U);
  EXPECT_GE(starts[10], 2 * starts[2]);
}

TEST_F(StartBoundsTest, GroupThatFillsItsOwnNumberReservesNothing) {
  begin(3);
  auto& import = add("the import", "", 8, 0).spec;
  import.concurrency = {"database", 2};
  import.importance = priority::background;
  auto& requests = add("the requests", "", 0, 0);
  requests.spec.concurrency = {"database", 10};
  requests.spec.importance = priority::high;
  requests.is_steady = false;
  open(10);
  for (size_t n = 1; n <= 8; ++n) {
    arrive(requests, 1);
    observe();
    ASSERT_EQ(running.size(), 2 + n);
  }
}

// The sizes are groups of the limit, which wakes only some of them at once.
TEST_F(StartBoundsTest, TenantWithManySizesHidesNoOtherUnderALimit) {
  begin(3);
  for (uint64_t size = 1; size <= 41; ++size) {
    auto& spec = add("a size", size <= 40 ? "large" : "small", 3, size <= 40 ? SIZE_MAX - 1 : 6).spec;
    spec.resources.memory_mb = size;
    spec.concurrency = {"api", 2};
  }
  open(100);
  for (int i = 0; i < 40; ++i)
    step();
}

// Each further tenant has a size of its own or shares one, and the busy tenants have more sizes than the limit wakes.
TEST_F(StartBoundsTest, TenantsWithManySizesHideNoneThatHasOnlyOne) {
  constexpr size_t tenants = 10;
  constexpr uint64_t sizes = 30;
  begin(3);
  for (size_t i = 0; i < tenants; ++i)
    for (uint64_t size = 0; size < sizes; ++size)
      add("a size", std::to_string(i), 1, SIZE_MAX - 1).spec.resources.memory_mb = size;
  add("the tenant with a shared size", "shared", 3, 3 * (tenants + 2));
  add("the tenant with its own size", "own", 3, 3 * (tenants + 2)).spec.resources.memory_mb = sizes;
  for (auto& x : sources)
    x.spec.concurrency = {"api", 2};
  open(100);
  for (size_t i = 0; i < 20 * tenants; ++i)
    step(1ms);
}

// All tasks need the database, and the exports need an API as well. The newcomer has only exports.
TEST_F(StartBoundsTest, OlderTasksOfOtherTenantsUnderOneLimitDoNotHoldUpATaskWithTwo) {
  for (const size_t tenants : {1, 20}) {
    begin(3);
    const auto three_rounds = 3 * (tenants + 1);
    for (size_t i = 0; i < tenants; ++i)
      add("a backlog", std::to_string(i), 10, three_rounds);
    for (size_t i = 0; i < tenants; ++i)
      add("exports", std::to_string(i), 3, SIZE_MAX - 1).spec.further.set(more_concurrency, {{"api", 3}});
    auto& newcomer = add("the newcomer", "new", 0, three_rounds);
    newcomer.spec.further.set(more_concurrency, {{"api", 3}});
    for (auto& x : sources)
      x.spec.concurrency = {"database", 2};
    open(10);
    step();
    arrive(newcomer, 3);
    for (size_t i = 0; i < 3 * three_rounds; ++i)
      step();
  }
}

// Hardly any time passes, so the limit's groups stay narrow. The sizes are its groups. Each offered task competes for a
// slot with its tenant's plain tasks, except those of the newcomer.
TEST_F(StartBoundsTest, TenantsThatWaitForSlotsHideNoOtherUnderALimitThatIsOftenFull) {
  constexpr size_t tenants = 16;
  constexpr size_t three_rounds = 3 * (tenants + 1);
  for (const uint64_t sizes : {1, 10}) {
    SCOPED_TRACE(std::to_string(sizes) + " sizes");
    begin(3);
    for (size_t i = 0; i < tenants; ++i) {
      add("plain tasks", std::to_string(i), 3, SIZE_MAX - 1);
      for (uint64_t size = 0; size < sizes; ++size) {
        auto& spec = add("exports", std::to_string(i), 2, SIZE_MAX - 1).spec;
        spec.concurrency = {"database", 2};
        spec.resources.memory_mb = size;
      }
    }
    auto& newcomer = add("the newcomer", "new", 3, three_rounds);
    newcomer.spec.concurrency = {"database", 2};
    open(3);
    observe();
    auto has_key = [](const assignment& x) { return !x.task.spec->concurrency.key.empty(); };
    for (size_t i = 0; i < 4 * three_rounds; ++i) {
      newcomer.is_blocked =
        std::count_if(running.begin() + 1, running.end(), has_key) == 2; // once the oldest has ended
      step(1ms);
    }
  }
}

TEST_F(StartBoundsTest, YoungTaskOfAnotherTenantDoesNotEndTheShareOfAnAgedBacklog) {
  for (const auto limit : {0U, 2U}) {
    begin(3);
    auto& import = add("the import", "large", 50, 50);
    auto& young = add("the young task", "small", 0, 50);
    young.is_steady = import.is_steady = false;
    add("the urgent tasks", "urgent", 0, 50).spec.importance = priority::high;
    for (auto& x : sources)
      x.spec.concurrency = limit > 0 ? concurrency_limit{"database", limit} : concurrency_limit{};
    arrive(import, 50);
    advance(2 * scheduling.waiting.ready.ageing_step);
    arrive(sources[2], 5);
    pool = offer("noop", 2);
    for (int i = 0; i < 30; ++i) {
      if (i % 10 == 5)
        arrive(young, 1);
      observe();
      finish(running.at(0));
      running.pop_front();
    }
    EXPECT_LE(import.waiting, 42U) << "limit " << limit;
  }
}

TEST_F(StartBoundsTest, LostOrReleasedAttemptKeepsItsPosition) {
  for_each_seed([this] {
    const auto limit = static_cast<uint32_t>(below(3)); // 0: none
    for (const std::string tenant : {"a", "b"})
      add("tenant " + tenant, tenant, 5, 5).spec.concurrency =
        limit > 0 ? concurrency_limit{"account", limit} : concurrency_limit{};
    open(1);
    for (int i = 0; i < 10; ++i) {
      step();
      interrupt();
    }
  });
}

} // namespace overwatch::test
