#include "actors/scheduling/explanation.hpp"

#include "actors/scheduling/version_explanation.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/gate_setting.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/scope_set.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "config/text/strings.hpp"
#include "messages/compensation.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/hold_choices.hpp"
#include "messages/restore_pause.hpp"
#include "messages/settlement.hpp"
#include "messages/steps.hpp"
#include "messages/task_waits.hpp"
#include "messages/vehicle.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_named = 10; // parents

// Those in other partitions that have not ended, as a list; only the first ones.
std::string watched_parents(const task_spec& spec, const remote_parents& parents) {
  std::string list;
  size_t count = 0;
  for (const auto& id : std::set<task_id>{spec.depends_on.begin(), spec.depends_on.end()}) {
    if (!parents.watches(id))
      continue;
    if (++count > max_named)
      return list + ", ...";
    list += (list.empty() ? "" : ", ") + to_string(id);
  }
  return list;
}

why_reply explain_room(const task_record& record, const scheduler_view& by) {
  const auto& spec = record.spec;
  why_reply reply{spec.id, record.state.status, wait_kind::resources, {}, {}};
  uint64_t most = 0;
  for (const auto& [name, node] : by.nodes.nodes()) {
    most = std::max(most, node.memory_mb);
    if (const auto& other = node.work.reserved_for; other && *other != spec.id)
      reply.data["reserved_for"] = to_string(*other);
  }
  for (const auto* pool : by.nodes.pools_of(spec.task_type))
    most = std::max(most, pool->machine().memory_mb);
  reply.data["memory_mb"] = std::to_string(most);
  if (spec.resources.memory_mb > most)
    reply.sentence = "The task requests " + std::to_string(spec.resources.memory_mb) +
                     " MiB of memory, but no node has more than " + std::to_string(most) +
                     " MiB. It cannot start until a larger node is available.";
  else if (reply.data.count("reserved_for"))
    reply.sentence = "Resources are reserved for a larger task that has waited a long time.";
  else
    reply.sentence = "The requested resources are in use by running tasks.";
  return reply;
}

/// The vehicle that it waits for, and for nothing else; empty: there is none.
std::string missing_vehicle(const task_spec& x) {
  const auto& labels = x.placement.labels;
  if (x.task_type != vehicle_task_type || !x.placement.node.empty() || labels.size() != 1 ||
      labels.begin()->first.rfind(vehicle_label_prefix, 0) != 0)
    return {};
  return labels.begin()->first.substr(vehicle_label_prefix.size());
}

// Nodes serve its type, but it may run on none of them, or they are drained.
why_reply explain_placement(const task_record& record, const scheduler_view& by) {
  const auto& where = record.spec.placement;
  why_reply reply{record.spec.id, record.state.status, wait_kind::placement, {}, {}};
  auto list = [](std::string& text, const std::string& item) { text += (text.empty() ? "" : ", ") + item; };
  std::string labels;
  for (const auto& [name, value] : where.labels)
    list(labels, name + '=' + value);
  std::string drained;
  auto key = ready_key_of(record.spec, record.state);
  for (const auto* pool : by.nodes.pools_of(record.spec.task_type))
    if (pool->host->work.draining && fleet::may_run_on(key, *pool))
      list(drained, pool->host->name);
  if (!where.node.empty())
    reply.data["node"] = where.node;
  if (!labels.empty())
    reply.data["labels"] = labels;
  auto served = "serves " + record.spec.task_type;
  if (!drained.empty()) {
    reply.data["draining"] = drained;
    reply.sentence = "All eligible nodes are drained: " + drained + '.';
  } else if (auto vehicle = missing_vehicle(record.spec); !vehicle.empty()) {
    reply.sentence = "No available node has the vehicle " + vehicle +
                     ". Its node is unreachable, or the vehicle is not configured. Example: vehicles { " + vehicle +
                     " { adapter = \"tcp:192.168.0.10:35000\" } }";
  } else if (where.empty()) {
    reply.sentence = "Only edge nodes serve " + record.spec.task_type +
                     ", and they take only tasks that are placed on them by name or label.";
  } else if (const auto* node = by.nodes.find_node(where.node); node && node->is_edge && !node->session) {
    reply.sentence = "The task can run only on edge node " + where.node + ", which is offline; it waits for the node.";
  } else if (where.node.empty()) {
    reply.sentence = "Waiting for a node with the labels " + labels + " that " + served + "; none is available.";
  } else if (labels.empty()) {
    reply.sentence = "The task can run only on node " + where.node + ", which is unavailable or does not " + "serve " +
                     record.spec.task_type + '.';
  } else {
    reply.sentence = "The task can run only on node " + where.node + " with the labels " + labels +
                     "; no such node that " + served + " is available.";
  }
  return reply;
}

