#include "actors/scheduling/scheduler.hpp"

#include "actors/state/documents/live_settings.hpp"
#include "actors/scheduling/child_survey.hpp"
#include "actors/state/documents/rename_setting.hpp"
#include "actors/state/documents/restore_setting.hpp"
#include "actors/state/documents/stall_setting.hpp"
#include "messages/compensation.hpp"
#include "actors/state/values/worker_keys.hpp"
#include "actors/events/task_log.hpp"
#include "actors/scheduling/explanation.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/gate_setting.hpp"
#include "actors/state/values/paused_types.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/tenant_setting.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "config/log/log.hpp"
#include "messages/machine_tasks.hpp"
#include "messages/needs_upgrade.hpp"
#include "messages/restore_pause.hpp"
#include "messages/workflow_ancestor.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr auto page_pause = std::chrono::seconds{1}; // after one that did not come
constexpr auto confirm_timeout = std::chrono::seconds{1};
constexpr auto parents_timeout = std::chrono::seconds{10};
constexpr auto task_timeout = std::chrono::seconds{10}; // of an answer to why
constexpr auto pool_timeout = std::chrono::seconds{2};
constexpr auto restore_timeout = std::chrono::seconds{7200}; // above the snapshotter's own limit, which says why

// Timers follow the wall clock, delayed messages do not: a clock that was set is noticed within this time.
constexpr auto clock_check = std::chrono::microseconds{std::chrono::seconds{5}};

constexpr size_t max_early = 1'000; // requests that wait for a newer format

// Due timers stay in their window while this many are waiting for a log entry. Retention alone does not reach it.
constexpr size_t max_background_backlog = 12'000;

// Where descendants of a task that has ended still run. If it has waited for some, they have just run on its own node.
std::set<std::string> nodes_with_descendants(const task_change& ended, const attempts& running) {
  std::set<std::string> result;
  if (ended.state.fence.attempt > 1)
    result.insert(ended.state.node);
  for (const auto& id : running.ids())
    if (const auto* x = running.find(id); served_member_of(*x->spec).value_or(ancestor_member{}).task == ended.spec->id)
      result.insert(x->state.node);
  return result;
}

/// Whether the outcome is what the log says of the attempt. Only the newest attempt is known: of an older one, no.
bool is_in_log(const attempt_outcome& x, const task_state& state) {
  if (state.fence != x.fence || state.status == task_status::running)
    return false;
  return x.kind == violation::none ? state.status == task_status::completed : state.error.kind == x.kind;
}

/// A closed gate has parked a queued task, so it blocks the rest of that task's class too. Each such task sends a few
/// more after it, which need no slot: a backlog leaves the queue in whole log entries.
void park_class_at_gate(const task_change& change, ready_queue& ready, proposals& entries) {
  constexpr size_t followers = 16;
  if (change.kind != change_kind::parked || change.before != task_status::queued ||
      wait_of(change.state).cause != wait_cause::gate)
    return;
  for (const auto& next : ready.take_of_class(*change.spec, followers))
    entries.add(promote_command{next.id});
}

} // namespace

void scheduler_state::set_up(pointer self, scheduler_options options, event_hub_actor events) {
  self_ = self;
  options_ = std::move(options);
  events_ = std::move(events);
  random_.seed(options_.seed);
}

template <class Reply, class Handle, class Request>
void scheduler_state::ask(const Handle& whom, caf::timespan limit, Request x, std::function<void(Reply&)> then,
                          std::function<void(const caf::error&)> failed) {
  auto lasts = [this, number = lead_->number] { return lead_ && lead_->number == number; };
  self_->request(whom, limit, std::move(x))
    .then(
      [lasts, then = std::move(then)](Reply& reply) {
        if (lasts())
          then(reply);
      },
      [lasts, failed = std::move(failed)](const caf::error& error) {
        if (failed && lasts())
          failed(error);
      });
}

// -- leadership ----------------------------------------------------------------

void scheduler_state::take_role(const role_report& x, replica_actor replica) {
  if (lead_) {
    lead_->entries.give_up();
    lead_->undone.give_up();
  }
  lead_.reset();
  answer_settled(); // nothing of it is on its way any more
  fleet_.start_over();
  fleet_.set_limit(0);
  if (x.leads)
    lead_.emplace(++last_leadership_, x, std::move(replica), options_, fleet_, make_links());
  settings_.clear();
  for (const auto& [key, value] : x.settings)
    use_setting(key, value);
  format_ = format_of(settings_);
  enter_early();
  if (!lead_)
    return;
  lead_->began_at = self_->clock().now();
  for (const auto& task : x.later_undos)
    lead_->undone.resume(task);
  use_clock(x.clock);
  lead_->blockers.expect(x, self_->clock().now(), options_.clock());
  lead_->has_work_left = x.has_work_left;
  continue_work();
  if (settings_.count(std::string{only_server_setting}) > 0)
    follow_server_name();
  load_running(x);
  for (const auto& [name, node] : fleet_.nodes())
    lead_->files.collect(name);
  load_removals();
  load_pages();
  ask_for_parents();
  schedule_send();
}

