// The start order of docs/flow-control.md as a user sees it: default settings, standing backlogs, and nothing but the
// submits and the starts. OVERWATCH_SCHEDULING_SEEDS=FIRST-LAST runs other seeds.

#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/scheduling/scheduling_model.hpp"
#include "tests/support/numbered_accounts.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <deque>
#include <iostream>
#include <random>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class StartRuleTest : public control_node {
protected:
  static constexpr milliseconds tick{150};
  static constexpr milliseconds longest_task{1'000};
  static constexpr milliseconds time_to_live{700};
  static constexpr milliseconds rate_delay{50}; // the manual allows 1/64 of the period
  static constexpr uint32_t many_workers = 40;
  static constexpr uint32_t many_types = 30;
  static constexpr uint32_t many_keys = 1'000;
  static constexpr uint64_t large_every = 10; // seeds
  static constexpr uint64_t transfers_every = 5;

  struct waiting_task {
    task_id id;
    timestamp submitted;
    concurrency_limit host{}; // one of many keys that tenants share
    std::vector<std::string> accounts{};
  };

  // Tasks that are alike. Their name is the position of their source.
  struct source {
    task_spec spec;
    milliseconds duration{0};
    bool is_stream = false; // a task arrives at each tick; otherwise, one arrives for each start
    bool expires = false;
    bool locks_records = false;
    bool cancels_import = false;
    uint32_t hosts = 0;                          // its tasks go round so many of them
    size_t backlog = 0;                          // 0: a small one
    std::optional<numbered_accounts> accounts{}; // its tasks are transfers
    size_t arrived = 0;
    std::deque<waiting_task> waiting{};
    std::optional<waiting_task> expiring{}; // the last one that has left `waiting`, up to 1 ms before its deadline
    size_t started = 0;
    size_t passed = 0; // the starts of other tenants that it could have had, since its tenant's last one
  };

  struct worker {
    uint32_t slots = 0;               // of each type
    uint32_t concurrency = 0;         // 0: no bound
    std::vector<std::string> types{}; // empty: the usual ones
    std::map<std::string, pool_actor> pools{};
  };

  struct attempt {
    assignment given;
    source* from = nullptr;
    const worker* on = nullptr;
    timestamp ends;
  };

  uint32_t below(size_t n) { return static_cast<uint32_t>(engine() % n); }

  // -- the scenario

  void draw_limits(source& x, bool is_urgent) {
    const auto kind = has_limits ? below(8) : 7;
    if (kind < 3 || (kind == 3 && !is_urgent))
      x.spec.concurrency = database;
    if ((kind == 3 || kind == 4) && !is_urgent)
      x.spec.rate = mail;
    if (kind == 2 || kind == 5) {
      const concurrency_limit own{"tenant " + x.spec.fairness_key, 2};
      if (kind == 2)
        x.spec.further.set(more_concurrency, {own});
      else
        x.spec.concurrency = own;
    }
    x.locks_records = has_limits && below(5) == 0;
  }

  source& add_source(const std::string& tenant, priority importance) {
    auto& x = sources.emplace_back();
    x.spec.name = std::to_string(sources.size() - 1);
    x.spec.task_type = types[below(types.size())];
    x.spec.fairness_key = tenant;
    x.spec.importance = importance;
    x.spec.resources.memory_mb = has_sizes ? 20 * below(3) : 0;
    draw_limits(x, importance == priority::high);
    return x;
  }

  void draw_scenario() {
    types = {"noop", "other", "nobody"};
    types.resize(1 + below(3));
    has_limits = below(3) > 0;
    has_sizes = below(2) == 0;
    database = {"database", 1 + below(4)};
    mail = {"mail", 2 + below(6), 1s};
    const auto tenants = 2 + below(4);
    const auto backlog_priority = below(4) == 0 ? priority::low : priority::normal;
    for (auto n = tenants + below(4); n > 0; --n) {
      auto& x = add_source(std::to_string(n <= tenants ? n : 1 + below(2)), backlog_priority);
      x.duration = 50ms + 1ms * below((longest_task - 50ms).count());
      x.is_stream = x.expires = below(6) == 0;
      x.cancels_import = !x.expires && below(4) == 0;
    }
    if (below(2) == 0) {
      urgent = &add_source("urgent", priority::high);
      urgent->duration = 10ms;
      urgent->is_stream = true;
    }
    for (auto n = 1 + below(2); n > 0; --n)
      workers.push_back(below(2) == 0 ? worker{10, 1 + below(4)} : worker{1 + below(3), 0});
  }

  // Tenants 1 and 2 also have work of this kind, which must change nobody's share of anything else.
  source& add_bulk_source(const std::string& tenant, const std::string& task_type, size_t backlog) {
    auto& x = sources.emplace_back();
    x.spec.name = std::to_string(sources.size() - 1);
    x.spec.task_type = task_type;
    x.spec.fairness_key = tenant;
    x.spec.importance = sources.front().spec.importance;
    x.duration = 200ms + 1ms * below(200);
    x.backlog = backlog;
    return x;
  }

  void draw_many_workers() {
    for (const auto* tenant : {"1", "2"})
      add_bulk_source(tenant, bulk_type(0), 60);
    workers.insert(workers.end(), many_workers, worker{1, 0, {bulk_type(0)}});
  }

  void draw_many_types() {
    auto& on = workers.emplace_back(worker{1, below(2) == 0 ? 0U : 20U});
    for (uint32_t n = 0; n < many_types; ++n) {
      on.types.push_back(bulk_type(n));
      add_bulk_source("1", bulk_type(n), 2);
      if (n % 10 == 0)
        add_bulk_source("2", bulk_type(n), 2);
    }
  }

  // A third tenant has only one of the hosts.
  void draw_many_keys() {
    host_limit = 1 + below(2);
    has_host_rate = below(3) == 0;
    for (const auto* tenant : {"1", "2"})
      add_bulk_source(tenant, types.front(), many_keys).hosts = many_keys;
    add_bulk_source("crawler", types.front(), 10).hosts = 1;
  }

  void draw_transfers() {
    auto& x = add_bulk_source("bank", bulk_type(0), 30);
    x.accounts.emplace(x.spec, [this](size_t n) { return below(n); });
    workers.push_back({1 + below(8), 0, {bulk_type(0)}});
  }

  static std::string bulk_type(uint32_t n) { return "bulk" + std::to_string(n); }

  concurrency_limit host_of(const source& x, size_t n) const {
    return x.hosts > 0
             ? concurrency_limit{"host " + std::to_string(x.hosts > 1 ? n % x.hosts : many_keys / 2), host_limit}
             : concurrency_limit{};
  }

  void arrive(source& x, size_t count) {
    std::deque<std::vector<std::string>> locks;
    const auto ids = submit_many(count, [&](task_spec& spec, size_t n) {
      spec = x.spec;
      if (x.hosts > 0)
        spec.concurrency = host_of(x, x.arrived + n);
      if (x.hosts > 0 && has_host_rate) // it is never reached
        spec.rate = {spec.concurrency.key, 1'000, 1s};
      if (x.expires)
        spec.deadline = time() + time_to_live;
      if (x.locks_records)
        spec.resources.exclusive = {"record " + std::to_string(++records)};
      if (x.accounts)
        x.accounts->draw(spec);
      locks.push_back(x.accounts ? spec.resources.exclusive : std::vector<std::string>{});
    });
    for (const auto& id : ids) {
      const auto& task = x.waiting.emplace_back(waiting_task{id, time(), host_of(x, x.arrived++), locks.front()});
      locks.pop_front();
      if (x.hosts > 0)
        waiting_at_host[task.host.key].insert(id);
    }
  }

  // The last task of the import stays.
  void cancel_import(source& x) {
    propose_request request;
    for (; x.waiting.size() > 1; x.waiting.pop_front())
      request.commands.emplace_back(cancel_command{x.waiting.front().id, "the wrong file"});
    ask<propose_reply>(links.scheduler, request);
    observe();
    arrive(x, 4);
    observe();
  }

  void attach_workers() {
    for (size_t i = 0; i < workers.size(); ++i)
      for (const auto& task_type : workers[i].types.empty() ? types : workers[i].types) {
        pool_offer first{task_type, "here", workers[i].slots, true};
        first.name = "here:worker" + std::to_string(i);
        workers[i].pools[task_type] = play(std::move(first), {}, workers[i].concurrency);
        observe();
      }
  }

  // `is_large`: it also has many workers, types or keys.
  void run_seed(uint64_t seed, bool is_large = false, bool has_transfers = false) {
    crash(memory_store::survival::all);
    db = std::make_unique<memory_store>();
    engine.seed(seed);
    sources.clear();
    workers.clear();
    running.clear();
    rate_starts.clear();
    history.clear();
    urgent = nullptr;
    replication.standalone = true;
    waiting_at_host.clear();
    for (uint32_t n = 0; n < many_types; ++n)
      gateway_settings.task_types.insert(bulk_type(n));
    start();
    draw_scenario();
    if (is_large)
      (this->*std::array{&StartRuleTest::draw_many_workers, &StartRuleTest::draw_many_types,
                         &StartRuleTest::draw_many_keys}[seed / large_every % 3])();
    if (has_transfers)
      draw_transfers();
    for (auto& x : sources) {
      note(describe(x));
      if (!x.is_stream)
        arrive(x, x.backlog > 0 ? x.backlog : x.cancels_import ? 40 : 5 + below(20));
    }
    const auto is_aged = below(2) == 0;
    advance(is_aged ? 4 * scheduling.waiting.ready.ageing_step : 1s);
    attach_workers();
    auto next_tick = time();
    for (int step = 0; step < (is_large && waiting_at_host.empty() ? 800 : 160) && !HasFailure(); ++step) {
      for (auto& x : sources)
        if (x.cancels_import && step == 20)
          cancel_import(x);
      take_step(next_tick);
    }
    auto has_started = [&](const source& x) { return &x != urgent && x.started > 0; };
    EXPECT_TRUE(std::ranges::any_of(sources, has_started));
    if (HasFailure())
      std::cout << history;
  }

  void take_step(timestamp& next_tick) {
    auto ends_first = [](const attempt& x, const attempt& y) { return x.ends < y.ends; };
    const auto first = std::ranges::min_element(running, ends_first);
    if (first != running.end() && first->ends <= next_tick) {
      const auto position = first - running.begin(); // `wait_until` appends the attempts that start meanwhile
      wait_until(first->ends);
      const auto ended = std::move(running[static_cast<size_t>(position)].given);
      running.erase(running.begin() + position);
      finish(ended);
      observe();
      return;
    }
    wait_until(std::exchange(next_tick, next_tick + tick));
    for (auto& x : sources)
      if (x.is_stream) {
        arrive(x, 1);
        observe();
      }
  }

  void wait_until(timestamp until) {
    advance(std::chrono::ceil<milliseconds>(std::max(until, time()) - time()));
    for (int round = 0; round < 3; ++round) // a timer that is due sets the next one
      advance(0ms);
    observe();
  }

  // -- what a user can work out

  size_t count_running(const std::function<bool(const attempt&)>& counts) const {
    return static_cast<size_t>(std::count_if(running.begin(), running.end(), counts));
  }

  static bool has_key(const task_spec& x, const std::string& key) {
    const auto all = concurrency_limits_of(x);
    return std::ranges::any_of(all, [&](const concurrency_limit& y) { return y.key == key; });
  }

  bool has_free_slot(const worker& on, const std::string& task_type) const {
    if (!on.pools.contains(task_type))
      return false;
    const auto of_type = count_running([&](auto& x) { return x.on == &on && x.from->spec.task_type == task_type; });
    const auto all = count_running([&](auto& x) { return x.on == &on; });
    return of_type < on.slots && (on.concurrency == 0 || all < on.concurrency);
  }

  bool is_full(const concurrency_limit& x) const {
    return count_running([&](auto& y) { return has_key(*y.given.task.spec, x.key); }) >= x.limit;
  }

  // A task of a type without a worker steps aside.
  bool follows_older_task(const source& x, const task_id& id, const concurrency_limit& host) const {
    if (x.hosts > 0) {
      const auto& all = waiting_at_host.at(host.key);
      return host.limit == 1 && !all.empty() && *all.begin() < id;
    }
    return goes_by_arrival(x) && std::ranges::any_of(sources, [&](const source& other) {
             auto serves = [&](const worker& on) { return on.pools.contains(other.spec.task_type); };
             return goes_by_arrival(other) && other.spec.importance == x.spec.importance && !other.waiting.empty() &&
                    other.waiting.front().id < id && std::ranges::any_of(workers, serves);
           });
  }

  static bool share_a_lock(const std::vector<std::string>& x, const std::vector<std::string>& y) {
    return std::find_first_of(x.begin(), x.end(), y.begin(), y.end()) != x.end();
  }

  bool waits_for_an_account(const source& x, const waiting_task& own) const {
    auto is_in_front = [&](const waiting_task& y) { return y.id < own.id && share_a_lock(y.accounts, own.accounts); };
    auto holds = [&](const attempt& y) { return share_a_lock(y.given.task.spec->resources.exclusive, own.accounts); };
    return x.accounts && (std::ranges::any_of(x.waiting, is_in_front) || count_running(holds) > 0);
  }

  bool follows_expiring_task(const source& x, const task_id& id) const {
    return goes_by_arrival(x) && std::ranges::any_of(sources, [&](const source& other) {
             return goes_by_arrival(other) && other.spec.importance == x.spec.importance && other.expiring &&
                    other.expiring->id < id && other.expiring->submitted + time_to_live > time();
           });
  }

  bool could_start(const source& x) const {
    for (const auto& limit : concurrency_limits_of(x.spec))
      if (is_full(limit))
        return false;
    auto is_recent = [&](timestamp started) { return started + mail.per + rate_delay > time(); };
    if (!x.spec.rate.key.empty() && std::count_if(rate_starts.begin(), rate_starts.end(), is_recent) >= mail.limit)
      return false;
    auto is_runnable = [&](const waiting_task& y) {
      return (x.hosts == 0 || !is_full(y.host)) && !follows_older_task(x, y.id, y.host) &&
             !follows_expiring_task(x, y.id) && !waits_for_an_account(x, y);
    };
    return std::ranges::any_of(workers, [&](auto& on) { return has_free_slot(on, x.spec.task_type); }) &&
           std::ranges::any_of(x.waiting, is_runnable);
  }

  static bool competes(const source& x, const attempt& other) {
    const auto& spec = other.from->spec;
    const auto keys = concurrency_limits_of(x.spec);
    return x.spec.task_type == spec.task_type ||
           (other.on->concurrency > 0 && other.on->pools.contains(x.spec.task_type)) ||
           (!x.spec.rate.key.empty() && !spec.rate.key.empty()) ||
           std::ranges::any_of(keys, [&](const auto& key) { return has_key(spec, key.key); });
  }

  // Under a shared limit of 1, the rule is arrival instead of turns.
  bool goes_by_arrival(const source& x) const { return database.limit == 1 && has_key(x.spec, database.key); }

  // -- the checks

  void observe() {
    for (auto arrivals = check_starts(); !arrivals.empty(); arrivals = check_starts())
      for (auto* x : arrivals)
        arrive(*x, 1);
    for (const auto& x : sources)
      EXPECT_FALSE(could_start(x)) << "a slot idles beside source " << x.spec.name;
    if (urgent != nullptr && !urgent->waiting.empty()) {
      EXPECT_LE(time() - std::max(urgent->waiting.front().submitted, urgent_key_taken), 4 * longest_task)
        << "urgent tasks wait for the backlog";
    }
  }

  // Returns the sources that get a new task.
  std::vector<source*> check_starts() {
    std::vector<source*> could_have;
    for (auto& x : sources) {
      while (x.expires && !x.waiting.empty() && x.waiting.front().submitted + time_to_live <= time() + 1ms) {
        x.expiring = x.waiting.front();
        x.waiting.pop_front();
      }
      if (x.waiting.empty())
        x.passed = 0;
      if (could_start(x))
        could_have.push_back(&x);
    }
    const auto first_new = running.size();
    for (const auto& on : workers)
      for (const auto& [task_type, pool] : on.pools)
        for (auto& given : take_assigned(pool))
          begin_attempt(std::move(given), on);
    const std::vector<attempt> started{running.begin() + static_cast<ptrdiff_t>(first_new), running.end()};
    for (auto& x : sources)
      count_passes(x, std::ranges::find(could_have, &x) != could_have.end(), started);
    std::vector<source*> arrivals;
    for (const auto& x : started) {
      const auto& waiting = x.from->waiting;
      const auto& spec = *x.given.task.spec;
      auto is_older = [&](const waiting_task& y) {
        return y.id < spec.id && (x.from->hosts == 0 || y.host.key == spec.concurrency.key) &&
               (!x.from->accounts || share_a_lock(y.accounts, spec.resources.exclusive));
      };
      EXPECT_TRUE(std::ranges::none_of(waiting, is_older))
        << "source " << spec.name << " has started a task before an older one";
      EXPECT_FALSE(follows_older_task(*x.from, spec.id, spec.concurrency))
        << "source " << spec.name << " has passed an older task under a lock";
      if (!x.from->is_stream)
        arrivals.push_back(x.from);
    }
    return arrivals;
  }

  void begin_attempt(assignment given, const worker& on) {
    auto& from = sources.at(std::stoul(given.task.spec->name));
    EXPECT_TRUE(has_free_slot(on, from.spec.task_type)) << "a worker gets more than it can start";
    note("start of source " + from.spec.name + ", tenant " + from.spec.fairness_key);
    const auto id = given.task.spec->id;
    std::erase_if(from.waiting, [&](const waiting_task& x) { return x.id == id; });
    ++from.started;
    if (from.hosts > 0)
      waiting_at_host.at(given.task.spec->concurrency.key).erase(id);
    // Priority decides only among the tasks that can start, so the urgent task does not get a key while it has no slot.
    if (urgent != nullptr && &from != urgent && has_key(urgent->spec, database.key) &&
        has_key(from.spec, database.key) &&
        std::ranges::none_of(workers, [&](auto& x) { return has_free_slot(x, urgent->spec.task_type); }))
      urgent_key_taken = time();
    if (!from.spec.rate.key.empty())
      rate_starts.push_back(given.started_at);
    running.push_back({std::move(given), &from, &on, time() + from.duration});
  }

  void count_passes(source& x, bool could_have_started, const std::vector<attempt>& started) {
    std::set<std::string> tenants;
    for (const auto& other : sources)
      if (other.spec.importance == x.spec.importance)
        tenants.insert(other.spec.fairness_key);
    auto has_had_its_turn = false;
    for (const auto& other : started) {
      if (other.from->spec.importance != x.spec.importance || !competes(x, other))
        continue;
      has_had_its_turn = has_had_its_turn || other.from->spec.fairness_key == x.spec.fairness_key;
      x.passed += could_have_started ? 1 : 0;
    }
    if (has_had_its_turn)
      x.passed = 0;
    EXPECT_LE(x.passed, 3 * tenants.size()) << "source " << x.spec.name << " has waited for three rounds";
  }

  static std::string describe(const source& x) {
    auto text = fmt::format("source {}: tenant {} {} {} {} MiB {} ms{}{}{} {}", x.spec.name, x.spec.fairness_key,
                            x.spec.task_type, name_of(x.spec.importance), x.spec.resources.memory_mb,
                            x.duration.count(), x.expires ? " expires" : "", x.locks_records ? " locks" : "",
                            x.cancels_import ? " cancels" : "", x.spec.rate.key);
    for (const auto& limit : concurrency_limits_of(x.spec))
      text += fmt::format(" {}={}", limit.key, limit.limit);
    return text;
  }

  void note(const std::string& text) {
    history += fmt::format("{} {}\n", time().time_since_epoch() / 1ms % 1'000'000, text);
  }

  std::mt19937_64 engine;
  std::vector<std::string> types;
  bool has_limits = false;
  bool has_sizes = false;
  concurrency_limit database;
  rate_limit mail;
  uint32_t host_limit = 1;
  bool has_host_rate = false;
  std::map<std::string, std::set<task_id>> waiting_at_host;
  std::deque<source> sources;
  source* urgent = nullptr; // needs a fifteenth of one slot
  timestamp urgent_key_taken;
  std::vector<worker> workers;
  std::vector<attempt> running;
  std::vector<timestamp> rate_starts;
  uint64_t records = 0;
  std::string history; // printed after a failure
};

} // namespace