// Its type is served, but only for other subsystems.
why_reply explain_subsystem(const task_record& record, const scheduler_view& by) {
  constexpr size_t max_shown = 20;
  const auto& spec = record.spec;
  why_reply reply{spec.id, record.state.status, wait_kind::handler_missing, {}, {}};
  auto served = by.nodes.named_subsystems(spec.task_type);
  std::string names;
  size_t shown = 0;
  for (auto i = served.begin(); i != served.end() && shown < max_shown; ++i, ++shown)
    names += (shown > 0 ? ", " : "") + *i;
  if (shown < served.size())
    names += " and " + std::to_string(served.size() - shown) + " more";
  reply.data = {{"task_type", spec.task_type}, {"subsystem", spec.subsystem}, {"served", names}};
  reply.sentence = "No live worker of " + spec.task_type + " serves the subsystem " + spec.subsystem +
                   " yet. The live workers serve only: " + names + '.';
  return reply;
}

// Where it may run there is no free slot, or no room, or it is its turn now.
why_reply explain_slots(const task_record& record, const scheduler_view& by,
                        const std::vector<const fleet::pool*>& usable) {
  const auto& [spec, state, payload, result] = record;
  why_reply reply{spec.id, state.status, wait_kind::slot, {}, {}};
  uint32_t slots = 0;
  uint32_t share = 0;
  uint32_t busy = 0;
  for (const auto* pool : usable) {
    slots += pool->slots;
    share += pool->usable_slots();
    busy += pool->work.busy;
  }
  auto key = ready_key_of(spec, state);
  auto ahead = by.waiting.ready().ahead_of(spec, state, [&](const ready_key& other) {
    return std::any_of(usable.begin(), usable.end(), [&](const auto* pool) { return fleet::may_run_on(other, *pool); });
  });
  reply.data["slots"] = std::to_string(slots);
  reply.data["busy"] = std::to_string(busy);
  reply.data["ahead"] = std::to_string(ahead.count);
  auto queue = std::to_string(ahead.count) + (ahead.count == 1 ? " task is" : " tasks are") + " ahead of it.";
  if (ahead.is_lower_bound) {
    reply.data["ahead_is_lower_bound"] = "true";
    queue.insert(0, "at least ");
  }
  auto say_share = [&](uint32_t own, const std::string& what) {
    reply.data["share"] = std::to_string(own);
    reply.sentence = "The partition's share, " + std::to_string(own) + " of " + what +
                     ", is in use; other partitions have the rest; " + queue;
    return reply;
  };
  if (slots == 0) {
    reply.sentence = "No worker is claiming tasks of type " + spec.task_type + ", so there are no slots; " + queue;
    return reply;
  }
  if (!key.is_undo && std::all_of(usable.begin(), usable.end(),
                                  [](const auto* pool) { return pool->host->work.holds.awaits_undos(); })) {
    reply.kind = wait_kind::rollback;
    reply.data["node"] = usable.front()->host->name;
    reply.sentence = "Node " + reply.data["node"] + " runs the undos that it owes before any other task; " + queue;
    return reply;
  }
  if (busy >= share) {
    if (share < slots)
      return say_share(share, "the " + std::to_string(slots) + " slots of " + spec.task_type);
    reply.sentence = "All " + std::to_string(slots) + " slots of " + spec.task_type + " are busy; " + queue;
    return reply;
  }
  if (std::none_of(usable.begin(), usable.end(),
                   [&](const auto* pool) { return fleet::has_room(pool->machine(), key); }))
    return explain_room(record, by);
  if (by.running.is_suspect(key.losses))
    key.demand.isolated = isolation::alone;
  if (std::none_of(usable.begin(), usable.end(), [&](const auto* pool) { return fleet::has_room(*pool, key); })) {
    reply.sentence = by.running.is_suspect(key.losses)
                       ? "The task's attempts were lost repeatedly, so it is waiting for an idle worker to run alone."
                       : "The workers are reserved for tasks that were lost repeatedly and must run alone.";
    return reply;
  }
  auto can_take = [&](const auto* pool) { return pool->can_take(!key.demand.needs_free_slot); };
  if (std::none_of(usable.begin(), usable.end(), can_take)) {
    reply.sentence = "All slots of " + spec.task_type + " are busy, and the task cannot be prefetched now; " + queue;
    return reply;
  }
  for (const auto* pool : usable) {
    if (by.nodes.is_at_node_limit(*pool))
      continue;
    reply.kind = wait_kind::turn;
    reply.sentence = "The task is queued; " + queue;
    return reply;
  }
  const auto& node = *usable.front()->host;
  reply.data["limit"] = std::to_string(node.shared ? node.all : by.nodes.limit_of(node));
  if (node.shared && node.share < node.all)
    return say_share(node.share, "the " + reply.data["limit"] + " tasks that the node runs at once");
  reply.sentence = "The node has reached max-concurrent-tasks (" + reply.data["limit"] + "); " + queue;
  return reply;
}