leadership::links scheduler_state::make_links() {
  leadership::links to;
  to.wake = [this] { schedule_send(); };
  to.to_pools = [this](const fleet::pool& pool, pool_message x) {
    std::visit([&](auto& message) { self_->send(pool.handle, std::move(message)); }, x);
  };
  to.undos.look_up = [this](const task_id& id, const rollbacks::found& then) {
    auto found = [this, then](task_record& task) {
      then(&task);
      arm_watch();
    };
    ask<task_record>(lead_->replica, page_timeout, get_request{id}, found, [then](const auto&) { then(nullptr); });
  };
  to.undos.steady_clock = [this] { return self_->clock().now(); };
  to.undos.clock = options_.clock;
  to.undos.runs_on_nodes = [this](const std::string& task_type) { // the pools may not have reported to a new leader yet
    const auto& pools = fleet_.pools_of(task_type);
    const auto is_own = [](const fleet::pool* x) { return x->kind == pool_kind::local || x->is_edge(); };
    return task_type == "user_task" || is_machine_task(task_type) ||
           (task_type != "noop" && std::any_of(pools.begin(), pools.end(), is_own));
  };

  auto snapshotter_of = [this](const std::string& node) { return fleet_.find_node(node)->snapshotter; };
  to.files.is_there = [this](const std::string& node) {
    const auto* found = fleet_.find_node(node);
    return found && found->snapshotter;
  };
  to.files.restore = [=, this](const std::string& node, const task_id& id, const auto& then) {
    ask<restore_reply>(
      snapshotter_of(node), restore_timeout, restore_request{id}, [then](restore_reply& x) { then(std::move(x)); },
      [then](const caf::error& x) { then(x); });
  };
  to.files.since = [=, this](const std::string& node, const auto& then) {
    if (fleet_.find_node(node)->is_edge)
      then(timestamp{});
    else
      ask<snapshots_since>(
        snapshotter_of(node), page_timeout, snapshots_since_request{}, [then](snapshots_since& x) { then(x.time); },
        [then](const caf::error& x) { then(x); });
  };
  to.files.later_changes = [=, this](const std::string& node, const task_id& id, const auto& then) {
    ask<later_changes_reply>(
      snapshotter_of(node), restore_timeout, later_changes_request{id},
      [then](later_changes_reply& x) { then(std::move(x)); }, [then](const caf::error& x) { then(x); });
  };
  to.files.current_name = [this](const std::string& node, const std::optional<timestamp>& started_at) {
    return current_node_name(settings_, node, started_at);
  };
  to.files.undo = [=, this](const std::string& node, const undo_request& x, const auto& then) {
    ask<undo_reply>(
      snapshotter_of(node), restore_timeout, x, [then](undo_reply& y) { then(std::move(y)); },
      [then](const caf::error& y) { then(y); });
  };
  to.files.log = [this](const task_id& id, const log_entry& line) {
    constexpr uint64_t drops_nothing = uint64_t{1} << 56U; // only the pool knows the attempt's limit
    output_command output{id, line.attempt, drops_nothing, true, {}};
    output.chunk.add(line);
    lead_->entries.add(std::move(output));
  };
  to.files.presence_of = [this](const std::string& node) { return presence_of(node); };
  to.files.hold = [this](const std::string& node, const task_id& task, bool is_held) {
    hold_node(node, hold_cause::restore, task, is_held);
  };
  to.undos.hold = [this](const std::string& node, const task_id& workflow, bool is_held) {
    hold_node(node, hold_cause::undos, workflow, is_held);
  };
  to.files.release = [=, this](const std::string& node, const release_snapshot& x) {
    self_->send(snapshotter_of(node), x);
  };
  to.files.list = [=, this](const std::string& node, const auto& then) {
    // When there is no answer, the next leader looks again.
    ask<stored_snapshots>(snapshotter_of(node), page_timeout, stored_snapshots_request{}, then);
  };
  to.files.look_up = [this](const task_id& id, const auto& then) {
    auto found = [then](task_record& x) { then(std::move(x)); };
    auto failed = [then](const caf::error& x) { then(x); };
    if (options_.router)
      ask<task_record>(options_.router, page_timeout, get_request{id}, found, failed);
    else
      ask<task_record>(lead_->replica, page_timeout, get_request{id}, found, failed);
  };
  return to;
}

// What ran under an earlier leader is with its pools, or it is lost: they say it.
void scheduler_state::load_running(const role_report& x) {
  auto take = [this, workflows = x.workflows](running_page& page) {
    for (const auto& [task, state] : page.tasks)
      if (is_terminal(state.status))
        lead_->undone.undo(*task.spec, state);
    lead_->running.load(page, self_->clock().now());
    for (const auto& id : lead_->running.ids())
      lead_->driven.watch(lead_->running.find(id)->spec, lead_->running.find(id)->state);
    set_alarm();
    for (const auto& workflow : workflows)
      lead_->undone.compensate(*workflow);
    for (const auto& [who, pool] : fleet_.pools())
      agree(*pool, {});
    for (const auto& [name, node] : fleet_.nodes())
      if (node.shared)
        lead_->demands.answer(node);
    if (options_.partition == control_partition) // an earlier leader may have ended a restore, but not its setting
      for (const auto& [key, value] : settings_)
        if (const auto node = restoring_node(key); node && !fleet_.at(*node).work.holds.awaits_undos())
          lead_->entries.add(setting_command{key, {}});
    arm_watch();
    schedule_send();
  };
  ask<running_page>(lead_->replica, page_timeout, running_request{}, std::move(take));
}

// The leader of the control partition decides it for all.
void scheduler_state::take_formats(const format_report& x) {
  if (!lead_)
    return;
  lead_->formats = x;
  if (options_.partition == control_partition && x.common > format_)
    lead_->entries.add(setting_command{std::string{format_setting}, std::to_string(x.common)});
  enter_early();
}

// -- clients -------------------------------------------------------------------

caf::result<propose_reply> scheduler_state::propose(propose_request& x) {
  auto promise = self_->make_response_promise<propose_reply>();
  enter(std::move(x), promise);
  return promise;
}

// A cluster gets a new format some moments after all its members know it. What needs it waits for that, and is refused
// while a member does not know it.
void scheduler_state::enter(propose_request&& x, propose_promise promise) {
  if (!lead_ || refuses_writes_) {
    promise.deliver(
      make_error(ec::not_leader, leaving_ ? "this node is stopping; use another node, or try again after the restart"
                                          : "this node is not ready yet; try again in a moment"));
    return;
  }
  auto needed = format_;
  for (const auto& one : x.commands)
    needed = std::max(needed, options_.needed_format(one));
  const auto& [common, behind] = lead_->formats;
  auto comes_soon = behind.empty() || needed <= common;
  if (needed > format_) {
    if (comes_soon && early_.size() < max_early)
      early_.emplace_back([this, x = std::move(x), promise]() mutable { enter(std::move(x), promise); });
    else
      promise.deliver(
        make_error(ec::unavailable, upgrade_first(behind), std::string{behind.empty() ? "" : needs_upgrade_field}));
    return;
  }
  lead_->entries.add(std::move(x), [promise](caf::expected<propose_reply> reply) mutable {
    if (reply)
      promise.deliver(std::move(*reply));
    else
      promise.deliver(std::move(reply.error()));
  });
}

void scheduler_state::enter_early() {
  for (auto& again : std::exchange(early_, {}))
    again();
}