TEST_F(StartRuleTest, TenantsGetTheirTurnsNoSlotIdlesAndUrgentWorkKeepsUp) {
  const auto [first, last] = scheduling_seeds(30, 300);
  for (auto seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    run_seed(seed, seed % large_every == 0, seed % transfers_every == 1);
  }
}

TEST_F(StartRuleTest, TypesOfATenantTakeTurnsOnAWorkerWithABoundAndEarnItNoFurtherStarts) {
  start();
  types = {"noop", "other", "nobody"};
  for (const auto& [tenant, task_type] : {std::pair{"a", "noop"}, {"a", "other"}, {"a", "nobody"}, {"b", "noop"}}) {
    auto& x = add_source(tenant, priority::normal);
    x.spec.task_type = task_type;
    x.duration = 100ms;
    arrive(x, 50);
  }
  workers.push_back({10, 1});
  attach_workers();
  auto next_tick = time();
  for (int step = 0; step < 200 && sources.back().started < 18; ++step)
    take_step(next_tick);
  for (size_t i = 0; i < types.size(); ++i)
    EXPECT_NEAR(static_cast<double>(sources[i].started), 6, 1) << history;
}

// Each tenant has queued its whole backlog before the next one, and has all types.
class SharedKeyTest : public StartRuleTest, public testing::WithParamInterface<std::array<uint32_t, 4>> {
protected:
  static constexpr size_t rounds = 20;