// Nothing but time, slots and room stand in its way.
why_reply explain_queue(const task_record& record, const scheduler_view& by) {
  const auto& [spec, state, payload, result] = record;
  why_reply reply{spec.id, state.status, wait_kind::nothing, {}, {}};
  auto say = [&](wait_kind kind, std::string sentence) {
    reply.kind = kind;
    reply.sentence = std::move(sentence);
    return reply;
  };
  if (state.due) {
    auto left = std::chrono::duration<double>(*state.due - by.now).count();
    reply.data["seconds"] = std::to_string(std::max(0.0, left));
    if (state.status == task_status::retrying)
      return say(wait_kind::backoff, "Attempt " + std::to_string(state.fence.attempt) + " failed (" +
                                       state.error.message + "); the task is retried after its backoff.");
    return say(wait_kind::time, "The task is scheduled for later.");
  }
  if (state.status == task_status::retrying)
    return say(wait_kind::backoff, "The backoff has ended, but an ancestor of the task is running under its exclusive "
                                   "name. The task is retried when that attempt has ended.");
  switch (holds_up(by.still, spec.task_type) ? by.still : standstill::none) {
  case standstill::none:
    break;
  case standstill::leaving:
    return say(wait_kind::pause, "The node is stopping; the task runs after the restart.");
  case standstill::stopped:
    if (by.is_restored)
      return say(wait_kind::pause,
                 "Dispatch is paused because this store was restored: " + std::string{restore_pause_fix} + '.');
    return say(wait_kind::pause,
               "Dispatch is stopped: resume it with `overwatch resume` or POST /api/overwatch/start.");
  case standstill::disk_full:
    return say(wait_kind::disk, "The node's disk is full; tasks start again when space is freed.");
  }
  if (by.nodes.is_paused(spec.task_type)) {
    reply.data["task_type"] = spec.task_type;
    return say(wait_kind::pause, "The task type " + spec.task_type +
                                   " is paused: resume it with `overwatch resume --type " + spec.task_type + "`.");
  }
  const auto& pools = by.nodes.pools_of(spec.task_type);
  if (pools.empty() && (!missing_vehicle(spec).empty() || !spec.placement.node.empty()))
    return explain_placement(record, by);
  if (pools.empty()) {
    reply.data["task_type"] = spec.task_type;
    auto way_out =
      spec.task_type == vehicle_task_type
        ? " Add a vehicle to a node's configuration: vehicles { van { adapter = \"tcp:192.168.0.10:35000\" } }."
        : "";
    return say(wait_kind::handler_missing, "No live worker serves the task type " + spec.task_type + " yet." + way_out);
  }
  if (!by.nodes.serves(spec.task_type, spec.subsystem))
    return explain_subsystem(record, by);
  auto key = ready_key_of(spec, state);
  std::vector<const fleet::pool*> usable;
  for (const auto* pool : pools)
    if (!pool->host->work.draining && fleet::may_run_on(key, *pool))
      usable.push_back(pool);
  for (const auto* pool : pools)
    for (const auto& gate : spec.required_gates)
      if (const auto& host = *pool->host; usable.empty() &&
                                          host.work.closed_gates.count(gate_nodes_setting(gate)) > 0 &&
                                          allows(spec.placement, host.name, host.labels)) {
        reply.data = {{"gate", gate}, {"node", host.name}};
        return say(wait_kind::gate, "Waiting for gate " + gate + ", which is closed on node " + host.name + '.');
      }
  if (usable.empty())
    return explain_excluded_workers(record, by.nodes).value_or(explain_placement(record, by));
  const auto spared = std::ranges::partition(usable, [&](const auto* x) { return !by.nodes.is_spared(*x, key); });
  if (spared.empty() || spared.size() == usable.size())
    return explain_slots(record, by, usable);
  reply = explain_slots(record, by, {usable.begin(), spared.begin()});
  reply.data["probation"] = spared.front()->worker.name;
  reply.sentence +=
    " Worker " + reply.data["probation"] + " keeps failing, so it is on probation and gets only probes.";
  return reply;
}