caf::result<task_record> scheduler_state::roll_back(const rollback_request& x) {
  if (!lead_ || leaving_)
    return make_error(ec::not_leader, "this node is not ready; try again in a moment");
  auto promise = self_->make_response_promise<task_record>();
  lead_->undone.ask(x, [this, promise, id = x.id](const caf::error& error) mutable {
    if (error) {
      promise.deliver(error);
      return;
    }
    self_->request(lead_->replica, page_timeout, get_request{id})
      .then([promise](task_record& task) mutable { promise.deliver(std::move(task)); },
            [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  });
  return promise;
}

void scheduler_state::cancel_running() {
  if (!lead_)
    return;
  for (const auto& id : lead_->running.ids())
    lead_->entries.add(cancel_command{id, "dispatch was stopped and all running tasks were cancelled"});
}

scheduler_status scheduler_state::status(const scheduler_status_request& x) const {
  scheduler_status result;
  if (x.only_settings.empty())
    result.settings = settings_;
  for (const auto& key : x.only_settings)
    if (const auto setting = settings_.find(key); setting != settings_.end())
      result.settings.insert(*setting);
  if (x.with_pools)
    for (const auto& [who, pool] : fleet_.server_pools()) {
      result.pools[pool->name].insert(pool->task_type);
      if (!pool->subsystems.empty())
        result.subsystems[pool->name].insert_range(pool->subsystems);
      if (pool->work.probation.is_on)
        result.probations[pool->name].insert(pool->task_type);
    }
  result.dispatching = !is_stopped();
  if (!lead_)
    return result;
  result.leads = true;
  result.behind = lead_->formats.behind;
  result.running = static_cast<uint32_t>(lead_->running.size());
  result.ready_in_memory = x.only_settings.empty() ? lead_->waiting.ready().size() : 0;
  return result;
}

type_health_reply scheduler_state::find_stalls() {
  type_health_reply result;
  if (!lead_)
    return result;
  const auto now = options_.clock();
  result.stalled = lead_->stalls.find(lead_->waiting.ready(), now);
  if (!leaving_)
    for (auto& change : lead_->stalls.changes_to(settings_, now))
      lead_->entries.add(std::move(change));
  return result;
}

// Under load, something is always on its way. So only a node that stops also waits for what comes later.
caf::result<scheduler_status> scheduler_state::settle() {
  auto promise = self_->make_response_promise<scheduler_status>();
  settling_.emplace(lead_ && !refuses_writes_ ? last_proposal_ + lead_->entries.gathered_entries() : UINT64_MAX,
                    [this, promise]() mutable { promise.deliver(status()); });
  answer_settled();
  return promise;
}

// Starts are added to an entry only when it is proposed, so none for this pool is in a later one.
caf::result<bool> scheduler_state::confirm_departure(const caf::strong_actor_ptr& pool) {
  const auto* known = fleet_.find(address_of(caf::actor_cast<caf::actor_addr>(pool)));
  if (known == nullptr || known->live)
    return false;
  auto promise = self_->make_response_promise<bool>();
  settling_.emplace(last_proposal_, [promise]() mutable { promise.deliver(true); });
  answer_settled();
  return promise;
}

uint64_t scheduler_state::pause() {
  leaving_ = true;
  return lead_ ? lead_->running.count_on_workers() : 0;
}

void scheduler_state::accept_writes() {
  refuses_writes_ = false;
  continue_work();
}

// A node that closes or transfers its leadership waits for an idle log. The next leader finds the work in the store.
void scheduler_state::continue_work() {
  if (lead_ && lead_->has_work_left && !refuses_writes_ && lead_->entries.empty())
    lead_->entries.add(continue_command{});
}

void scheduler_state::answer_settled() {
  const auto is_applied = [this](uint64_t proposal) {
    return !lead_ || lead_->entries.empty() || (proposal <= last_proposal_ && !lead_->entries.has(proposal));
  };
  for (; !settling_.empty() && is_applied(settling_.begin()->first); settling_.erase(settling_.begin()))
    settling_.begin()->second();
}

// -- settings ------------------------------------------------------------------

void scheduler_state::use_setting(const std::string& key, const std::string& value) {
  if (value.empty())
    settings_.erase(key);
  else
    settings_[key] = value;
  if (key == max_concurrent_setting.name) {
    fleet_.set_limit(max_concurrent_setting.in(settings_).value_or(0));
    if (has_loaded() && options_.partition == control_partition) // nodes keep to it as well
      for (const auto& [who, pool] : fleet_.pools())
        lead_->talk.tell(*pool);
  } else if (const auto resized = setting_suffix(key, slots_setting.name)) {
    if (lead_)
      for (const auto* pool : fleet_.pools_of(*resized))
        resize(*pool);
  } else if (key == format_setting) {
    format_ = format_of(settings_);
  } else if (key.starts_with(type_constraints_setting)) {
    fleet_.constraints().set(key, value);
  } else if (is_exclusion_setting(key)) {
    fleet_.set_exclusion(key, value);
  } else if (auto task_type = paused_type(key)) {
    fleet_.set_paused(*task_type, !value.empty());
  } else if (auto tenant = tenant_of_setting(key)) {
    if (lead_)
      lead_->waiting.paused().set(*tenant, !value.empty());
  } else if (auto gate = gate_of_setting(key)) {
    auto nodes = decode_gate_nodes(value);
    fleet_.close_gate_on(key, nodes);
    if (lead_)
      for (auto& cancel : lead_->running.close_gate_on(*gate, nodes))
        lead_->entries.add(std::move(cancel));
  } else if (auto edge = removed_edge(key)) {
    set_removed(*edge, !value.empty());
  } else if (auto held = restoring_node(key)) {
    if (options_.partition != control_partition)
      fleet_.at(*held).work.holds.set(hold_cause::other_partition, {}, !value.empty());
  } else if (auto node = drained_node(key)) {
    if (value.empty())
      fleet_.end_drain(*node);
    else if (const auto end = drain_end.decode(value); end > timestamp{})
      fleet_.drain(*node, end);
    else
      fleet_.drain(*node, std::nullopt);
  }
}

// One partition speaks for all. Attached workers have as many slots as they claim.
void scheduler_state::resize(const fleet::pool& pool) {
  if (options_.partition != control_partition || pool.name != pool.task_type)
    return;
  self_->send(pool.handle, caf::update_atom::value, slots_setting.in(settings_, pool.task_type).value_or(0));
}

bool scheduler_state::is_stopped() const { return settings_.contains(dispatch_setting); }

standstill scheduler_state::still() const {
  if (leaving_)
    return standstill::leaving;
  if (is_stopped())
    return standstill::stopped;
  return disk_ == disk_state::full ? standstill::disk_full : standstill::none;
}

void scheduler_state::set_disk(const disk_report& x) {
  disk_ = x.state;
  schedule_send();
}

// -- the log -------------------------------------------------------------------

void scheduler_state::schedule_send() {
  if (lead_ && !std::exchange(send_scheduled_, true))
    self_->send(self_, caf::flush_atom::value);
}

void scheduler_state::send_gathered() {
  send_scheduled_ = false;
  look_at_clock();
  if (!lead_)
    return;
  auto add_starts = [this](command_batch& entry) {
    const auto now = self_->clock().now();
    lead_->blockers.add_to(entry, now);
    if (!leaving_) // workers leave a node that stops, and return when it does
      lead_->blockers.record_deadlines(entry, now, options_.clock());
    if (!lead_->times.moving())
      lead_->starts.add_to(entry, 2 * options_.entries.max_commands, options_.clock(), still());
  };
  park_stranded();
  park_paused();
  lead_->stalls.follow_fleet();
  while (auto next = lead_->entries.next(last_proposal_ + 1, add_starts)) {
    ++last_proposal_;
    next->batch.time = options_.clock();
    self_->send(lead_->replica, std::move(*next));
  }
  if (lead_->blockers.next_time())
    arm_watch();
  if (lead_->starts.on_probation().next_time())
    set_alarm();
  report_demand();
  load_pages();
}

void scheduler_state::applied(const applied_entry& entry) {
  if (!lead_) { // whoever asks a node that follows hears of a pause or a drain there, too
    for (const auto& [key, value] : entry.settings)
      use_setting(key, value);
    return;
  }
  if (!lead_->entries.has(entry.proposal))
    return; // of an earlier leadership
  log_changes(entry);
  for (const auto time = options_.clock(); const auto& change : entry.changes)
    react(change, entry.index, time);
  for (const auto& change : entry.changes)
    park_class_at_gate(change, lead_->waiting.ready(), lead_->entries);
  lead_->talk.send_entry();
  auto had_format = format_;
  for (const auto& [key, value] : entry.settings)
    use_setting(key, value);
  if (format_ != had_format)
    enter_early();
  if (entry.clock)
    use_clock(*entry.clock);
  for (const auto& document : entry.documents)
    for (auto& cancel : lead_->running.follow(document))
      lead_->entries.add(std::move(cancel));
  for (const auto& document : entry.documents)
    if (document.kind == document_kind::node)
      use_node_document(document.name, document.value.get());
  lead_->waiting.follow(entry);
  lead_->blockers.follow(entry, self_->clock().now());
  settle_commands(entry);
  lead_->has_work_left = entry.has_work_left;
  lead_->are_locks_closed = entry.are_locks_closed;
  continue_work();
  for (const auto& workflow : entry.workflows)
    if (workflow->compensation == compensation_status::running)
      lead_->undone.compensate(*workflow);
  for (const auto& id : entry.due_restores)
    lead_->undone.begin_restore(id);
  for (const auto& task : entry.unneeded_snapshots)
    if (fleet_.captures(task.spec))
      lead_->files.release(task.spec, task.state);
  let_go();
  set_alarm();
  for (const auto& id : entry.watched)
    lead_->parents.add(id, self_->clock().now());
  for (const auto& id : entry.forsaken_parents)
    lead_->parents.forget(id);
  ask_for_parents();
  arm_watch();
  schedule_send();
  answer_settled();
}

void scheduler_state::react(const task_change& change, uint64_t index, timestamp time) {
  lead_->waiting.follow(change, index);
  lead_->starts.follow(change);
  lead_->starts.judge_worker(change, time);
  if (change.kind == change_kind::started)
    lead_->entries.note_start(change.spec->importance);
  if (const auto reason = wait_of(change.state); reason.cause == wait_cause::node)
    release_parked(reason.name); // it may have come back meanwhile
  lead_->driven.watch(change.spec, change.state);
  lead_->undone.follow(change);
  if (!lead_->knows_server_name && (!change.spec->snapshot.files.empty() || has_compensating_task(*change.spec)))
    follow_server_name();
  end_attempts(lead_->running.follow(change));
  if (change.kind == change_kind::ended && change.before == task_status::running && fleet_.captures(*change.spec))
    lead_->files.release(*change.spec, change.state);
  if (change.kind == change_kind::ended && change.spec->further.get(records_paths) && !fleet_.captures(*change.spec))
    for (const auto& node : nodes_with_descendants(change, lead_->running))
      lead_->files.drop(node, change.spec->id); // from now on, they do not work for its workflow
  auto may_have_files = change.state.snapshot_until || change.state.rollback == rollback_status::failed;
  if (change.kind == change_kind::removed && may_have_files && fleet_.captures(*change.spec))
    lead_->files.drop(change.state.node, change.spec->id);
}

// Clients get their results, and what this scheduler proposed itself may have been refused.
void scheduler_state::settle_commands(const applied_entry& entry) {
  for (size_t i = lead_->entries.answer_clients(entry); i < entry.results.size(); ++i) {
    const auto& result = entry.results[i];
    lead_->starts.settle(result.id, !result.error);
    if (result.error)
      lead_->running.refuse_start(result.id);
  }
}

// -- what waits ----------------------------------------------------------------

template <class Page, class Request>
void scheduler_state::load_page(const Request& wanted, std::function<void()> then) {
  ask<Page>(
    lead_->replica, page_timeout, wanted,
    [this, then = std::move(then)](Page& page) {
      lead_->waiting.add_page(page);
      then();
    },
    [this, wanted](const caf::error&) {
      lead_->waiting.page_failed(wanted);
      self_->delayed_send(self_, page_pause, caf::flush_atom::value);
    });
}

void scheduler_state::load_pages() {
  auto wanted = lead_->waiting.wanted_pages();
  for (const auto& x : wanted.ready)
    load_page<ready_page>(x, [this] { schedule_send(); });
  for (const auto& x : wanted.parked)
    load_page<parked_page>(x, [this] {
      let_go();
      load_pages();
    });
  if (wanted.timers)
    load_page<timer_page>(*wanted.timers, [this] {
      set_alarm();
      load_pages(); // it may have come too early for a timer that was added meanwhile
    });
  load_times();
}

void scheduler_state::let_go() {
  auto returned = take_returned_nodes();
  propose_request promotions;
  for (const auto& id : lead_->waiting.let_go(options_.clock()))
    promotions.commands.emplace_back(promote_command{id});
  if (promotions.commands.empty() && returned.empty())
    return;
  lead_->entries.add(std::move(promotions), [this, nodes = std::move(returned)](const caf::expected<propose_reply>&) {
    for (const auto& node : nodes)
      hold_node(node, hold_cause::parked_tasks, {}, false);
    if (!nodes.empty())
      schedule_send();
  });
}

// Each applied entry calls it again, so a backlog of any size passes through a short queue.
void scheduler_state::park_paused() {
  constexpr size_t at_once = 1'000;
  if (lead_->entries.background_size() >= at_once)
    return;
  for (const auto& task : lead_->waiting.paused().take_from(lead_->waiting.ready(), at_once))
    lead_->entries.add_background(promote_command{task.id});
}

void scheduler_state::set_alarm() {
  auto next = lead_->waiting.next_time();
  for (const auto other : {lead_->driven.next_limit(), lead_->starts.on_probation().next_time()})
    if (other && (!next || *other < *next))
      next = other;
  auto& alarm = lead_->next_time;
  if (!next || (alarm.at && *alarm.at <= *next))
    return;
  alarm = {next, ++last_alarm_};
  auto wait = std::clamp(*next - options_.clock(), std::chrono::microseconds{0}, clock_check);
  self_->delayed_send(self_, wait, caf::tick_atom::value, alarm.number);
}

void scheduler_state::time_comes(uint64_t alarm) {
  if (!lead_ || alarm != lead_->next_time.number)
    return; // a newer one is in force
  lead_->next_time.at.reset();
  look_at_clock();
  if (lead_->times.moving())
    return;
  // While timers are held back, each applied entry and each lookup that ends sets the alarm again.
  const auto holds_timers = lead_->deadline_lookups > 0 || lead_->entries.background_size() >= max_background_backlog;
  for (const auto& due : holds_timers ? std::vector<timer_queue::timer>{} : lead_->waiting.take_due(options_.clock())) {
    if (due.kind == keys::timer_kind::eligible)
      lead_->due_tasks.push_back(due.id);
    else if (!lead_->running.starts_or_runs(due.id)) // else its pool watches the deadline
      miss_deadline(due.id);
  }
  promote_due_tasks();
  lead_->starts.on_probation().advance(options_.clock());
  for (auto& late : lead_->driven.take_late())
    if (lead_->running.take(late, nullptr))
      end_attempt(std::move(late));
  let_go();
  if (!holds_timers)
    set_alarm();
  schedule_send();
}

// Missed deadlines come first. Otherwise a limit would offer an expired task, and its tenant would lose the turn.
void scheduler_state::promote_due_tasks() {
  if (lead_->deadline_lookups > 0)
    return;
  for (const auto& id : std::exchange(lead_->due_tasks, {}))
    lead_->entries.add_background(promote_command{id});
}

void scheduler_state::miss_deadline(const task_id& id) {
  ++lead_->deadline_lookups;
  auto end_lookup = [this] {
    if (--lead_->deadline_lookups > 0)
      return;
    promote_due_tasks();
    set_alarm();
  };
  auto found = [this, id, end_lookup](task_record& record) {
    const auto& spec = record.spec;
    violate_command missed{id, violation::rejected, {}};
    if (record.state.fence.attempt > 0 || fleet_.serves(spec.task_type, spec.subsystem))
      missed = {id, violation::timeout, "the deadline passed before an attempt completed"};
    else if (fleet_.pools_of(spec.task_type).empty())
      missed.message = "the deadline passed and no worker served the task type";
    else
      missed.message = "the deadline passed and no worker served the subsystem " + spec.subsystem;
    lead_->entries.add_background(std::move(missed));
    end_lookup();
  };
  auto deleted = [end_lookup](const caf::error&) { end_lookup(); };
  ask<task_record>(lead_->replica, page_timeout, get_fields_request{id}, found, deleted);
}

// -- parents in other partitions -----------------------------------------------

void scheduler_state::load_parents() {
  auto wanted = lead_->parents.wanted_page();
  if (!wanted)
    return;
  ask<remote_parents_page>(
    lead_->replica, page_timeout, *wanted,
    [this](remote_parents_page& page) {
      lead_->parents.add_page(page, self_->clock().now());
      ask_for_parents();
    },
    [this](const caf::error&) { lead_->parents.page_failed(); });
}

void scheduler_state::ask_for_parents() {
  if (!options_.router)
    return;
  load_parents();
  auto time = self_->clock().now();
  for (auto& question : lead_->parents.due(time)) {
    auto partition = question.partition;
    ask<statuses_reply>(
      options_.router, parents_timeout, std::move(question),
      [this, partition](statuses_reply& reply) {
        lead_->parents.answered(partition, reply, self_->clock().now());
        if (!reply.ended.empty() || !reply.missing.empty())
          lead_->entries.add(parents_ended_command{std::move(reply.ended), std::move(reply.missing)});
        ask_for_parents();
      },
      [this, partition](const caf::error&) {
        lead_->parents.failed(partition, self_->clock().now());
        ask_for_parents();
      });
  }
  auto next = lead_->parents.next();
  auto& alarm = lead_->next_parents;
  if (!next || (alarm.at && *alarm.at <= *next))
    return;
  alarm = {next, ++last_alarm_};
  self_->delayed_send(self_, std::max(*next - time, caf::actor_clock::duration_type{0}), caf::get_atom::value,
                      alarm.number);
}

void scheduler_state::parents_due(uint64_t alarm) {
  if (!lead_ || alarm != lead_->next_parents.number)
    return; // a newer one is in force
  lead_->next_parents.at.reset();
  ask_for_parents();
}

// -- the clock -----------------------------------------------------------------

// Before a time goes into the log, or is compared with one.
void scheduler_state::look_at_clock() {
  auto step = watch_clock_.look(options_.clock(), self_->clock().now());
  if (step && lead_)
    correct_clock(*step);
}

retention_terms scheduler_state::terms_of_retention() {
  look_at_clock();
  retention_terms result;
  if (!lead_ || leaving_ || lead_->times.moving())
    return result;
  result.may_remove = true;
  result.clock = lead_->times.clock();
  result.keep = retention_setting.in(settings_);
  return result;
}

void scheduler_state::correct_clock(const clock_step& step) {
  log_line(severity::warning, "scheduler", "the clock was corrected",
           {{"by_s", std::chrono::duration_cast<std::chrono::seconds>(step.by()).count()}});
  lead_->entries.add_first(clock_command{step});
  lead_->times.begin();
  lead_->starts.forget_waits();
  fleet_.move_times(step.by());
}

void scheduler_state::use_clock(const clock_record& x) {
  lead_->times.use(x);
  lead_->waiting.ready().use_clock(x);
  lead_->driven.use_clock(x);
  if (x.settled) { // what was passed over while times moved may be due
    lead_->next_time.at.reset();
    set_alarm();
    return;
  }
  load_times();
  for (const auto& [name, node] : fleet_.nodes())
    lead_->files.collect(name);
}

void scheduler_state::load_times() {
  auto wanted = lead_->times.wanted_page();
  if (!wanted)
    return;
  auto step = lead_->times.clock().newest;
  ask<task_page>(
    lead_->replica, page_timeout, std::move(*wanted),
    [this, step](task_page& page) {
      for (auto& x : lead_->times.add_page(step, page, options_.clock()))
        lead_->entries.add(std::move(x));
      schedule_send();
    },
    [this, step](const caf::error&) {
      lead_->times.page_failed(step);
      self_->delayed_send(self_, page_pause, caf::flush_atom::value);
    });
}

// -- nodes and pools -----------------------------------------------------------

void scheduler_state::offer(const pool_offer& x, const pool_actor& pool, const std::vector<std::string>& subsystems,
                            const worker_capacity& capacity) {
  auto who = address_of(pool.address());
  auto fresh = fleet_.add(pool, who, x, subsystems, capacity);
  auto& known = *fleet_.find(who);
  if (fresh) {
    self_->monitor(pool);
    if (slots_setting.in(settings_, x.task_type))
      resize(known);
  }
  if (!fleet_.update(known, x))
    return; // it was overtaken by a newer one
  if (has_loaded())
    agree(known, x);
  schedule_send();
}

void scheduler_state::take_custody_report(custody_report& x, const caf::strong_actor_ptr& from) {
  if (auto* pool = fleet_.find(address_of(caf::actor_cast<caf::actor_addr>(from))))
    pool->custody = std::move(x);
}

void scheduler_state::agree(fleet::pool& pool, const pool_offer& x) {
  auto had_agreed = pool.work.agreed;
  end_attempts(lead_->running.agree(pool, x));
  if (pool.work.agreed && !had_agreed) {
    end_absence(pool.host->name);
    await_parked(pool.host->name);
    release_parked(pool.host->name);
    let_go();
  }
  if (!pool.work.agreed || lead_->running.next_loss())
    arm_watch(); // it was asked, and is asked again when it says nothing
}

void scheduler_state::set_capacity(const node_capacity& x) {
  fleet_.update(x);
  schedule_send();
}

void scheduler_state::set_share(const slot_share& x, const caf::strong_actor_ptr& keeper) {
  if (!fleet_.update(x, keeper) || !lead_)
    return;
  lead_->demands.answer(fleet_.at(x.node));
  schedule_send();
}

void scheduler_state::set_snapshotter(const snapshotter_offer& x) {
  auto& node = fleet_.at(x.node);
  fleet_.add_hooked_types(x.hooked_types);
  auto handle = caf::actor_cast<snapshotter_actor>(x.handle);
  if (node.snapshotter == handle)
    return;
  node.snapshotter = std::move(handle);
  self_->monitor(node.snapshotter);
  if (!lead_)
    return;
  lead_->undone.node_left(x.node); // that was asked of the one before
  lead_->files.collect(x.node);
}

void scheduler_state::report_demand() {
  if (!fleet_.has_shares() || !has_loaded())
    return;
  slot_demands::view view{fleet_,
                          [this, time = options_.clock()](const fleet::pool& x) {
                            return holds_up(still(), x.task_type) ? priority_counts{}
                                                                  : lead_->starts.waiting_for(x, time);
                          },
                          [this](const fleet::node& x) { return lead_->running.taken(x); }};
  auto reports = lead_->demands.due(view, self_->clock().now());
  for (auto& x : reports) {
    x.demand.partition = options_.partition;
    x.demand.number = ++last_demand_;
    self_->send(caf::actor_cast<slot_keeper_actor>(x.keeper), std::move(x.demand));
  }
  if (!reports.empty())
    arm_watch();
}

void scheduler_state::down(const caf::actor_addr& source) {
  remove_pool(address_of(source));
  for (auto& [name, node] : fleet_.nodes())
    if (node.snapshotter && node.snapshotter.address() == source) {
      node.snapshotter = nullptr;
      if (lead_)
        lead_->undone.node_left(name);
    }
  arm_watch();
  schedule_send();
}

void scheduler_state::remove_pool(const fleet::address& who) {
  auto pool = fleet_.remove(who);
  if (!pool || !lead_)
    return;
  pool->host->work.left_at = self_->clock().now();
  lead_->demands.forget(*pool);
  lead_->blockers.note_departure(*pool, self_->clock().now());
  end_attempts(lead_->running.remove(*pool, self_->clock().now()));
}

// -- looking after them --------------------------------------------------------

bool scheduler_state::must_watch() const {
  return lead_->running.next_loss() || !lead_->files.empty() || lead_->undone.is_busy() || lead_->demands.waits() ||
         fleet_.must_drain() || lead_->talk.must_look() || lead_->blockers.next_time();
}

void scheduler_state::arm_watch() {
  if (watching_ || !lead_ || !must_watch())
    return;
  watching_ = true;
  caf::actor_clock::duration_type wait = options_.watch_interval;
  for (const auto& time : {lead_->running.next_loss(), lead_->blockers.next_time()})
    if (time)
      wait = std::clamp(*time - self_->clock().now(), caf::actor_clock::duration_type{0}, wait);
  self_->delayed_send(self_, wait, caf::monitor_atom::value);
}

void scheduler_state::watch() {
  watching_ = false;
  if (!lead_)
    return;
  end_attempts(lead_->running.take_lost(self_->clock().now()));
  if (format_ >= kept_arrival_format)
    for (const auto& overdue : lead_->running.take_overdue_keys(self_->clock().now()))
      lead_->entries.add(overdue);
  for (const auto& silent : lead_->talk.look()) {
    self_->demonitor(fleet_.find(silent)->handle.address());
    remove_pool(silent);
  }
  lead_->running.stop_drained(options_.clock());
  lead_->files.look();
  lead_->undone.look();
  lead_->demands.repeat(options_.demand_again, self_->clock().now());
  arm_watch();
  schedule_send();
}

// -- attempts ------------------------------------------------------------------

// What a pool asked for before another scheduler could be elected has run out when that takes attempts for lost; so a
// scheduler that does not know yet that there is another one grants nothing. What was applied until it is confirmed has
// been heard here then: also a gate that closed and was acknowledged before the pool asked.
void scheduler_state::lease(lease_request& x, const caf::strong_actor_ptr& from, bool begins) {
  if (!has_loaded())
    return; // it asks again
  ask<uint64_t>(lead_->replica, confirm_timeout, confirm_request{},
                [this, x = std::move(x), begins, who = address_of(caf::actor_cast<caf::actor_addr>(from))](uint64_t&) {
                  if (const auto* pool = fleet_.find(who))
                    lead_->running.grant(x, *pool, begins);
                });
}

void scheduler_state::finish(outcome_batch& x, const caf::strong_actor_ptr& from) {
  if (!has_loaded())
    return; // it is sent again
  auto who = address_of(caf::actor_cast<caf::actor_addr>(from));
  auto* sender = fleet_.find(who);
  for (const auto& outcome : x.outcomes)
    if (lead_->running.outlives_pool(outcome, sender, self_->clock().now()))
      arm_watch();
    else if (lead_->running.take(outcome, sender))
      end_attempt(outcome);
    else if (sender && !lead_->running.find(outcome.id, outcome.fence))
      settle_stale(outcome, who);
  schedule_send();
}

// The chunks are proposed before the outcomes, so the log of a task is complete when it has ended.
caf::result<output_reply> scheduler_state::take_output(output_batch& x, const caf::strong_actor_ptr& from) {
  if (!lead_)
    return make_error(ec::not_leader, "this node does not lead the partition");
  auto promise = self_->make_response_promise<output_reply>();
  x.unpack_delays();
  propose_output(std::move(x.chunks), [promise](const caf::expected<propose_reply>& done) mutable {
    if (done)
      promise.deliver(output_reply{});
    else
      promise.deliver(done.error());
  });
  finish(x.ended, from);
  return promise;
}

void scheduler_state::propose_output(std::vector<output_command> chunks, proposals::answer done) {
  propose_request request;
  for (auto& one : chunks) {
    if (disk_ != disk_state::ok) // the remaining space is for outcomes; readers get a notice
      one.chunk.lines.clear();
    request.commands.emplace_back(std::move(one));
  }
  lead_->entries.add(std::move(request), std::move(done));
}

// What is ignored is acknowledged, so only a leader that a quorum has confirmed may ignore it.
caf::result<edge_receipt> scheduler_state::take_delivery(edge_delivery& x) {
  if (!has_loaded())
    return make_error(ec::not_leader, "this node does not lead the partition");
  auto promise = self_->make_response_promise<edge_receipt>();
  ask<uint64_t>(
    lead_->replica, confirm_timeout, confirm_request{},
    [this, x = std::move(x), promise](uint64_t&) mutable { apply_delivery(x, promise); },
    [promise](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

namespace {

void drop_foreign_attempts(worker_report& x, attempts& running) {
  const auto drop_from = [&](auto& entries) {
    const auto is_foreign = [&](const auto& entry) {
      const auto* attempt = running.find(entry.id);
      return attempt != nullptr && has_other_key(x.worker, attempt->state.worker);
    };
    entries.erase(std::remove_if(entries.begin(), entries.end(), is_foreign), entries.end());
  };
  drop_from(x.running.attempts);
  drop_from(x.output.chunks);
  drop_from(x.output.ended.outcomes);
}

} // namespace

// A renewal needs the confirmation of a quorum, like a pool's lease: the next leader waits one lease from its election.
caf::result<worker_report_reply> scheduler_state::take_report(worker_report& x) {
  if (!has_loaded())
    return make_error(ec::not_leader, "this node does not lead the partition");
  auto promise = self_->make_response_promise<worker_report_reply>();
  ask<uint64_t>(
    lead_->replica, confirm_timeout, confirm_request{},
    [this, x = std::move(x), promise](uint64_t&) mutable { apply_report(x, promise); },
    [promise](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

void scheduler_state::apply_report(worker_report& x, caf::typed_response_promise<worker_report_reply> promise) {
  auto& running = lead_->running;
  auto reply = std::make_shared<worker_report_reply>();
  reply->partitions = lead_->partitions;
  const attempts::moment time{self_->clock().now(), options_.clock(), lead_->times.clock()};
  x.output.unpack_delays();
  drop_foreign_attempts(x, running);
  progress_batch live;
  for (auto& beat : x.running.attempts)
    if (auto renewal = running.renew(beat.id, beat.fence, x.limits, time)) {
      reply->renewed.push_back(*renewal);
      if (beat.has_progress || !beat.lines.empty())
        live.attempts.push_back(std::move(beat));
    }
  progress(live);
  if (!x.worker.empty() && reply->renewed.empty())
    reply->task_type = running.task_type_of(x.worker);
  std::vector<output_command> chunks;
  for (auto& one : x.output.chunks)
    if (const auto* of = running.find(one.id);
        of && of->state.fence.attempt == one.attempt && !of->finishing && permits_task(x.limits, *of->spec))
      chunks.push_back(std::move(one));
  propose_output(std::move(chunks), [](const caf::expected<propose_reply>&) {});
  auto count_down = [reply, promise, missing = std::make_shared<size_t>(x.output.ended.outcomes.size() + 1)]() mutable {
    if (--*missing == 0)
      promise.deliver(std::move(*reply));
  };
  for (auto& outcome : x.output.ended.outcomes) {
    auto acknowledge = [reply, count_down, id = outcome.id, fence = outcome.fence](bool accepted) mutable {
      reply->receipts.push_back({id, fence, accepted});
      count_down();
    };
    if (running.take_from_worker(outcome, x.limits, time, acknowledge))
      end_attempt(std::move(outcome));
    else
      count_down();
  }
  count_down();
  arm_watch();
}

// The attempt does not run any more: its outcome was sent twice, or somebody else ended it.
void scheduler_state::settle_stale(const attempt_outcome& x, const fleet::address& who) {
  auto settle = [this, who, id = x.id, fence = x.fence](bool accepted) {
    const auto* pool = fleet_.find(who);
    if (!pool)
      return;
    assignment_batch message;
    message.settled.push_back({id, fence, accepted});
    lead_->talk.tell(*pool, std::move(message));
  };
  ask<task_record>(
    lead_->replica, page_timeout, get_request{x.id},
    [settle, x](task_record& task) {
      if (task.state.status != task_status::running || task.state.fence != x.fence)
        settle(is_in_log(x, task.state));
    },
    [settle](const caf::error& error) {
      if (describe(error).code == ec::not_found)
        settle(false);
    });
}

void scheduler_state::end_attempts(attempts::outcomes x) {
  for (auto& one : x)
    end_attempt(std::move(one));
}

// What a failed attempt changed is put back before its end is in the log.
void scheduler_state::end_attempt(attempt_outcome x) {
  auto cancelled = x.kind == violation::none && lead_->entries.cancels(*lead_->running.find(x.id)->spec);
  const auto& running = lead_->running.end(x, cancelled);
  if ((x.kind == violation::none && !x.requeue) || is_driven(running.state) || !fleet_.captures(*running.spec)) {
    finish_attempt(x, rollback_status::none, {});
    return;
  }
  lead_->entries.add(rollback_command{x.id, rollback_status::running, {}});
  // An edge node that has restarted does not know whether the handler had begun.
  const auto has_files = !running.spec->snapshot.files.empty();
  const auto is_lost = x.kind == violation::lost && !x.requeue;
  const auto is_unsure = x.kind == violation::lost && offline_allowance_of(running.state.worker);
  captured_files::attempt of{running.state.node, has_files && is_lost ? running.state.started_at : std::nullopt,
                             has_files && x.started_at && !is_unsure};
  // An edge node makes its prompt restores itself, so one that the cluster asks for is late.
  const auto* node = fleet_.find_node(running.state.node);
  of.is_automatic = offline_allowance_of(running.state.worker) || (is_lost && (node == nullptr || node->pools == 0));
  of.cause = undo_cause_of(*running.spec, running.state);
  of.number = x.fence.attempt;
  lead_->files.restore(x.id, of, [this, x](captured_files::result how, std::string message, const auto& verdict) {
    using result = captured_files::result;
    if (!lead_->running.find(x.id, x.fence)) // somebody ended it meanwhile
      return;
    if (verdict)
      lead_->entries.add(undo_verdict_command{x.id, *verdict});
    if (how == result::overdue)
      lead_->entries.add(overdue_undo_command{x.id, {}});
    const auto status = how == result::restored       ? rollback_status::done
                        : how == result::not_captured ? rollback_status::none
                                                      : rollback_status::failed;
    finish_attempt(x, status, std::move(message));
  });
  arm_watch();
}

void scheduler_state::finish_attempt(const attempt_outcome& x, rollback_status rollback, std::string message) {
  auto random = [this] { return std::uniform_real_distribution<double>{}(random_); };
  lead_->entries.add(lead_->running.finish(x, rollback, std::move(message), options_.clock(), random));
}

void scheduler_state::progress(progress_batch& x) {
  if (!lead_)
    return;
  auto events = lead_->running.take(x, options_.clock());
  if (x.attempts.empty())
    return;
  self_->send(events_, live_events{options_.partition, std::move(events)});
  self_->send(lead_->replica, std::move(x));
}

// -- why -----------------------------------------------------------------------

caf::result<why_reply> scheduler_state::why(const why_request& x) {
  auto not_ready = [] { return make_error(ec::not_leader, "this node is not ready yet; try again in a moment"); };
  if (!lead_)
    return not_ready();
  auto promise = self_->make_response_promise<why_reply>();
  self_->request(lead_->replica, task_timeout, get_request{x.id})
    .then(
      [this, promise, not_ready](const task_record& task) mutable {
        if (!lead_)
          promise.deliver(not_ready());
        else
          explain_with_limits(task, {}, std::move(promise));
      },
      [promise](caf::error& error) mutable { promise.deliver(std::move(error)); });
  return promise;
}

// Only the state machine knows the overrides, pauses and holds. `known` has the records that have been read so far.
void scheduler_state::explain_with_limits(const task_record& task, std::vector<limit_record> known,
                                          caf::typed_response_promise<why_reply> promise) {
  const auto limits = wait_of(task.state).is_limit() ? shared_limits_of(task.spec) : std::vector<shared_limit>{};
  if (known.size() == limits.size()) {
    explain_to(task, std::move(known), std::move(promise));
    return;
  }
  const auto name = limits[known.size()].reason;
  self_->request(lead_->replica, task_timeout, limits_request{name, {}, 1})
    .then(
      [this, task, known, name, promise](const limit_page& page) mutable {
        const auto& found = page.limits;
        const auto is_listed = !found.empty() && reason_of_limit(found.front().kind, found.front().key) == name;
        known.push_back(is_listed ? found.front() : record_of_limit(name));
        if (lead_)
          explain_with_limits(task, std::move(known), std::move(promise));
        else
          promise.deliver(make_error(ec::not_leader, "this node no longer leads the partition; try again"));
      },
      [promise](caf::error& error) mutable { promise.deliver(std::move(error)); });
}

// The log says of an attempt that waits in its pool that it runs; that its handler was not called yet only the pool
// knows.
void scheduler_state::explain_to(const task_record& task, std::vector<limit_record> limits,
                                 caf::typed_response_promise<why_reply> promise) {
  auto reply = explain(task, {fleet_, lead_->waiting, lead_->running, lead_->files, lead_->parents, still(),
                              options_.clock(), self_->clock().now(), std::move(limits), lead_->are_locks_closed,
                              settings_.contains(restore_pause_setting)});
  if (task.state.status == task_status::pending && wait_of(task.state).cause == wait_cause::children) {
    explain_children(std::make_shared<child_survey>(), 0, std::move(reply), std::move(promise));
    return;
  }
  const auto* running = lead_->running.find(task.spec.id);
  if (task.state.status != task_status::running || !running || !running->pool) {
    promise.deliver(std::move(reply));
    return;
  }
  auto say = [promise, reply, task](uint32_t waiting) mutable {
    promise.deliver(waiting > 0 ? explain_wait_in_pool(task, waiting) : std::move(reply));
  };
  auto no_answer = [say](const caf::error&) mutable { say(0); };
  auto pool = running->pool->handle;
  self_->request(pool, pool_timeout, workers_request{})
    .then(
      [this, pool, say, no_answer, id = task.spec.id](const workers_reply& workers) mutable {
        auto has_it = [&](const worker_status& x) { return x.task == id; };
        if (std::any_of(workers.workers.begin(), workers.workers.end(), has_it))
          say(0);
        else
          self_->request(pool, pool_timeout, pools_request{})
            .then([say](const pool_status& x) mutable { say(x.waiting); }, no_answer);
      },
      no_answer);
}

// Reads a page of steps at a time, so that a large map delays nothing else.
void scheduler_state::explain_children(const std::shared_ptr<child_survey>& survey, uint32_t after, why_reply reply,
                                       caf::typed_response_promise<why_reply> promise) {
  if (!lead_) {
    promise.deliver(make_error(ec::not_leader, "this node no longer leads the partition; try again"));
    return;
  }
  const auto fail = [promise](caf::error& error) mutable { promise.deliver(std::move(error)); };
  const auto read_statuses = [=, this, replica = lead_->replica](const step_page& page) {
    const auto next = page.steps.empty() || page.steps.back().number >= page.total ? 0 : page.steps.back().number;
    self_->request(replica, task_timeout, task_statuses_request{survey->add(page)})
      .then(
        [this, survey, next, reply, promise](const task_statuses_reply& children) mutable {
          survey->add_held(children.held);
          if (next != 0)
            return explain_children(survey, next, std::move(reply), std::move(promise));
          survey->explain(reply);
          promise.deliver(std::move(reply));
        },
        fail);
  };
  self_->request(lead_->replica, task_timeout, steps_request{reply.id, after}).then(read_statuses, fail);
}

// -- the actor -----------------------------------------------------------------

scheduler_state::interface::behavior_type scheduler(scheduler_state::pointer self, scheduler_options options,
                                                    event_hub_actor events) {
  self->state.set_up(self, std::move(options), std::move(events));
  self->set_down_handler([=](const caf::down_msg& x) { self->state.down(x.source); });
  return {
    [=](propose_request& x) { return self->state.propose(x); },
    [=](const why_request& x) { return self->state.why(x); },
    [=](const scheduler_status_request& x) { return self->state.status(x); },
    [=](const settle_request&) { return self->state.settle(); },
    [=](const stalls_request&) { return self->state.find_stalls(); },
    [=](const retention_request&) { return self->state.terms_of_retention(); },
    [=](const rollback_request& x) { return self->state.roll_back(x); },
    [=](const resources_request&) { return self->state.resources(); },
    [=](const snapshotter_offer& x) { self->state.set_snapshotter(x); },
    [=](const role_report& x) { self->state.take_role(x, caf::actor_cast<replica_actor>(self->current_sender())); },
    [=](const format_report& x) { self->state.take_formats(x); },
    [=](const applied_ptr& x) { self->state.applied(*x); },
    [=](const pool_offer& x, const caf::strong_actor_ptr& pool) {
      self->state.offer(x, caf::actor_cast<pool_actor>(pool));
    },
    [=](const subsystem_offer& x, const caf::strong_actor_ptr& pool) {
      self->state.offer(x.offer, caf::actor_cast<pool_actor>(pool), x.subsystems);
    },
    [=](const worker_offer& x, const caf::strong_actor_ptr& pool) {
      self->state.offer(x.offer.offer, caf::actor_cast<pool_actor>(pool), x.offer.subsystems, x.capacity);
    },
    [=](const bounded_offer& x, const caf::strong_actor_ptr& pool) {
      auto capacity = x.offer.capacity;
      capacity.concurrency = x.concurrency;
      self->state.offer(x.offer.offer.offer, caf::actor_cast<pool_actor>(pool), x.offer.offer.subsystems, capacity);
    },
    [=](const node_capacity& x) { self->state.set_capacity(x); },
    [=](const slot_share& x, const caf::strong_actor_ptr& keeper) { self->state.set_share(x, keeper); },
    [=](lease_request& x) { self->state.lease(x, self->current_sender(), false); },
    [=](start_request& x) { self->state.lease(x.asked, self->current_sender(), true); },
    [=](outcome_batch& x) { self->state.finish(x, self->current_sender()); },
    [=](const departure_request&) { return self->state.confirm_departure(self->current_sender()); },
    [=](custody_report& x) { self->state.take_custody_report(x, self->current_sender()); },
    [=](output_batch& x) { return self->state.take_output(x, self->current_sender()); },
    [=](progress_batch& x) { self->state.progress(x); },
    [=](const disk_report& x) { self->state.set_disk(x); },
    [=](worker_report& x) { return self->state.take_report(x); },
    [=](const edge_offer& x, const caf::strong_actor_ptr& session) {
      self->state.offer(x, caf::actor_cast<pool_actor>(session));
    },
    [=](edge_delivery& x) { return self->state.take_delivery(x); },
    [=](caf::close_atom) { self->state.cancel_running(); },
    [=](caf::leave_atom) { self->state.leave(); },
    [=](caf::flush_atom) { self->state.send_gathered(); },
    [=](caf::tick_atom, uint64_t alarm) { self->state.time_comes(alarm); },
    [=](caf::monitor_atom) { self->state.watch(); },
    [=](caf::get_atom, uint64_t alarm) { self->state.parents_due(alarm); },
    [=](caf::redirect_atom, const caf::strong_actor_ptr& hub) {
      self->state.set_events(caf::actor_cast<event_hub_actor>(hub));
    },
    [=](caf::open_atom) { self->state.accept_writes(); },
    [=](const pause_before_stop&) { return self->state.pause(); },
  };
}

scheduler_interface spawn_scheduler(caf::actor_system& system, scheduler_options options, event_hub_actor events) {
  return system.spawn(scheduler, std::move(options), std::move(events));
}

} // namespace overwatch