  void queue_backlogs(size_t tasks_per_type) {
    const auto [tenants, type_count, limit, concurrency] = GetParam();
    auto& on = workers.emplace_back(worker{10, concurrency});
    for (uint32_t n = 0; n < type_count; ++n)
      gateway_settings.task_types.insert(on.types.emplace_back(bulk_type(n)));
    replication.standalone = true; // the newest format is in effect at once
    start();
    database = {"database", limit};
    types = {"noop"};
    for (uint32_t tenant = 0; tenant < tenants; ++tenant)
      add_tenant(tenant, type_count, std::max(2 * rounds, tasks_per_type * type_count));
  }

  void add_tenant(uint32_t tenant, uint32_t type_count, size_t tasks) {
    const auto first = sources.size();
    for (uint32_t n = 0; n < type_count; ++n) {
      auto& x = add_source(std::to_string(tenant), priority::normal);
      x.spec.task_type = bulk_type(n);
      x.spec.concurrency = database;
      x.duration = 50ms + 1ms * below(10);
    }
    for (size_t i = 0; i < tasks; ++i)
      arrive(sources[first + i % type_count], 1);
  }

  // Returns the starts of each tenant, once there are so many in all.
  std::map<std::string, size_t> run_until(size_t total) {
    auto next_tick = time();
    std::map<std::string, size_t> starts;
    for (size_t all = 0; all < total && !HasFailure();) {
      take_step(next_tick);
      starts.clear();
      all = 0;
      for (const auto& x : sources) {
        starts[x.spec.fairness_key] += x.started;
        all += x.started;
      }
    }
    return starts;
  }
};