// In the largest unit of which it has two.
std::string rounded_duration(std::chrono::seconds x) {
  for (auto [seconds, unit] : {std::pair{86'400, " days"}, {3'600, " h"}, {60, " min"}})
    if (x.count() >= int64_t{2} * seconds)
      return std::to_string((x.count() + seconds / 2) / seconds) + unit;
  return std::to_string(x.count()) + " s";
}

// Released programs know no kind for a signal or for children, so `data` tells them apart.
why_reply explain_suspension(const task_record& record, const scheduler_view& by) {
  const auto& state = record.state;
  const auto reason = wait_of(state);
  why_reply reply{record.spec.id, state.status, wait_kind::dependency, {}, {{"waits_for", state.waits_for}}};
  const auto left = std::chrono::ceil<std::chrono::seconds>(std::max(state.due.value_or(by.now), by.now) - by.now);
  if (state.due)
    reply.data["seconds"] = std::to_string(left.count());
  if (reason.cause == wait_cause::sleep) {
    reply.kind = wait_kind::time;
    reply.data["step"] = reason.name;
    reply.sentence = "Sleeping in step \"" + reply.data["step"] + "\" for another " + rounded_duration(left) + '.';
    return reply;
  }
  if (reason.cause == wait_cause::signal) {
    reply.data["signal"] = reason.name;
    const auto signals = signals_awaited_by(record.spec, state);
    reply.sentence = (signals.size() > 1 ? "Waiting for the signals \"" : "Waiting for signal \"") +
                     strings::join(signals, "\", \"") + '"';
  } else {
    reply.sentence = "Waiting for child tasks";
  }
  reply.sentence += state.due ? ", for at most another " + rounded_duration(left) + '.' : ".";
  return reply;
}

// Something named stands in its way.
why_reply explain_wait(const task_record& record, const scheduler_view& by) {
  const auto& [spec, state, payload, result] = record;
  why_reply reply{spec.id, state.status, wait_kind::dependency, {}, {}};
  const auto reason = wait_of(state);
  if (const auto key = spec.further.get(succession_of_key);
      reason.cause == wait_cause::parents && key && !key->after.is_nil() && spec.depends_on.empty()) {
    reply.data = {{"unique_key", spec.unique_key}, {"after", to_string(key->after)}};
    reply.sentence = "Waiting for the end of task " + reply.data["after"] + ", which had the same unique key.";
    return reply;
  }
  if (reason.cause == wait_cause::parents) {
    reply.data["unfinished"] = std::to_string(state.parents_left);
    reply.sentence = "Waiting for " + std::to_string(state.parents_left) + " of " +
                     std::to_string(spec.depends_on.size()) + " dependencies.";
    auto elsewhere = watched_parents(spec, by.parents);
    if (!elsewhere.empty()) {
      reply.data["elsewhere"] = elsewhere;
      reply.sentence += " Dependencies in other partitions: " + elsewhere + '.';
    }
    return reply;
  }
  struct form {
    wait_cause cause;
    wait_kind kind;
    const char* before;
    const char* after;
  };
  static constexpr form forms[] = {
    {wait_cause::gate, wait_kind::gate, "Waiting for gate ", ", which is closed."},
    {wait_cause::concurrency, wait_kind::concurrency, "The concurrency limit is reached for key ", "."},
    {wait_cause::exclusive, wait_kind::exclusive, "Another task holds ", "."},
    {wait_cause::rate, wait_kind::rate, "The rate limit is reached for key ", "."},
    {wait_cause::node, wait_kind::placement, "The task can run only on node ", ", which is unavailable."},
    {wait_cause::snapshot, wait_kind::snapshot,
     "A task that is running, rolling back or waiting for its restore has an overlapping snapshot: ", "."},
  };
  for (const auto& x : forms) {
    if (reason.cause != x.cause)
      continue;
    auto name = reason.name;
    if (x.kind == wait_kind::snapshot)
      name = describe_scope(name);
    reply.kind = x.kind;
    reply.data["name"] = name;
    reply.sentence = x.before + name + x.after;
  }
  if (auto next = by.waiting.next_token(state.waits_for))
    reply.data["seconds"] = std::to_string(std::max(0.0, std::chrono::duration<double>(*next - by.now).count()));
  return reply;
}

const limit_record* find_limit(const std::string& reason, const scheduler_view& by) {
  const auto found = std::find_if(by.limits.begin(), by.limits.end(),
                                  [&](const limit_record& x) { return reason_of_limit(x.kind, x.key) == reason; });
  return found != by.limits.end() ? &*found : nullptr;
}

