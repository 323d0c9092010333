#include "actors/log/replica.hpp"

#include "actors/log/replica_group.hpp"
#include "actors/log/replica_store.hpp"
#include "actors/log/replica_values.hpp"
#include "actors/log/snapshot_changes.hpp"
#include "actors/state/documents/access_setting.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/documents/log_level_setting.hpp"
#include "actors/state/workflows/owed_compensation.hpp"
#include "actors/state/values/task_codec.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

namespace overwatch {

namespace {

using replica_group::replica_pointer;
using replica_group::steady_now;
using namespace replica_store;

// The ticks of all groups of a node fall together, so that a link sends what they say in one message.
constexpr log_time tick_grid{20};

// A leader without a lease gets one with the next answers, or does not lead any more soon.
constexpr log_time confirm_patience{500};
constexpr size_t max_confirmations = 10'000;

// -- log -----------------------------------------------------------------------

void report_role(replica_pointer self) {
  auto& state = self->state;
  role_report report;
  report.leads = state.log->log().leads();
  report.epoch = state.machine->epoch();
  report.partitions = state.options.partitions;
  report.settings = state.machine->settings();
  for (const auto& x : state.machine->stats().counts)
    if (report.task_types.empty() || report.task_types.back() != x.task_type)
      report.task_types.push_back(x.task_type);
  report.parked = state.machine->admission().parked_reasons();
  report.freed = state.machine->admission().free_reasons();
  report.clock = state.machine->clock();
  report.blocking_classes = state.machine->admission().blocking_classes();
  report.has_work_left = state.machine->has_work_left();
  report.closed_gates = state.machine->admission().closed_gates();
  for (auto& workflow : state.machine->workflows().unfinished())
    if (workflow.compensation == compensation_status::running)
      report.workflows.push_back(std::make_shared<const workflow_record>(std::move(workflow)));
  report.later_undos = state.machine->undos().waiting();
  self->send(state.scheduler, std::move(report));
}

// The control partition has what counts for all nodes, also for those that follow.
void follow_settings(replica_pointer self) {
  const auto& options = self->state.options;
  if (options.partition == control_partition && !options.log_level.empty())
    follow_log_level(self->state.machine->settings(), options.log_level);
}

// The first entry of the leadership of this replica.
bool opens_own_leadership(replica_pointer self, const command_batch& batch) {
  const auto& log = self->state.log->log();
  const auto* opening = batch.commands.empty() ? nullptr : std::get_if<lead_command>(&batch.commands.front());
  return opening && log.leads() && opening->epoch == log.term();
}

command_batch opening_entry(replica_pointer self) {
  const auto& state = self->state;
  command_batch opening{state.options.clock(), {lead_command{state.log->log().term(), state.options.node}}};
  if (state.founds && state.machine->epoch() == 0)
    opening.commands.emplace_back(
      setting_command{std::string{access_setting}, std::string{name_of(state.options.access)}});
  return opening;
}

// All earlier entries are applied, so the format cannot change any more without this leader. In one that is not served,
// the leadership stays closed. The control partition raises its format itself, and the others wait for its mirror: a
// mirror entry would overwrite a format that they had set.
void take_opening(replica_pointer self) {
  auto& state = self->state;
  state.group.awaits_format = !is_served(state.machine->format());
  if (!state.group.awaits_format) {
    state.group.opened = true;
    report_role(self);
    replica_group::tell_leader(self);
    if (state.options.standalone)
      replica_group::tell_formats(self);
    replica_group::look_soon(self);
  } else if (state.options.partition == control_partition) {
    const setting_command raise{std::string{format_setting}, std::to_string(oldest_served_format)};
    state.refused.push_back({format_proposal, {state.options.clock(), {raise}}});
  }
}

// A second opening entry follows everything that was proposed meanwhile. It also corrects the log's clock, which the
// first format could not set back.
void reopen_when_served(replica_pointer self) {
  auto& state = self->state;
  if (is_served(state.machine->format()) && std::exchange(state.group.awaits_format, false))
    state.refused.push_back({format_proposal, opening_entry(self)});
}

void apply_entry(replica_pointer self, committed_entry& x) {
  auto& state = self->state;
  if (x.kind != entry_kind::command) {
    state.machine->skip(x.index);
    return;
  }
  auto entry = std::make_shared<applied_entry>(state.machine->apply(x.batch, x.index));
  entry->proposal = x.proposal;
  flush_when_due(self);
  if (state.recovering)
    return; // nobody has asked for it since this node runs
  if (!entry->settings.empty())
    follow_settings(self);
  answer_waits(self, *entry);
  answer_value_waits(self, *entry);
  auto has_nodes = std::any_of(entry->documents.begin(), entry->documents.end(),
                               [](const auto& change) { return change.kind == document_kind::node; });
  auto is_for_all = [](const auto& change) { return drained_node(change.first) || change.first == format_setting; };
  auto has_news = std::any_of(entry->settings.begin(), entry->settings.end(), is_for_all);
  applied_ptr shared = std::move(entry);
  for (const auto& watcher : state.watchers)
    self->send(watcher, shared);
  auto is_of_alert = [](const task_change& change) { return change.spec->origin.kind == origin_kind::alert; };
  if (!shared->settings.empty() || !shared->documents.empty() ||
      std::any_of(shared->changes.begin(), shared->changes.end(), is_of_alert))
    for (const auto& watcher : state.control_watchers)
      self->send(watcher, shared);
  self->send(state.links.metrics, shared);
  self->send(state.links.events, shared);
  // Last: of all that a thread sends it runs the newest first, and clients wait for what the scheduler says.
  if (opens_own_leadership(self, x.batch)) {
    take_opening(self);
  } else {
    self->send(state.scheduler, shared);
    reopen_when_served(self);
  }
  if (has_news)
    replica_group::tell_leader(self);
  else if (has_nodes)
    replica_group::tell_roster(self);
}

// The log's own time: elections and heartbeats. A log with one member has none.
void tick_when_due(replica_pointer self) {
  auto& state = self->state;
  const auto& log = state.log->log();
  auto next = log.next_timeout();
  if (next < log_time::max() - tick_grid)
    next = (next + tick_grid - log_time{1}) / tick_grid * tick_grid;
  auto is_alone = log.leads() && log.configuration().members.size() == 1;
  if (is_alone || next == log_time::max() || (state.next_tick && *state.next_tick <= next))
    return;
  state.next_tick = next;
  self->delayed_send(self, std::max(log_time{0}, next - steady_now(self)), caf::update_atom::value);
}

void leadership_lost(replica_pointer self) {
  self->state.group.opened = self->state.group.awaits_format = false;
  self->state.group.formats.reset();
  self->state.group.progress.clear();
  self->state.refused.clear();
  replica_group::stop_shipping(self);
  report_role(self);
}

// What a log that leads refuses (it hands its leadership over, or has too much on its way) waits for its turn.
void propose(replica_pointer self, proposal& x) {
  auto& state = self->state;
  if (state.refused.empty() && state.log->propose(x.number, x.batch))
    return;
  if (state.log->log().leads())
    state.refused.push_back(std::move(x));
  else
    report_role(self); // whoever asked has to ask again
}

void propose_refused(replica_pointer self) {
  auto& refused = self->state.refused;
  while (!refused.empty() && self->state.log->propose(refused.front().number, refused.front().batch))
    refused.pop_front();
}

log_driver_hooks make_hooks(replica_pointer self) {
  log_driver_hooks hooks;
  hooks.write = [self](journal_write x) { write(self, std::move(x)); };
  hooks.apply = [self](committed_entry& x) { apply_entry(self, x); };
  hooks.send = [self](log_message&& x) { replica_group::send(self, std::move(x)); };
  hooks.send_snapshot = [self](member_id to) { replica_group::ship(self, to); };
  hooks.install = [self] { replica_group::install_when_quiet(self); };
  hooks.leadership_gained = [self] {
    auto opening = opening_entry(self);
    self->state.log->propose(0, opening);
  };
  hooks.leadership_lost = [self] { leadership_lost(self); };
  hooks.group_changed = [self] { replica_group::tell_leader(self); };
  return hooks;
}

caf::error not_confirmed() {
  return make_error(ec::not_leader, "no majority has confirmed that this node leads the partition");
}

caf::result<uint64_t> confirm(replica_pointer self) {
  auto& state = self->state;
  const auto& log = state.log->log();
  if (!state.group.opened || state.confirmations.size() >= max_confirmations)
    return not_confirmed();
  auto now = steady_now(self);
  state.log->wake(now);
  if (log.has_lease(now))
    return log.term();
  auto promise = self->make_response_promise<uint64_t>();
  state.confirmations.push_back({promise, now + confirm_patience});
  return promise;
}

void answer_confirmations(replica_pointer self) {
  auto& waiting = self->state.confirmations;
  if (waiting.empty())
    return;
  const auto& log = self->state.log->log();
  auto now = steady_now(self);
  auto leads = self->state.group.opened;
  auto has_lease = leads && log.has_lease(now);
  for (; !waiting.empty() && (has_lease || !leads || waiting.front().until <= now); waiting.pop_front())
    if (has_lease)
      waiting.front().promise.deliver(log.term());
    else
      waiting.front().promise.deliver(not_confirmed());
}

// What follows from every event of the log.
void after_event(replica_pointer self) {
  propose_refused(self);
  answer_confirmations(self);
  replica_group::review_own_problems(self);
  tick_when_due(self);
  replica_group::keep_looking(self);
}

// Of the entries up to here nobody was told.
void tell_position(replica_pointer self) {
  const auto& state = self->state;
  self->send(state.links.events, applied_position{state.options.partition, state.machine->applied()});
}

// Is this the begin of a cluster? One that has a log already may be from before there were access keys.
bool founds_cluster(const replica_state& state) {
  constexpr size_t first_bytes = 64 << 10; // barriers of starts that came to nothing
  const auto& x = state.options;
  if (x.partition != control_partition || x.initial_members.empty() || state.machine->epoch() > 0)
    return false;
  auto first = make_entry_reader(*state.links.db, x.partition)(1, UINT64_MAX - 1, first_bytes);
  return std::none_of(first.begin(), first.end(), [](const auto& one) { return one.kind == entry_kind::command; });
}

// Takes up where the store was left: the state, then the entries that it does not contain yet.
void recover(replica_pointer self, const log_maker& make_log) {
  auto& state = self->state;
  const auto& db = *state.links.db;
  const auto& x = state.options;
  state.machine = std::make_unique<partition_state>(db, x.partition, x.partitions);
  state.founds = founds_cluster(state);
  auto log = make_log({x.partition, x.self, x.initial_members, make_entry_reader(db, x.partition),
                       [self] { return replica_group::avoids_leadership(self); }});
  state.log = std::make_unique<log_driver>(x.partition, std::move(log), make_hooks(self));
  state.recovering = true;
  state.log->start(db, state.machine->applied(), steady_now(self));
  state.recovering = false;
  follow_settings(self);
  tell_position(self);
  if (state.machine->dirty())
    keep_ticking(self);
  if (state.log->log().leader() == 0)
    replica_group::tell_leader(self);
  if (!state.log->log().leads())
    report_role(self); // the scheduler of a node that follows tells the settings that were stored
  tick_when_due(self);
}

// Retention spares a task that owes an undo or can still be rolled back. The state's own time stands still while the
// partition is idle.
void exclude_kept_snapshots(replica_pointer self, std::vector<task_id>& ids) {
  const auto& state = self->state;
  const auto time = state.options.clock();
  auto is_kept = [&](const task_id& id) {
    const auto entry = state.machine->tasks().peek(id);
    if (!entry || owed_undo_of(*entry->spec) || needs_snapshot(*entry->spec) ||
        is_owed_compensation(state.machine->tasks(), *entry->spec))
      return entry.has_value();
    const auto& task = entry->state;
    return task.snapshot_until && task.finished_at &&
           state.machine->clock().age(*task.finished_at, time) < *task.snapshot_until - *task.finished_at;
  };
  ids.erase(std::remove_if(ids.begin(), ids.end(), is_kept), ids.end());
}

} // namespace

// The state that was installed takes the place of the one in memory. Whoever waits asks again. Subscribers get the
// difference in front of any later entry, so none of them needs a way of its own to notice a snapshot.
void replica_group::restart_machine(replica_pointer self) {
  auto& state = self->state;
  auto installed =
    std::make_unique<partition_state>(*state.links.db, state.options.partition, state.options.partitions);
  auto changes = snapshot_changes(state.options.partition, *state.machine, *installed);
  changes.time = state.options.clock();
  state.machine = std::move(installed);
  const applied_ptr shared = std::make_shared<applied_entry>(std::move(changes));
  for (const auto* watchers : {&state.watchers, &state.control_watchers})
    for (const auto& watcher : *watchers)
      self->send(watcher, shared);
  const auto fell_behind = make_error(ec::not_leader, "this node fell behind and installed a Raft snapshot; try again");
  for (auto& [id, wait] : std::exchange(state.waits, {}))
    wait.promise.deliver(fell_behind);
  for (auto& [id, wait] : std::exchange(state.value_waits, {}))
    wait.promise.deliver(fell_behind);
  state.log->installed();
  follow_settings(self);
  tell_position(self);
  if (state.machine->dirty())
    keep_ticking(self);
  report_role(self);
  replica_group::tell_leader(self);
}

replica_interface::behavior_type replica(replica_pointer self, replica_options options, replica_links links,
                                         scheduler_actor scheduler, log_maker make_log) {
  auto& state = self->state;
  state.options = std::move(options);
  state.links = std::move(links);
  state.scheduler = std::move(scheduler);
  self->send(state.links.journal, caf::join_atom::value, state.options.partition,
             caf::actor_cast<caf::strong_actor_ptr>(self));
  recover(self, make_log);
  return {
    [=](proposal& x) {
      if (x.number == format_proposal && !self->state.group.awaits_format)
        return;
      if (self->state.log->log().sleeps())
        self->state.log->wake(steady_now(self));
      propose(self, x);
      after_event(self);
    },
    [=](const journal_done& x) {
      if (!self->state.pending_writes.empty())
        self->state.pending_writes.pop_front();
      if (x.flush_number)
        flush_done(self, x.flush_number);
      if (x.log_write)
        self->state.log->written(x.log_write);
      after_event(self);
    },
    [=](const checkpoint_done& x) { replica_group::cut_log(self, x); },
    [=](const confirm_request&) {
      auto result = confirm(self);
      after_event(self);
      return result;
    },
    [=](caf::update_atom) {
      self->state.next_tick.reset();
      self->state.log->tick(steady_now(self));
      after_event(self);
    },
    [=](const log_delivery& x) {
      auto& group = self->state.group;
      if (group.failures.receive(x.bytes) || group.stuck.receive(x.bytes, steady_now(self)))
        replica_group::tell_roster(self);
      else if (!group.disks.receive(x.bytes, steady_now(self)))
        self->state.log->receive(steady_now(self), x.bytes);
      after_event(self);
    },
    [=](const peer_report& x) {
      replica_group::peer_changed(self, x);
      after_event(self);
    },
    [=](caf::idle_atom) {
      replica_group::look_after(self);
      after_event(self);
    },
    [=](const lag_request&) { return replica_group::lag(self); },
    [=](const group_request&) { return replica_group::status(self); },
    [=](const transfer_request& x) {
      auto result = replica_group::transfer(self, x);
      after_event(self);
      return result;
    },
    [=](const remove_node_request& x) {
      auto result = replica_group::check_removal(self, x);
      after_event(self);
      return result;
    },
    [=](const state_offer& x) { replica_group::take_offer(self, x); },
    [=](const transfer_ended& x) { replica_group::transfer_ended(self, x); },
    [=](const receive_report& x) {
      replica_group::take_report(self, x);
      after_event(self);
    },
    [=](const progress_batch& x) {
      for (const auto& attempt : x.attempts)
        if (attempt.has_progress)
          self->state.machine->local_tasks().set_progress(attempt.id, attempt.fence, attempt.percent, attempt.message);
    },
    [=](const get_request& x) -> caf::result<task_record> {
      auto record = self->state.machine->find(x.id);
      if (!record)
        return no_task(x.id);
      self->state.running_steps.add_to(*record, *self->state.machine, self->state.options.clock());
      self->state.machine->add_retry_obstacle(*record);
      return std::move(*record);
    },
    [=](const get_fields_request& x) -> caf::result<task_record> {
      if (auto task = self->state.machine->tasks().peek(x.id))
        return task_record{*task->spec, std::move(task->state), {}, {}};
      return no_task(x.id);
    },
    [=](const task_statuses_request& x) {
      const auto& tasks = self->state.machine->tasks();
      auto reply = tasks.statuses_of(x.ids, x.result_bytes);
      if (x.with_workers)
        for (const auto& task : reply.tasks)
          reply.workers[task.id] = tasks.peek(task.id)->state.worker;
      return reply;
    },
    [=](const wait_request& x) { return wait_for(self, x); },
    [=](const type_health_request& x) {
      return self->state.machine->type_health(self->state.options.clock(), x.owed_by);
    },
    [=](const worker_versions_request&) { return self->state.machine->worker_versions(); },
    [=](const stats_request&) { return self->state.machine->stats(); },
    [=](const runnable_request&) { return count_runnable(self); },
    [=](const flush_request&) -> caf::result<uint64_t> {
      auto promise = self->make_response_promise<uint64_t>();
      after_flush(self, [=](uint64_t applied) mutable { promise.deliver(applied); });
      return promise;
    },
    [=](const ready_request& x) {
      return read_page<ready_page>(self, x, [=](ready_page& page, uint64_t applied, uint64_t reading) {
        page.applied = applied;
        keep_tasks(self, page.items, reading);
      });
    },
    [=](const timer_request& x) {
      return read_page<timer_page>(self, x, [](auto& page, uint64_t applied, uint64_t) { page.applied = applied; });
    },
    [=](const parked_request& x) {
      return read_page<parked_page>(self, x, [](auto& page, uint64_t applied, uint64_t) { page.applied = applied; });
    },
    [=](const running_request& x) { return read_page<running_page>(self, x, no_more); },
    [=](const finished_request& x) {
      return read_page<id_page>(self, x, [=](id_page& page, uint64_t, uint64_t reading) {
        keep_tasks(self, std::exchange(page.tasks, {}), reading);
        self->state.machine->exclude_needed(page.ids);
        exclude_kept_snapshots(self, page.ids);
      });
    },
    [=](const expired_request& x) { return read_page<expired_page>(self, x, no_more); },
    [=](const list_request& x) { return read_page<task_page>(self, x, no_more); },
    [=](const output_request& x) { return read_page<output_page>(self, x, no_more); },
    [=](task_page& x) {
      self->state.machine->tasks().add_progress(x);
      return std::move(x);
    },
    [=](const limits_request& x) -> caf::result<limit_page> {
      auto promise = self->make_response_promise<limit_page>();
      after_flush(self, [=](uint64_t) mutable { promise.deliver(self->state.machine->admission().list_limits(x)); });
      return promise;
    },
    [=](const documents_request& x) { return read_documents(*self->state.machine, x); },
    [=](const document_request& x) { return read_document(*self->state.machine, x); },
    [=](const get_workflow_request& x) { return read_workflow(*self->state.machine, x.id); },
    [=](const list_workflows_request& x) { return read_page<workflow_page>(self, x, no_more); },
    [=](const get_snapshot_request& x) { return read_saved(*self->state.machine, x.id); },
    [=](const control_state_request&) { return self->state.machine->mirrored(); },
    [=](const statuses_request& x) { return self->state.machine->tasks().statuses(x.ids); },
    [=](const receipts_request& x) { return submit_reply{self->state.machine->tasks().statuses_of(x.ids).tasks}; },
    [=](const steps_request& x) -> caf::result<step_page> { return self->state.machine->steps(x); },
    [=](const write_steps_request& x) -> caf::result<step_page> {
      if (auto fault = self->state.running_steps.report(x, *self->state.machine, self->state.options.clock()))
        return make_error(fault);
      return step_page{};
    },
    [=](const values_request& x) { return wait_for_value(self, x); },
    [=](const remote_parents_request& x) { return read_remote_parents(*self->state.machine, x); },
    [=](caf::subscribe_atom, const caf::strong_actor_ptr& who) {
      self->state.watchers.push_back(caf::actor_cast<entry_watcher>(who));
    },
    [=](caf::monitor_atom, const caf::strong_actor_ptr& who) {
      self->state.control_watchers.push_back(caf::actor_cast<entry_watcher>(who));
    },
    [=](caf::tick_atom) {
      auto& state = self->state;
      state.ticking = false;
      expire_waits(self);
      expire_value_waits(self);
      if (state.machine->local_tasks().extend_indexes())
        keep_ticking(self);
      if (state.machine->dirty())
        flush(self);
      add_missing_outlines(self);
      if (!state.waits.empty() || !state.value_waits.empty())
        keep_ticking(self);
    },
    [=](const disk_report& x) { replica_group::disk_changed(self, x.state); },
    [=](caf::redirect_atom, const caf::strong_actor_ptr& events, const caf::strong_actor_ptr& metrics) {
      self->state.links.events = caf::actor_cast<event_hub_actor>(events);
      self->state.links.metrics = caf::actor_cast<metrics_actor>(metrics);
      tell_position(self);
    },
  };
}

replica_interface spawn_replica(caf::actor_system& system, replica_options options, replica_links links,
                                scheduler_actor scheduler, log_maker make_log) {
  return system.spawn(replica, std::move(options), std::move(links), std::move(scheduler), std::move(make_log));
}

} // namespace overwatch