TEST_P(SharedKeyTest, ATenantsShareDoesNotDependOnItsTypes) {
  const auto [tenants, type_count, limit, concurrency] = GetParam();
  queue_backlogs(1);
  add_tenant(tenants, 1, std::max<size_t>(2 * rounds, type_count));
  attach_workers();
  for (const auto& [tenant, count] : run_until(rounds * (tenants + 1)))
    EXPECT_NEAR(static_cast<double>(count), rounds, 2) << "tenant " << tenant;
}

// The worker is as full as the limit, so the offers of the first tenants are never refused.
class FullWorkerTest : public SharedKeyTest {};

TEST_P(FullWorkerTest, OldOffersHideNoLaterTenantWithOneType) {
  const auto tenants = GetParam()[0];
  queue_backlogs(6);
  attach_workers();
  run_until(rounds);
  add_tenant(tenants, 1, 2 * rounds);
  const auto starts = run_until(rounds + rounds * (tenants + 1));
  EXPECT_NEAR(static_cast<double>(starts.at(std::to_string(tenants))), rounds, 3);
}

INSTANTIATE_TEST_SUITE_P(TenantsTypesLimitAndConcurrency, FullWorkerTest,
                         testing::Values(std::array{3U, 30U, 4U, 4U}, std::array{3U, 10U, 4U, 4U}));