// The limit that the running tasks, or the recent starts, have used up; empty if there is none.
std::string exhausted_limit(const task_spec& spec, const scheduler_view& by) {
  for (const auto& x : shared_limits_of(spec)) {
    const auto* record = find_limit(x.reason, by);
    if (x.is_rate() ? by.waiting.next_token(x.reason) > by.now
                    : record != nullptr && record->running >= (record->overridden ? record->limit : x.limit))
      return x.reason;
  }
  return {};
}

// A free worker would change nothing.
why_reply explain_stopped_limit(const task_record& task, const limit_record& limit, timestamp now) {
  constexpr std::array kinds{wait_kind::concurrency, wait_kind::exclusive, wait_kind::rate}; // by `limit_kind`
  const auto name = reason_of_limit(limit.kind, limit.key);
  why_reply reply{
    task.spec.id, task.state.status, kinds.at(static_cast<size_t>(limit.kind)), {}, {{"name", limit.key}}};
  reply.sentence = "The limit " + name + (limit.paused ? " is paused" : " is held") +
                   ": resume it with `overwatch limits resume " + name + "`.";
  if (!limit.paused)
    reply.data["seconds"] = std::to_string(std::chrono::duration<double>(*limit.held_until - now).count());
  return reply;
}

// A task is also parked when the tasks in front of it would use up its limit. Their obstacle is then the real one.
why_reply explain_obstacle(task_record record, const scheduler_view& by) {
  const auto parked_under = record.state.waits_for;
  const auto due = std::exchange(record.state.due, std::nullopt);
  record.state.waits_for =
    by.waiting.next_token(parked_under) > by.now ? parked_under : exhausted_limit(record.spec, by);
  if (!record.state.waits_for.empty())
    return explain_wait(record, by);
  if (auto reply = explain_queue(record, by); reply.kind != wait_kind::turn)
    return reply;
  record.state.waits_for = parked_under;
  auto reply = explain_wait(record, by);
  reply.sentence = "The limit " + parked_under + " admits other tasks first. See `overwatch limits`.";
  if (due > by.now)
    reply.data["seconds"] = std::to_string(std::chrono::duration<double>(*due - by.now).count());
  return reply;
}

// The reply is about the limit that is used up, which need not be the one under which the task is parked.
void name_holder(const task_spec& spec, const scheduler_view& by, why_reply& reply) {
  if (reply.kind != wait_kind::exclusive && reply.kind != wait_kind::concurrency)
    return;
  const auto kind = reply.kind == wait_kind::exclusive ? limit_kind::exclusive : limit_kind::concurrency;
  const auto name = reason_of_limit(kind, reply.data.at("name"));
  const auto* lock = find_limit(name, by);
  const auto locks = locks_of(spec);
  if (lock == nullptr || lock->running == 0 || std::count(locks.begin(), locks.end(), name) == 0)
    return;
  auto has_lock = [&](const task_id& id) {
    const auto limits = shared_limits_of(*by.running.find(id)->spec);
    return std::any_of(limits.begin(), limits.end(), [&](const shared_limit& x) { return x.reason == name; });
  };
  const auto running = by.running.ids();
  const auto found = std::find_if(running.begin(), running.end(), has_lock);
  if (const auto holder = found != running.end() ? *found : keeper_of(*lock); !holder.is_nil()) {
    reply.data["holder"] = to_string(holder);
    reply.sentence += " The holder of " + name + " is task " + reply.data["holder"] + '.';
    if (by.running.find(holder) == nullptr)
      reply.sentence += " It keeps the lock between its attempts: `overwatch why` shows what it waits for, and "
                        "`overwatch run-now` ends a backoff.";
  }
}

// A task that cannot run at all steps aside, so its own obstacle is the real one.
void name_task_in_front(const task_record& record, const limit_record& lock, why_reply& reply) {
  const auto level = static_cast<size_t>(record.spec.importance);
  const auto locks = locks_of(record.spec);
  const auto& name = record.state.waits_for;
  constexpr std::array cannot_run{wait_kind::handler_missing, wait_kind::placement, wait_kind::pause, wait_kind::gate,
                                  wait_kind::disk};
  if (level >= lock.in_front.size() || lock.in_front[level].is_nil() || lock.in_front[level] == record.spec.id ||
      std::count(locks.begin(), locks.end(), name) == 0 ||
      std::count(cannot_run.begin(), cannot_run.end(), reply.kind) > 0)
    return;
  const auto id = to_string(lock.in_front[level]);
  if (lock.running == 0) {
    reply.kind = lock.kind == limit_kind::exclusive ? wait_kind::exclusive : wait_kind::concurrency;
    reply.data = {{"name", lock.key}};
    reply.sentence.clear();
  }
  reply.data["in_front"] = id;
  reply.sentence += std::string{reply.sentence.empty() ? "" : " "} + "Task " + id + " is in front of it under " + name +
                    ", where tasks start in arrival order. See `overwatch why " + id + "`.";
}

