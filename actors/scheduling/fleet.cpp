#include "actors/scheduling/fleet.hpp"

#include "actors/state/documents/gate_setting.hpp"

#include <algorithm>

namespace overwatch {

namespace {

/// Whether a user named a node or a label. Required gates appear as labels, too.
bool is_placed(const ready_key& task) {
  auto is_label = [](const auto& label) { return label.first.rfind(gate_nodes_prefix, 0) != 0; };
  return task.where &&
         (!task.where->node.empty() || std::any_of(task.where->labels.begin(), task.where->labels.end(), is_label));
}

enum class capacity_kind : uint8_t { slots, concurrency, node_limit, resources };

fleet::capacity_id capacity_id_of(capacity_kind kind, uint64_t number) {
  return number << 2 | static_cast<uint64_t>(kind);
}

uint32_t free_slots_of(const fleet::pool& x) { return x.usable_slots() - std::min(x.usable_slots(), x.work.busy); }

template <class Each>
void for_each_share(fleet::pool& x, Each each) {
  each(x.work.aged);
  each(x.host->work.aged);
  if (x.owner)
    each(x.owner->work.aged);
}

} // namespace

fleet::address address_of(const caf::actor_addr& x) { return x ? fleet::address{x.id(), x.node()} : fleet::address{}; }

void fleet::start_over() {
  paused_.clear(); // the settings are read again
  exclusions_ = {};
  constraints_ = {};
  failures_ = {};
  removed_.clear();
  timed_drains_.clear();
  content_pools_ = 0;
  ++changes_;
  for (auto& [who, pool] : pools_) {
    pool->work = {};
    note_slots(*pool);
  }
  for (auto& [name, node] : nodes_)
    node.work = {};
  for (const auto& [id, known] : programs_)
    if (auto owner = known.lock()) {
      owner->work = {};
      if (owner->machine)
        owner->machine->work = {};
    }
}

// -- who is there --------------------------------------------------------------

bool fleet::add(const pool_actor& handle, const address& who, const pool_offer& x,
                const std::vector<std::string>& subsystems, const worker_capacity& capacity) {
  auto [i, fresh] = pools_.try_emplace(who);
  if (!fresh)
    return false;
  i->second = std::make_unique<pool>();
  auto& added = *i->second;
  ++changes_;
  added.who = who;
  added.number = ++last_number_;
  added.handle = handle;
  added.task_type = x.task_type;
  added.name = x.name.empty() ? x.task_type : x.name;
  added.kind = kind_of_pool(x.task_type, x.name);
  added.prefetch = prefetch_of(added.name);
  added.worker = identity_of(added.name);
  if (failover_terms_of(added.name))
    added.remote = failed_workers::hash_of(added.name);
  apply_exclusions(added);
  added.host = &at(x.node);
  ++added.host->pools;
  server_pools_[who] = &added;
  added.subsystems.insert(subsystems.begin(), subsystems.end());
  if (!node_of_worker(added.name).empty()) {
    auto& known = programs_[added.name];
    added.owner = known.lock();
    if (!added.owner) {
      known = added.owner = std::make_shared<program>();
      added.owner->number = ++last_number_;
      added.owner->labels = capacity.labels;
      if (capacity.memory_mb) {
        (added.owner->machine = node{})->memory_mb = *capacity.memory_mb;
        added.owner->machine->number = ++last_number_;
      }
    }
    added.owner->concurrency = capacity.concurrency;
    added.owner->pools.push_back(&added);
  }
  pools_of_type_[x.task_type].push_back(&added);
  auto& by_subsystem = pools_of_subsystem_[x.task_type];
  if (subsystems.empty())
    by_subsystem[{}].push_back(&added);
  for (const auto& subsystem : added.subsystems)
    by_subsystem[subsystem].push_back(&added);
  return true;
}

fleet::pool& fleet::put(const pool_actor& handle, const address& who, const edge_offer& x) {
  auto& host = at(x.pool.node);
  if (!host.session) {
    auto& added = *(pools_[who] = std::make_unique<pool>());
    ++changes_;
    added.who = who;
    added.number = ++last_number_;
    added.handle = handle;
    added.host = &host;
    added.edge = {x.task_types, x.epoch, false, x.remembers_since};
    host.session = &added;
    host.is_edge = true;
    ++host.pools;
    edges_.push_back(&added);
    for (const auto& task_type : x.task_types)
      pools_of_type_[task_type].push_back(&added);
  }
  auto& own = *host.session;
  own.name = x.pool.name;
  update(x.capacity);
  changes_ += own.edge.any_work != x.any_work ? 1 : 0;
  if (std::exchange(own.edge.any_work, x.any_work))
    general_edges_.erase(std::find(general_edges_.begin(), general_edges_.end(), &own));
  if (x.any_work)
    general_edges_.push_back(&own);
  return own;
}

void fleet::set_removed(const std::string& name, bool removed) {
  if (!removed) {
    removed_.erase(name);
    return;
  }
  removed_.insert(name);
  if (auto i = nodes_.find(name); i != nodes_.end() && i->second.is_edge && i->second.pools == 0)
    nodes_.erase(i);
}

bool fleet::update(pool& to, const pool_offer& x) {
  if (x.number < to.offers)
    return false;
  to.offers = x.number;
  to.unanswered = 0;
  to.slots = x.slots;
  to.live = x.live;
  to.shared = x.shared;
  share(to);
  note_slots(to);
  return true;
}

// Every change that can give a pool a free slot ends here.
void fleet::note_slots(const pool& x) {
  if (free_slots_of(x) == 0)
    return;
  if (!x.is_edge())
    types_with_slots_.insert(x.task_type);
  types_with_slots_.insert(x.edge.task_types.begin(), x.edge.task_types.end());
}

void fleet::forget_if_full(const std::string& task_type) {
  const auto& all = pools_of(task_type);
  if (std::none_of(all.begin(), all.end(), [](const pool* x) { return free_slots_of(*x) > 0; }))
    types_with_slots_.erase(task_type);
}

// Every change that can affect `pool::is_content` goes through here.
template <class Change>
void fleet::change_work(pool& x, Change change) {
  const auto was_content = x.is_content();
  change(x.work);
  if (x.is_edge() || x.is_content() == was_content)
    return;
  if (was_content) {
    --x.host->work.content_pools;
    --content_pools_;
  } else {
    ++x.host->work.content_pools;
    ++content_pools_;
  }
}

void fleet::set_agreed(pool& x, bool agreed) {
  change_work(x, [agreed](auto& work) { work.agreed = agreed; });
}

bool fleet::waits_beyond(const std::string& name) const {
  const auto* own = find_node(name);
  const size_t waiting_here = own != nullptr && !own->is_edge ? own->pools - own->work.content_pools : 0;
  return server_pools_.size() - content_pools_ > waiting_here;
}

std::unique_ptr<fleet::pool> fleet::remove(const address& who) {
  auto i = pools_.find(who);
  if (i == pools_.end())
    return nullptr;
  auto gone = std::move(i->second);
  pools_.erase(i);
  ++changes_;
  set_agreed(*gone, false); // its attempts are given back afterwards
  if (gone->owner.use_count() == 1)
    programs_.erase(gone->name);
  auto leave = [&](std::vector<pool*>& siblings) {
    siblings.erase(std::remove(siblings.begin(), siblings.end(), gone.get()), siblings.end());
    return siblings.empty();
  };
  --gone->host->pools;
  if (gone->owner)
    leave(gone->owner->pools);
  if (gone->is_edge()) {
    gone->host->session = nullptr;
    leave(edges_);
    leave(general_edges_);
    for (const auto& task_type : gone->edge.task_types)
      if (leave(pools_of_type_[task_type])) {
        pools_of_type_.erase(task_type);
        types_with_slots_.erase(task_type);
      }
    return gone;
  }
  server_pools_.erase(who);
  if (leave(pools_of_type_[gone->task_type]))
    types_with_slots_.erase(gone->task_type);
  auto& by_subsystem = pools_of_subsystem_[gone->task_type];
  for (auto own = by_subsystem.begin(); own != by_subsystem.end();)
    own = leave(own->second) ? by_subsystem.erase(own) : std::next(own);
  return gone;
}

fleet::pool* fleet::find(const address& who) {
  auto i = pools_.find(who);
  return i != pools_.end() ? i->second.get() : nullptr;
}

void fleet::update(const node_capacity& x) {
  auto& to = at(x.node);
  to.limit = x.max_concurrent_tasks;
  to.cpus = x.cpus;
  auto labels = x.labels;
  to.limit_is_default = labels.erase(std::string{default_limit_label}) > 0;
  changes_ += to.memory_mb != x.memory_mb || to.labels != labels ? 1 : 0;
  to.memory_mb = x.memory_mb;
  to.labels = std::move(labels);
}

bool fleet::update(const slot_share& x, const caf::strong_actor_ptr& keeper) {
  auto& to = at(x.node);
  if (to.shared && to.keeper == keeper && x.number <= to.heard_share)
    return false;
  has_shares_ = true;
  to.shared = true;
  to.keeper = keeper;
  to.heard_share = x.number;
  to.share = x.slots;
  to.all = x.of;
  to.pool_shares.clear();
  for (const auto& part : x.pools)
    to.pool_shares[{part.task_type, part.name}] = part.slots;
  for (auto& [who, pool] : server_pools_)
    if (pool->host == &to) {
      share(*pool);
      note_slots(*pool);
    }
  return true;
}

void fleet::share(pool& x) {
  const auto& shares = x.host->pool_shares;
  auto share = shares.find({x.task_type, x.name});
  x.share = share != shares.end() ? share->second : 0;
}

fleet::node& fleet::at(const std::string& name) {
  auto& result = nodes_[name];
  result.name = name;
  if (result.number == 0)
    result.number = ++last_number_;
  return result;
}

const fleet::node* fleet::find_node(const std::string& name) const {
  auto i = nodes_.find(name);
  return i != nodes_.end() ? &i->second : nullptr;
}

const std::vector<fleet::pool*>& fleet::pools_of(const std::string& task_type) const {
  static const std::vector<pool*> none;
  auto i = pools_of_type_.find(task_type);
  return i != pools_of_type_.end() ? i->second : none;
}

// -- settings ------------------------------------------------------------------

void fleet::set_paused(const std::string& task_type, bool paused) {
  ++changes_;
  if (paused)
    paused_.insert(task_type);
  else
    paused_.erase(task_type);
}

void fleet::set_exclusion(const std::string& key, const std::string& value) {
  ++changes_;
  exclusions_.set(key, value);
  for (auto& [who, pool] : server_pools_)
    apply_exclusions(*pool);
}

void fleet::apply_exclusions(pool& x) const {
  x.work.is_drained = exclusions_.is_drained(x.worker.name);
  x.work.is_retired = exclusions_.is_retired(x.worker.version, x.task_type);
}

void fleet::drain(const std::string& name, std::optional<timestamp> until) {
  ++changes_;
  auto& work = at(name).work;
  work.draining = true;
  work.drain_until = until;
  if (until)
    timed_drains_.insert(name);
  else
    timed_drains_.erase(name);
}

void fleet::end_drain(const std::string& name) {
  ++changes_;
  auto& work = at(name).work;
  work.draining = false;
  work.drain_until.reset();
  timed_drains_.erase(name);
}

void fleet::set_server_removed(const std::string& name, bool removed) {
  auto& x = at(name);
  if (std::exchange(x.work.is_removed, removed) && !removed && x.pools == 0)
    update(node_capacity{name});
}

void fleet::close_gate_on(const std::string& setting, const std::set<std::string>& names) {
  ++changes_;
  for (auto& [name, node] : nodes_)
    node.work.closed_gates.erase(setting);
  for (const auto& name : names)
    at(name).work.closed_gates.insert(setting);
}

bool fleet::must_drain() const {
  return std::any_of(timed_drains_.begin(), timed_drains_.end(), [this](const auto& name) {
    const auto* found = find_node(name);
    return found && found->work.busy > 0;
  });
}

void fleet::move_times(std::chrono::microseconds by) {
  for (auto& [name, node] : nodes_)
    if (node.work.drain_until)
      *node.work.drain_until += by;
  for (auto& [who, pool] : pools_)
    for_each_share(*pool, [](aged_share& x) { x.forget_times(); });
}

// -- who may run what ----------------------------------------------------------

bool fleet::serves(const std::string& task_type, const std::string& subsystem) const {
  auto pools = pools_of_subsystem_.find(task_type);
  if (pools != pools_of_subsystem_.end() && pools->second.count(subsystem) + pools->second.count({}) > 0)
    return true;
  const auto& all = pools_of(task_type);
  return std::any_of(all.begin(), all.end(), [](const auto* x) { return x->is_edge(); });
}

std::set<std::string> fleet::named_subsystems(const std::string& task_type) const {
  std::set<std::string> result;
  if (auto pools = pools_of_subsystem_.find(task_type); pools != pools_of_subsystem_.end())
    for (const auto& [subsystem, own] : pools->second)
      if (!subsystem.empty())
        result.insert(subsystem);
  return result;
}

bool fleet::may_run_on(const ready_key& task, const pool& x) {
  return !x.work.is_drained && (!x.work.is_retired || task.pin) && fits(task, x);
}

bool fleet::fits(const ready_key& task, const pool& x) {
  if (task.pin && *task.pin != x.worker.version)
    return false;
  if (x.is_edge() && !x.edge.any_work && !is_placed(task))
    return false;
  for (const auto& gate : x.host->work.closed_gates)
    if (task.where && task.where->labels.count(gate) > 0)
      return false;
  const auto& labels = x.owner && !x.owner->labels.empty() ? x.owner->labels : x.host->labels;
  return (x.subsystems.empty() || x.subsystems.count(task.subsystem) > 0) &&
         (!task.where || allows(*task.where, x.host->name, labels));
}

bool fleet::has_room(const node& x, const ready_key& task) {
  const auto& demand = task.demand;
  if (!demand.takes_resources())
    return true;
  if (x.work.reserved_for && *x.work.reserved_for != task.id)
    return false;
  constexpr double whole = 1 + 1e-9; // sums of shares
  const auto& held = x.work.held;
  return held.cpu + demand.cpu <= whole && held.io + demand.io <= whole &&
         (demand.memory_mb == 0 || held.memory_mb + demand.memory_mb <= x.memory_mb);
}

bool fleet::has_room(const pool& x, const ready_key& task) {
  if (x.owner && (x.owner->work.suspects > 0 || (task.demand.isolated == isolation::alone && x.owner->work.busy > 0)))
    return false;
  return (!x.host->work.holds.admits_only_undos() || task.is_undo) && has_room(x.machine(), task);
}

// Of those on which the task may run. A task that names an edge node looks at no other pool.
template <class Predicate>
bool fleet::any_pool_for(const std::string& task_type, const ready_key& task, Predicate is_wanted) const {
  auto test = [&](const pool* x) { return may_run_on(task, *x) && is_wanted(*x); };
  if (task.where && !task.where->node.empty()) {
    const auto* named = find_node(task.where->node);
    if (named == nullptr || named->pools == 0)
      return false;
    if (named->session != nullptr && named->pools == 1)
      return named->session->has_type(task_type) && test(named->session);
  }
  const auto& all = pools_of(task_type);
  return std::any_of(all.begin(), all.end(), test);
}

bool fleet::has_pool_for(const std::string& task_type, const ready_key& task) const {
  return any_pool_for(task_type, task, [&](const pool& x) {
    return !x.host->work.draining && task.demand.memory_mb <= x.machine().memory_mb;
  });
}

bool fleet::captures(const task_spec& x) const {
  return !x.snapshot.files.empty() || hooked_types_.count(x.task_type) > 0;
}

uint32_t fleet::limit_of(const node& x) const {
  if (x.shared)
    return x.share;
  return limit_ ? limit_ : x.limit;
}

bool fleet::counts(pool_kind kind, const node& host) const {
  return counts_against_limit(kind, host.limit_is_default && limit_ == 0);
}

uint32_t fleet::load_of(const node& x) const {
  uint32_t load = 0;
  for (size_t i = 0; i < x.work.busy_by_kind.size(); ++i)
    load += counts(static_cast<pool_kind>(i), x) ? x.work.busy_by_kind[i] : 0;
  return load;
}

bool fleet::is_at_node_limit(const pool& x) const {
  return counts(x.kind, *x.host) && load_of(*x.host) >= limit_of(*x.host);
}

bool fleet::pool::has_type(const std::string& x) const {
  return task_type == x || std::find(edge.task_types.begin(), edge.task_types.end(), x) != edge.task_types.end();
}

// An attempt that needs a free slot may reach its worker late, so nothing is prefetched that could take the slot first.
bool fleet::pool::can_take(bool ahead) const {
  if (work.busy >= usable_slots() || (owner && !owner->can_take(ahead, prefetch)))
    return false;
  return work.busy == 0 || work.busy + prefetch < slots || (ahead && work.need_free_slots == 0);
}

// An attempt that waits for a slot of its own type leaves the bound to the other types.
bool fleet::program::can_take(bool ahead, uint32_t prefetch) const {
  if (concurrency == 0 || work.busy < concurrency)
    return true;
  if (prefetch == 0)
    return false;
  if (ahead && work.need_free_slots == 0 && work.busy < concurrency + prefetch)
    return true;
  uint32_t running = 0;
  for (const auto* x : pools)
    running += std::min(x->work.busy, x->real_slots());
  return running < concurrency;
}

bool fleet::is_open(const pool& x, bool ahead) const {
  return x.work.agreed && x.live && x.can_take(ahead) && !is_at_node_limit(x) && !x.host->work.draining &&
         !x.host->work.holds.stops_all_tasks();
}

bool fleet::is_spared(const pool& x, const ready_key& task) const {
  const auto& own = x.work.probation;
  if (!own.is_on || task.pin || (own.may_probe && !std::ranges::contains(failures_.of(task.id), x.remote)))
    return false;
  return any_pool_for(x.task_type, task, [&](const pool& other) {
    return other.live && !other.work.probation.is_on && !other.host->work.draining &&
           task.demand.memory_mb <= other.machine().memory_mb;
  });
}

// Of those that can take the task, the one with the largest part of its slots free, on the node with the largest part
// of its limit free: so work spreads over nodes by what each has. A worker that fails at once is always empty, so
// attached workers that are equally free take turns.
fleet::pool* fleet::best_of(const std::vector<pool*>& candidates, const std::string& task_type, const ready_key& task,
                            const preferences& wanted) const {
  pool* best = nullptr;
  std::pair<double, double> most;
  for (auto* one : candidates) {
    const auto& host = *one->host;
    auto slots = one->usable_slots();
    auto limit = std::max(limit_of(host), 1U);
    if (!is_open(*one, wanted.ahead) || !may_run_on(task, *one) || !has_room(*one, task) || is_spared(*one, task))
      continue;
    if (one->remote && std::ranges::contains(wanted.avoided, *one->remote))
      continue;
    if (one->is_edge() && !one->has_type(task_type))
      continue;
    auto used = static_cast<double>(one->work.busy) / slots;
    if (one->is_bounded())
      used = std::max(used, static_cast<double>(one->owner->work.busy) / (one->owner->concurrency + one->prefetch));
    std::pair share{1 - used, 1 - static_cast<double>(load_of(host)) / limit};
    const auto has_turn =
      wanted.takes_turns && best && best->remote && one->remote && one->work.last_start < best->work.last_start;
    if (best && (has_turn ? share < most : share <= most))
      continue;
    best = one;
    most = share;
  }
  return best;
}

// Only a placement by label looks at all edge nodes.
fleet::pool* fleet::free_edge(const std::string& task_type, const ready_key& task) const {
  if (!is_placed(task))
    return best_of(general_edges_, task_type, task, {});
  if (task.where->node.empty())
    return best_of(edges_, task_type, task, {});
  const auto* named = find_node(task.where->node);
  return named && named->session ? best_of({named->session}, task_type, task, {}) : nullptr;
}

// A task that wakes up takes no turn, so it tends to return to the worker that ran it before.
fleet::pool* fleet::free_pool(const std::string& task_type, const ready_key& task, bool ahead) const {
  if (is_paused(task_type))
    return nullptr;
  if (!task.has_run)
    return best_pool(task_type, task, {ahead, true});
  const auto failed = failures_.of(task.id);
  for (auto count = failed.size(); count > 0; --count)
    if (auto* other = best_pool(task_type, task, {ahead, true, failed.first(count)}))
      return other;
  return best_pool(task_type, task, {ahead});
}

// Pools that take tasks of all subsystems are left to those that no other takes, and servers go before edge nodes.
fleet::pool* fleet::best_pool(const std::string& task_type, const ready_key& task, const preferences& wanted) const {
  pool* best = nullptr;
  if (auto pools = pools_of_subsystem_.find(task_type); pools != pools_of_subsystem_.end()) {
    auto best_for = [&, &all = pools->second](const std::string& subsystem) {
      auto i = all.find(subsystem);
      return i == all.end() ? nullptr : best_of(i->second, task_type, task, wanted);
    };
    best = task.subsystem.empty() ? nullptr : best_for(task.subsystem);
    best = best ? best : best_for({});
  }
  return best || edges_.empty() ? best : free_edge(task_type, task);
}

// -- who competes --------------------------------------------------------------

// These three: it runs out before the pool's own slots do.
bool fleet::is_short_of_concurrency(const pool& x) {
  return x.is_bounded() && x.owner->concurrency + x.prefetch <= x.owner->work.busy + free_slots_of(x);
}

bool fleet::is_short_of_node_limit(const pool& x) const {
  return counts(x.kind, *x.host) && limit_of(*x.host) <= load_of(*x.host) + free_slots_of(x);
}

bool fleet::is_short_of_resources(const pool& x, const ready_key& task) {
  const auto more = free_slots_of(x) + 1;
  const auto& demand = task.demand;
  return demand.takes_resources() &&
         !has_room(x.machine(), {0, task.id, {}, {demand.cpu * more, demand.io * more, demand.memory_mb * more}});
}

bool fleet::shares_capacity(const pool& own, const ready_key& task, const pool& used, bool took_resources) const {
  return (own.owner == used.owner && is_short_of_concurrency(own)) ||
         (own.host == used.host && counts(used.kind, *used.host) && is_short_of_node_limit(own)) ||
         (took_resources && &own.machine() == &used.machine() && is_short_of_resources(own, task));
}

bool fleet::affects_other_types(const pool& used, bool took_resources) const {
  return used.is_edge() || used.is_bounded() || counts(used.kind, *used.host) || took_resources;
}

void fleet::capacities_taken(const pool& used, bool took_resources, std::vector<capacity_id>& to) const {
  to.assign(1, capacity_id_of(capacity_kind::slots, used.number));
  if (used.is_edge())
    return;
  if (used.is_bounded())
    to.push_back(capacity_id_of(capacity_kind::concurrency, used.owner->number));
  if (counts(used.kind, *used.host))
    to.push_back(capacity_id_of(capacity_kind::node_limit, used.host->number));
  if (took_resources)
    to.push_back(capacity_id_of(capacity_kind::resources, used.machine().number));
}

void fleet::capacities_needed(const std::string& task_type, const ready_key& task, std::vector<capacity_id>& to) const {
  to.clear();
  any_pool_for(task_type, task, [&](const pool& x) {
    to.push_back(capacity_id_of(capacity_kind::slots, x.number));
    if (x.is_edge())
      return false;
    if (is_short_of_concurrency(x))
      to.push_back(capacity_id_of(capacity_kind::concurrency, x.owner->number));
    if (is_short_of_node_limit(x))
      to.push_back(capacity_id_of(capacity_kind::node_limit, x.host->number));
    if (is_short_of_resources(x, task))
      to.push_back(capacity_id_of(capacity_kind::resources, x.machine().number));
    return false;
  });
}

bool fleet::competes(const std::string& task_type, const ready_key& task, const pool& used, bool took_resources) const {
  if (used.has_type(task_type) && may_run_on(task, used))
    return true;
  const auto own = pools_of_subsystem_.find(task_type);
  if (own == pools_of_subsystem_.end() || used.is_edge())
    return false;
  auto competes_there = [&](const pool* x) {
    return x->host == used.host && shares_capacity(*x, task, used, took_resources) && may_run_on(task, *x);
  };
  return std::any_of(own->second.begin(), own->second.end(), [&](const auto& of_subsystem) {
    return std::any_of(of_subsystem.second.begin(), of_subsystem.second.end(), competes_there);
  });
}

bool fleet::lets_aged_pass(const pool& x, const std::string& task_type, priority higher, timestamp now) {
  if (x.is_edge() || (x.task_type == task_type && (!x.is_bounded() || x.real_slots() < x.owner->concurrency)))
    return x.work.aged.may_pass(higher, now, x.prefetch > 0 ? x.real_slots() : UINT32_MAX);
  if (x.is_bounded())
    return x.owner->work.aged.may_pass(higher, now, x.owner->concurrency);
  return (x.owner && x.owner->machine ? x.owner->work.aged : x.host->work.aged).may_pass(higher, now);
}

// -- what is taken -------------------------------------------------------------

void fleet::count_start(pool& x, priority importance, passed_priorities passed, timestamp now) {
  x.work.last_start = ++starts_;
  for_each_share(x, [&](aged_share& share) { share.count_start(importance, passed, now); });
}

void fleet::take(pool& x, const resource_demand& demand) {
  for_each_share(x, [&](aged_share& share) { ++share.held[static_cast<size_t>(demand.importance)]; });
  change_work(x, [](auto& own) { ++own.busy; });
  x.work.need_free_slots += demand.needs_free_slot ? 1 : 0;
  auto& work = x.host->work;
  ++work.busy;
  ++work.busy_by_kind[static_cast<size_t>(x.kind)];
  auto& held = x.machine().work.held;
  held = {held.cpu + demand.cpu, held.io + demand.io, held.memory_mb + demand.memory_mb};
  if (x.owner) {
    ++x.owner->work.busy;
    x.owner->work.need_free_slots += demand.needs_free_slot ? 1 : 0;
    x.owner->work.suspects += demand.isolated != isolation::none ? 1 : 0;
  }
}

void fleet::give_back(pool& x, const resource_demand& demand) {
  for_each_share(x, [&](aged_share& share) { --share.held[static_cast<size_t>(demand.importance)]; });
  change_work(x, [](auto& own) { --own.busy; });
  if (free_slots_of(x) == 1 && find(x.who) == &x) // a pool is removed before its attempts are given back
    note_slots(x);
  x.work.need_free_slots -= demand.needs_free_slot ? 1 : 0;
  auto& work = x.host->work;
  --work.busy;
  --work.busy_by_kind[static_cast<size_t>(x.kind)];
  auto& held = x.machine().work.held;
  held = {held.cpu - demand.cpu, held.io - demand.io, held.memory_mb - demand.memory_mb};
  if (x.owner) {
    --x.owner->work.busy;
    x.owner->work.need_free_slots -= demand.needs_free_slot ? 1 : 0;
    x.owner->work.suspects -= demand.isolated != isolation::none ? 1 : 0;
  }
}

resources_reply fleet::resources() const {
  resources_reply reply;
  for (const auto& [name, node] : nodes_) {
    const auto& work = node.work;
    const auto is_only_a_name = node.pools == 0 && node.cpus == 0 && !work.draining;
    if (!node.is_edge && work.busy == 0 && (work.is_removed || is_only_a_name))
      continue;
    node_resources x{name,
                     node.cpus,
                     node.memory_mb,
                     std::max(0.0, work.held.cpu),
                     work.held.memory_mb,
                     std::max(0.0, work.held.io),
                     work.reserved_for};
    x.labels = node.labels;
    x.running = work.busy;
    x.present = node.pools > 0;
    x.draining = work.draining;
    x.drain_until = work.drain_until;
    reply.nodes.push_back(std::move(x));
  }
  return reply;
}

} // namespace overwatch