INSTANTIATE_TEST_SUITE_P(TenantsTypesLimitAndConcurrency, SharedKeyTest,
                         testing::Values(std::array{10U, 10U, 4U, 0U}, std::array{15U, 3U, 8U, 10U},
                                         std::array{10U, 20U, 4U, 5U}, std::array{2U, 100U, 4U, 0U},
                                         std::array{3U, 30U, 4U, 4U}, std::array{3U, 10U, 10U, 10U},
                                         std::array{3U, 18U, 5U, 4U}));

// Each found a fault under a limit: a task lost its slot to a lower priority or to a start that was then refused,
// offered tasks expired before their turn, a turn went to the holder of a lock or was lost between two limits, a task
// passed its line or was refused without end, and tenants were hidden behind another limit, an earlier offer, a lock or
// a line, a task with two limits lost every slot to a backlog under one of them, a contested task lost every race
// to its own tenant, a freed slot and a freed limit always went to two other tenants, one limit of a task was
// always taken in the entry that freed its other one, and an offer that never got a slot hid its group's other tenant.
TEST_F(StartRuleTest, SeedsThatFoundFaultsPass) {
  for (const uint64_t seed : {70, 110, 259, 645, 864, 1216, 1382, 10002, 20097, 32228, 40323, 40678, 50351, 614001246,
                              105000878, 105001879, 270104631, 247910041, 266829824}) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    run_seed(seed);
  }
}

} // namespace overwatch::test