// No slot or limit is kept idle for a task, so lower priorities can take one thing while it waits for another.
void explain_starvation(const task_record& record, const scheduler_view& by, why_reply& reply) {
  constexpr std::chrono::seconds long_wait{5};
  const auto& spec = record.spec;
  const auto limits = shared_limits_of(spec);
  constexpr std::array is_busy{wait_kind::slot, wait_kind::resources, wait_kind::concurrency, wait_kind::exclusive,
                               wait_kind::rate};
  auto is_stopped = [&](const limit_record& x) { return x.paused || x.held_until > by.now; };
  if (limits.empty() || !record.state.queued_at || std::count(is_busy.begin(), is_busy.end(), reply.kind) == 0 ||
      reply.data.count("in_front") > 0 || std::any_of(by.limits.begin(), by.limits.end(), is_stopped))
    return;
  const auto key = ready_key_of(spec, record.state);
  const auto lacks_slot = by.nodes.free_pool(spec.task_type, key) == nullptr;
  auto has_overtaken = [&](const task_id& id) {
    const auto& other = *by.running.find(id);
    if (other.spec->importance <= spec.importance || other.state.started_at <= record.state.queued_at)
      return false;
    const auto theirs = ready_limits_of(*other.spec);
    return std::any_of(theirs.begin(), theirs.end(),
                       [&](const auto& x) { return key.find_limit(x.name) != nullptr; }) ||
           (lacks_slot && other.pool != nullptr &&
            by.nodes.competes(spec.task_type, key, *other.pool, other.demand.takes_resources()));
  };
  const auto running = by.running.ids();
  const auto has_waited = by.now - *record.state.queued_at >= long_wait;
  const auto locks = locks_of(spec).size();
  if (std::any_of(running.begin(), running.end(), has_overtaken))
    reply.sentence += " Tasks of lower priority keep taking its limits or slots";
  else if (has_waited && spec.importance < priority::normal && limits.size() > 1 && limits.back().is_rate())
    reply.sentence += " Tasks of lower priority can take its limits"; // those that have used up the rate may have ended
  else if (has_waited && locks > 0 && limits.size() > locks + 1)
    reply.sentence += " It holds up the younger tasks under its lock, and other tasks can take its limits";
  else
    return;
  reply.sentence += ", because it needs all of them at once and none is kept free for it.";
  auto can_be_raised = [&](const shared_limit& x) { // a lock must stay one, and an override replaces the number
    const auto* known = find_limit(x.reason, by);
    return !x.is_serial() && (known == nullptr || !known->overridden);
  };
  if (const auto own = std::find_if(limits.begin(), limits.end(), can_be_raised); own != limits.end())
    reply.sentence += " Submit such tasks with a larger number as the limit of " + own->reason + '.';
  else if (limits.size() > 1)
    reply.sentence += " With the priority of those tasks, it would start in arrival order.";
  if (reply.kind == wait_kind::slot || (limits.size() == 1 && locks == 1))
    reply.sentence += " Workers of its own would help.";
}

why_reply explain_limit(const task_record& record, const scheduler_view& by) {
  const auto* own = find_limit(record.state.waits_for, by);
  if (own != nullptr && (own->paused || own->held_until > by.now))
    return explain_stopped_limit(record, *own, by.now);
  const auto locks = locks_of(record.spec);
  auto has_other_tasks = [&](const std::string& lock) {
    const auto* known = find_limit(lock, by);
    return known != nullptr && known->waiting > 1;
  };
  if (by.are_locks_closed && std::any_of(locks.begin(), locks.end(), has_other_tasks)) {
    auto reply = explain_wait(record, by);
    reply.sentence = "The lock queues are being rebuilt after an upgrade, and tasks that share a lock wait until "
                     "that is done. `overwatch doctor` shows the progress.";
    return reply;
  }
  auto reply = explain_obstacle(record, by);
  if (own != nullptr)
    name_task_in_front(record, *own, reply);
  name_holder(record.spec, by, reply);
  if (own != nullptr && own->waiting > 1) {
    reply.data["limit_waiting"] = std::to_string(own->waiting);
    reply.sentence += " " + reply.data["limit_waiting"] + " tasks are queued under " + record.state.waits_for + '.';
  }
  for (const auto& x : by.limits)
    if (x.overridden) {
      reply.data["override"] = reason_of_limit(x.kind, x.key);
      reply.sentence += " An override sets " + reply.data["override"] + " to " + std::to_string(x.limit);
      if (x.kind == limit_kind::rate)
        reply.sentence += " per " + (x.per.count() % 1'000 == 0 ? std::to_string(x.per.count() / 1'000) + " s"
                                                                : std::to_string(x.per.count()) + " ms");
      reply.sentence += '.';
    }
  return reply;
}

