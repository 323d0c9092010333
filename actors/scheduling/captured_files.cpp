#include "actors/scheduling/captured_files.hpp"

#include "actors/seams/restore_remark.hpp"
#include "actors/state/workflows/kept_snapshots.hpp"
#include "messages/compensation.hpp"

#include <caf/sec.hpp>

#include <utility>
#include <vector>

namespace overwatch {

namespace {

/// How long the snapshot of a task is kept whose rollback failed, if it does not owe the restore.
constexpr auto keep_after_failure = std::chrono::seconds{86'400};

std::string describe_counts(const restore_counts& x) {
  return std::to_string(x.rewritten) + " rewritten, " + std::to_string(x.recreated) + " recreated, " +
         std::to_string(x.removed) + " removed, " + std::to_string(x.unchanged) + " unchanged";
}

/// Until when the snapshot of a finished task is kept, by the clock as it is now.
std::optional<timestamp> kept_until(const task_spec& spec, const task_state& x, const clock_record& clock,
                                    timestamp time) {
  if (needs_snapshot(spec))
    return until_released;
  if (!x.finished_at)
    return x.snapshot_until;
  const auto finished_at = clock.was_corrected() ? time - clock.age(*x.finished_at, time) : *x.finished_at;
  if (x.snapshot_until)
    return finished_at + (*x.snapshot_until - *x.finished_at);
  if (x.rollback == rollback_status::failed && !spec.further.get(undo_owed))
    return finished_at + keep_after_failure;
  return std::nullopt;
}

// The tasks of one workflow are undone in reverse order, and a compensating task only reverts its step. The node lists
// a task that ran earlier only if its rollback has changed the files.
bool is_lasting_change(const task_record& x, const captured_files::attempt& restored) {
  const auto status = x.state.status;
  const auto& workflow = restored.workflow;
  const auto is_reverted = x.state.rollback == rollback_status::done && x.state.started_at >= restored.started_at;
  return (status == task_status::completed || status == task_status::running) && !is_reverted &&
         !x.spec.further.get(compensates) && (workflow.is_nil() || x.spec.workflow != workflow);
}

bool is_compensated(const task_record& x) {
  return x.spec.further.get(compensates) ||
         (has_compensating_task(x.spec) && x.state.rollback == rollback_status::done);
}

std::string describe_undo(const undo_verdict& x, const restore_counts& counts) {
  if (!restores_files(x.outcome))
    return x.reason;
  return describe_counts(counts) + (x.reason.empty() ? "" : "; " + x.reason);
}

} // namespace

// -- putting back --------------------------------------------------------------

void captured_files::restore(const task_id& id, attempt of, done then) {
  forget(id);
  const auto give_up_at = of.is_overdue ? time_point::max() : options_.steady_clock() + options_.restore_limit;
  auto& x = restoring_[id] = {std::move(of), std::move(then), give_up_at};
  follow_rename(id, x);
  if (!links_.is_there(x.node) || (x.started_at && !x.has_completed))
    hold_node(id, x);
  if (links_.is_there(x.node))
    ask(id, x);
}

void captured_files::hold_node(const task_id& id, restoration& x) {
  x.holds_node = true;
  links_.hold(x.node, id, true);
}

void captured_files::follow_rename(const task_id& id, restoration& x) {
  auto name = links_.current_name(x.node, x.started_at);
  if (x.holds_node && name != x.node) {
    links_.hold(x.node, id, false);
    links_.hold(name, id, true);
  }
  x.node = std::move(name);
}

void captured_files::forget(const task_id& id) {
  if (const auto x = restoring_.extract(id); x && x.mapped().holds_node)
    links_.hold(x.mapped().node, id, false);
}

// Null if the node has left since that request.
captured_files::restoration* captured_files::find_asked(const task_id& id, uint64_t request) {
  const auto i = restoring_.find(id);
  return i != restoring_.end() && i->second.request == request ? &i->second : nullptr;
}

void captured_files::ask(const task_id& id, restoration& x) {
  const auto number = x.request = ++last_request_;
  if (!x.has_completed && !x.is_automatic) {
    send_restore(id, number, x.node, {});
    return;
  }
  links_.later_changes(x.node, id, [this, id, number](caf::expected<later_changes_reply> reply) {
    if (reply)
      check_later_changes(id, number, {std::move(reply->tasks)});
    else
      take_error(id, number, reply.error());
  });
}

// A task that is not found was deleted, or an edge node has not reported it yet.
void captured_files::check_later_changes(const task_id& id, uint64_t request, later_tasks later) {
  auto* x = find_asked(id, request);
  if (x == nullptr)
    return;
  if (!later.unchecked.empty() && later.lasting.size() < max_later_changes) {
    const auto other = later.unchecked.back();
    later.unchecked.pop_back();
    links_.look_up(other,
                   [=, this, restored = static_cast<const attempt&>(*x)](const caf::expected<task_record>& task) {
                     if (!task && describe(task.error()).code != ec::not_found) {
                       take_error(id, request, caf::sec::request_receiver_down);
                       return;
                     }
                     auto all = later;
                     if (!task || is_lasting_change(*task, restored))
                       all.lasting.insert(all.lasting.begin(), other);
                     else if (is_compensated(*task))
                       all.compensated.push_back(other);
                     check_later_changes(id, request, std::move(all));
                   });
  } else if (!links_.is_there(x->node)) {
    x->request = 0;
  } else if (x->is_automatic && !x->lacks_paths) {
    send_undo(id, request, later);
  } else {
    restore_scope(id, request, later.lasting);
  }
}

void captured_files::send_undo(const task_id& id, uint64_t request, const later_tasks& later) {
  const auto& x = restoring_.at(id);
  links_.undo(x.node, {id, x.cause, later.compensated},
              [this, id, request, lasting = later.lasting](caf::expected<undo_reply> reply) {
                if (reply && reply->verdict && restores_files(reply->verdict->outcome))
                  log_remark(id, request,
                             reply->restored.error ? reply->restored.error.message : reply->verdict->reason);
                if (!reply)
                  take_error(id, request, reply.error());
                else if (reply->restored.error)
                  end(id, request, result::failed, reply->restored.error.message);
                else if (const auto& verdict = reply->verdict)
                  end(id, request, verdict->outcome == undo_outcome::refused ? result::refused : result::restored,
                      describe_undo(*verdict, reply->restored.counts), verdict);
                else
                  restore_scope(id, request, lasting);
              });
}

// Without a record of its paths, only a workflow's restore is refused for later changes.
void captured_files::restore_scope(const task_id& id, uint64_t request, const std::vector<task_id>& lasting) {
  auto* x = find_asked(id, request);
  if (x == nullptr)
    return;
  if (x->is_automatic && x->has_completed && x->cause != undo_cause::repair && !lasting.empty())
    end(id, request, result::refused, refusal_to_erase(lasting),
        undo_verdict{undo_outcome::refused, refusal_to_erase(lasting)});
  else if (links_.is_there(x->node))
    send_restore(id, request, x->node, lasting);
  else
    x->request = 0;
}

void captured_files::send_restore(const task_id& id, uint64_t number, const std::string& node,
                                  const std::vector<task_id>& erased) {
  const auto loss = erased.empty() ? std::string{} : "this has erased " + describe_later_changes(erased);
  links_.restore(node, id, [this, id, number, loss](caf::expected<restore_reply> reply) {
    if (!reply) {
      take_error(id, number, reply.error());
      return;
    }
    log_remark(id, number, reply->error.message);
    auto message = describe_counts(reply->counts);
    add_remark(message, reply->error.message);
    add_remark(message, loss);
    if (reply->error)
      end(id, number, result::failed, reply->error.message);
    else if (reply->found)
      end(id, number, result::restored, std::move(message));
    else
      explain_absence(id, number);
  });
}

// The task's own message lasts only until its next attempt or restore.
void captured_files::log_remark(const task_id& id, uint64_t request, const std::string& remark) {
  if (const auto* x = find_asked(id, request); x != nullptr && !remark.empty())
    links_.log(id,
               {options_.clock(), log_level::info, 0, x->number, "rollback on node " + x->node + ": " + remark, {}});
}

// A node that has no snapshot either stopped before the capture was complete, or has lost its snapshots since.
void captured_files::explain_absence(const task_id& id, uint64_t request) {
  const auto* x = find_asked(id, request);
  if (x == nullptr)
    return;
  const auto decide = [this, id, request, node = x->node](bool is_lost) {
    if (is_lost)
      end(id, request, result::failed, "the snapshot no longer exists on node " + node);
    else
      end(id, request, result::not_captured, "no snapshot was captured: the handler did not start");
  };
  if (x->has_begun || !x->started_at || !links_.is_there(x->node)) {
    decide(x->has_begun);
    return;
  }
  links_.since(x->node, [this, id, request, decide, started_at = *x->started_at](caf::expected<timestamp> since) {
    if (since)
      decide(*since > started_at);
    else
      take_error(id, request, since.error());
  });
}

void captured_files::take_error(const task_id& id, uint64_t request, const caf::error& why) {
  if (auto* x = find_asked(id, request); x != nullptr && why == caf::sec::request_receiver_down)
    x->request = 0; // it is asked again when the node is back
  else
    end(id, request, result::failed, "the snapshotter did not respond: " + describe(why).message);
}

void captured_files::end(const task_id& id, uint64_t request, result how, std::string message,
                         const std::optional<undo_verdict>& verdict) {
  auto* x = find_asked(id, request);
  if (x == nullptr)
    return;
  auto then = std::move(x->then);
  forget(id);
  then(how, std::move(message), verdict);
}

void captured_files::put_off(const std::string& node) {
  for (auto& [id, x] : restoring_)
    if (x.node == node) {
      x.is_automatic |= !x.has_completed && !x.is_overdue && !links_.is_there(node); // it is no longer prompt
      x.request = 0;
      hold_node(id, x);
    }
}

void captured_files::look() {
  auto time = options_.steady_clock();
  std::vector<task_id> late;
  for (auto& [id, x] : restoring_) {
    if (x.request != 0)
      continue;
    follow_rename(id, x);
    if (links_.is_there(x.node))
      ask(id, x);
    else if (x.give_up_at <= time ||
             (x.has_completed && x.is_automatic && !x.is_overdue && presence_of(x.node) >= node_presence::overdue))
      late.push_back(id);
  }
  for (const auto& id : late)
    end(id, 0, result::overdue, describe_absence(restoring_.at(id).node));
}

std::string captured_files::describe_absence(const std::string& node) const {
  if (presence_of(node) > node_presence::overdue)
    return "node " + node + " has been removed";
  return "node " + node + " did not reconnect within " + std::to_string(options_.restore_limit.count()) + " s";
}

const captured_files::restoration* captured_files::find(const task_id& id) const {
  auto i = restoring_.find(id);
  return i != restoring_.end() ? &i->second : nullptr;
}

// -- keeping and dropping ------------------------------------------------------

void captured_files::release(const task_spec& spec, const task_state& state) {
  if (const auto node = links_.current_name(state.node, state.started_at); links_.is_there(node))
    links_.release(node, {spec.id, kept_until(spec, state, clock_, options_.clock())});
}

void captured_files::drop(const std::string& node, const task_id& id) {
  if (links_.is_there(node))
    links_.release(node, {id, {}});
}

void captured_files::collect(const std::string& node) {
  if (!links_.is_there(node))
    return;
  links_.list(node, [this, node](const stored_snapshots& stored) {
    for (const auto& [id, keep_until] : stored.tasks) {
      // Each looks after those whose ids name its partition; the tasks may be in the control partition.
      auto named = id.partition() < options_.partitions ? id.partition() : control_partition;
      const auto is_kept = keep_until && *keep_until != until_released;
      if ((is_kept && !clock_.was_corrected()) || named != options_.partition)
        continue;
      links_.look_up(id, [this, node, is_kept, id = id](const caf::expected<task_record>& task) {
        if (!task) {
          if (describe(task.error()).code == ec::not_found && !is_kept)
            drop(node, id);
          return;
        }
        auto until = kept_until(task->spec, task->state, clock_, options_.clock());
        if (is_terminal(task->state.status) && task->state.rollback != rollback_status::running &&
            (until || !is_kept) && links_.is_there(node))
          links_.release(node, {id, until});
      });
    }
  });
}

} // namespace overwatch