why_reply explain_tenant(const task_record& record, const scheduler_view& by) {
  const auto& key = record.spec.fairness_key;
  if (!by.waiting.paused().has(key))
    return {record.spec.id,
            record.state.status,
            wait_kind::turn,
            "The tenant " + key + " has been resumed, and its tasks are being queued in order.",
            {}};
  return {record.spec.id,
          record.state.status,
          wait_kind::pause,
          "The tenant " + key + " is paused: resume it with `overwatch resume --fairness-key " + key + "`.",
          {{"fairness_key", key}}};
}

void explain_owed_undo(const task_record& record, const owed_undo& owed, why_reply& reply) {
  const auto id = to_string(record.spec.id);
  const auto is_automatic = owed.stage == owed_undo::phase::awaits_node;
  const auto is_deferred = owed.stage == owed_undo::phase::awaits_return;
  reply.kind = is_automatic || is_deferred ? wait_kind::node : wait_kind::rollback;
  if (!owed.node.empty())
    reply.data["node"] = owed.node;
  reply.sentence += std::string{" It still owes its "} + (owed.is_compensation ? "compensation" : "restore") +
                    (owed.node.empty() ? "" : " on node " + owed.node) + ": " + record.state.rollback_message + ". ";
  if (is_automatic)
    reply.sentence += "The files are restored when that node returns.";
  else if (is_deferred)
    reply.sentence += "It runs when that node returns, after the node's newer undos.";
  else if (record.state.rollback == rollback_status::none && !record.spec.further.get(compensated_by))
    reply.sentence += "It is undone as soon as that is possible.";
  else if (owed.is_compensation && record.state.rollback != rollback_status::failed)
    reply.sentence +=
      "It starts when its node or worker takes tasks again, and the workflow's earlier tasks are undone afterwards.";
  else if (owed.is_compensation)
    reply.sentence += "Check what its compensating task has done, and retry that task.";
  else
    reply.sentence += "`overwatch rollback " + id + "` tries it again, even if that erases later changes.";
  reply.sentence += " `overwatch rollback " + id + " --give-up` gives it up.";
}

why_reply explain_run(const task_record& record, const scheduler_view& by) {
  const auto& state = record.state;
  why_reply reply{record.spec.id, state.status, wait_kind::nothing, {}, {}};
  auto attempt = "attempt " + std::to_string(state.fence.attempt);
  const auto* restore = by.files.find(record.spec.id);
  const auto* running = by.running.find(record.spec.id);
  auto seconds_until = [&](auto time) {
    auto left = std::chrono::duration<double>(time - by.steady_now).count();
    return std::to_string(static_cast<int64_t>(std::max(0.0, left)));
  };
  if (restore && restore->request == 0) {
    reply.kind = wait_kind::node;
    reply.data["node"] = restore->node;
    reply.data["seconds"] = seconds_until(restore->give_up_at);
    reply.sentence = "The task's " + attempt + " failed; its changes are rolled back when node " + restore->node +
                     ", where it ran, reconnects. The task fails if the node stays unreachable for another " +
                     reply.data["seconds"] + " s.";
  } else if (state.rollback == rollback_status::running) {
    reply.kind = wait_kind::rollback;
    reply.sentence = "The task's " + attempt + " failed; its changes are being rolled back.";
  } else if (running && running->is_away() && running->stop && has_users_name(record.spec)) {
    reply.data["worker"] = state.worker;
    reply.sentence = "The task's " + attempt + " was told to stop (" + std::string{name_of(*running->stop)} +
                     "), but its handler has not ended on worker " + state.worker +
                     ". The task keeps its exclusive names until it does, or until that worker has exited and its "
                     "lease has run out.";
  } else if (running && running->is_away() && failover_terms_of(state.worker)) {
    reply.data["worker"] = state.worker;
    reply.data["seconds"] = seconds_until(running->lost_at.value_or(by.steady_now));
    reply.sentence = "The task's " + attempt + " is running on worker " + state.worker + ", whose session on node " +
                     state.node + " has ended. The attempt is lost unless a heartbeat reaches any node within " +
                     reply.data["seconds"] + " s.";
  } else if (running && running->is_away() && offline_allowance_of(state.worker)) {
    reply.kind = wait_kind::node;
    reply.data["node"] = state.node;
    reply.data["seconds"] = seconds_until(running->lost_at.value_or(by.steady_now));
    reply.sentence = "The task's " + attempt + " is running on edge node " + state.node +
                     ", which is offline. Its outcome arrives when the node reconnects; the attempt is lost if that "
                     "takes more than another " +
                     reply.data["seconds"] + " s.";
  } else if (running && running->is_away()) {
    reply.kind = wait_kind::node;
    reply.data["node"] = state.node;
    reply.sentence = "The task's " + attempt + " is running on node " + state.node +
                     ", which is unreachable; the attempt will soon be marked as lost.";
  } else if (is_driven(state)) {
    reply.data["driver"] = state.worker;
    reply.sentence =
      "Running: " + attempt + ", driven externally by " + (state.worker.empty() ? "a client" : state.worker) + ".";
  } else {
    const auto worker = describe_worker(state.worker);
    reply.sentence =
      "Running: " + attempt + " on node " + state.node + (worker.empty() ? "." : ", by worker " + worker + '.');
  }
  for (const auto& step : record.spec.further.get(running_steps).value_or(std::vector<running_step>{})) {
    const auto age = std::chrono::floor<std::chrono::seconds>(std::max(by.now, step.since) - step.since);
    reply.sentence += " Step \"" + step.name + "\" has been running for " + rounded_duration(age) + '.';
    reply.data.emplace("step", step.name);
    reply.data.emplace("step_seconds", std::to_string(age.count()));
  }
  return reply;
}

why_reply explain_status(const task_record& record, const scheduler_view& by) {
  const auto& state = record.state;
  if (is_terminal(state.status)) {
    why_reply reply{record.spec.id, state.status, wait_kind::nothing, {}, {}};
    reply.sentence = "The task has ended: " + std::string{name_of(state.status)} + ".";
    if (const auto owed = owed_undo_of(record.spec))
      explain_owed_undo(record, *owed, reply);
    else if (const auto note = record.spec.further.get(latest_undo); note && !note->verdict.reason.empty())
      reply.sentence += " Its undo: " + note->verdict.reason + '.';
    if (const auto parent = record.spec.further.get(dropped_by))
      reply.sentence += " The map of task " + to_string(*parent) + " has dropped it, so bulk retries skip it.";
    return reply;
  }
  if (state.status == task_status::running)
    return explain_run(record, by);
  const auto reason = wait_of(state);
  if (reason.cause == wait_cause::held)
    return {record.spec.id,
            state.status,
            wait_kind::dependency,
            "The task is held after a failure (" + state.error.message + "). Retry it to resume, or cancel it." +
              (record.spec.further.get(may_owe) && !record.spec.unique_key.empty()
                 ? " A cancel discards its state and its unread signals."
                 : ""),
            {{"waits_for", state.waits_for}}};
  if (reason.cause == wait_cause::tenant ||
      (state.status == task_status::queued && by.waiting.paused().has(record.spec.fairness_key)))
    return explain_tenant(record, by);
  if (reason.suspends())
    return explain_suspension(record, by);
  if (reason && !reason.is_limit())
    return explain_wait(record, by);
  auto reply = reason ? explain_limit(record, by) : explain_queue(record, by);
  explain_starvation(record, by, reply);
  return reply;
}

} // namespace

why_reply explain(const task_record& record, const scheduler_view& by) {
  auto reply = explain_status(record, by);
  name_pin(record, by.nodes, reply);
  return reply;
}

why_reply explain_wait_in_pool(const task_record& task, uint32_t waiting) {
  const auto& state = task.state;
  why_reply reply{task.spec.id, state.status, wait_kind::slot, {}, {}};
  reply.data = {{"node", state.node}, {"waiting", std::to_string(waiting)}};
  reply.sentence = "Attempt " + std::to_string(state.fence.attempt) + " is assigned to pool " + state.worker +
                   " on node " + state.node + " and has not started: " + std::to_string(waiting) +
                   (waiting == 1 ? " attempt is" : " attempts are") +
                   " waiting there for a slot or for permission to start.";
  return reply;
}

} // namespace overwatch
