#include "actors/scheduling/captured_files.hpp"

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

} // namespace

// -- putting back --------------------------------------------------------------

void captured_files::restore(const task_id& id, attempt of, done then) {
  forget(id);
  const auto give_up_at = of.is_overdue ? time_point::max() : options_.steady_clock() + options_.restore_limit;
  auto& x = restoring_[id] = {std::move(of), std::move(then), give_up_at};
  follow_rename(x);
  if (!links_.is_there(x.node) || (x.started_at && !x.has_completed))
    hold_node(x);
  if (links_.is_there(x.node))
    ask(id, x);
}

void captured_files::hold_node(restoration& x) {
  if (!std::exchange(x.holds_node, true))
    links_.count_holds(x.node, 1);
}

void captured_files::follow_rename(restoration& x) {
  auto name = links_.current_name(x.node, x.started_at);
  if (x.holds_node && name != x.node) {
    links_.count_holds(x.node, -1);
    links_.count_holds(name, 1);
  }
  x.node = std::move(name);
}

void captured_files::forget(const task_id& id) {
  if (const auto x = restoring_.extract(id); x && x.mapped().holds_node)
    links_.count_holds(x.mapped().node, -1);
}

void captured_files::ask(const task_id& id, restoration& x) {
  const auto number = x.request = ++last_request_;
  if (!x.has_completed) {
    send_restore(id, number, x.node, {});
    return;
  }
  links_.later_changes(x.node, id, [this, id, number](caf::expected<later_changes_reply> reply) {
    if (reply)
      check_later_changes(id, number, std::move(reply->tasks), {});
    else
      take_error(id, number, reply.error());
  });
}

// A task that is not found was deleted, or an edge node has not reported it yet.
void captured_files::check_later_changes(const task_id& id, uint64_t request, std::vector<task_id> unchecked,
                                         std::vector<task_id> found) {
  const auto i = restoring_.find(id);
  if (i == restoring_.end() || i->second.request != request)
    return;
  auto& x = i->second;
  if (!unchecked.empty() && found.size() < max_later_changes) {
    const auto other = unchecked.back();
    unchecked.pop_back();
    links_.look_up(other, [=, restored = static_cast<const attempt&>(x)](const caf::expected<task_record>& task) {
      if (!task && describe(task.error()).code != ec::not_found) {
        take_error(id, request, caf::sec::request_receiver_down);
        return;
      }
      auto all = found;
      if (!task || is_lasting_change(*task, restored))
        all.insert(all.begin(), other);
      check_later_changes(id, request, unchecked, std::move(all));
    });
  } else if (x.is_automatic && !found.empty()) {
    end(id, request, result::refused, refusal_to_erase(found));
  } else if (links_.is_there(x.node)) {
    send_restore(id, request, x.node, found);
  } else {
    x.request = 0;
  }
}

void captured_files::send_restore(const task_id& id, uint64_t number, const std::string& node,
                                  const std::vector<task_id>& erased) {
  const auto remark = erased.empty() ? std::string{} : "; this has erased " + describe_later_changes(erased);
  links_.restore(node, id, [this, id, number, remark](caf::expected<restore_reply> reply) {
    if (!reply)
      take_error(id, number, reply.error());
    else if (reply->error)
      end(id, number, result::failed, reply->error.message);
    else if (reply->found)
      end(id, number, result::restored, describe_counts(reply->counts) + remark);
    else
      explain_absence(id, number);
  });
}

// A node that has no snapshot either stopped before the capture was complete, or has lost its snapshots since.
void captured_files::explain_absence(const task_id& id, uint64_t request) {
  const auto* x = find(id);
  if (x == nullptr || x->request != request)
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
  const auto i = restoring_.find(id);
  if (why == caf::sec::request_receiver_down && i != restoring_.end() && i->second.request == request)
    i->second.request = 0; // it is asked again when the node is back
  else
    end(id, request, result::failed, "the snapshotter did not respond: " + describe(why).message);
}

void captured_files::end(const task_id& id, uint64_t request, result how, std::string message) {
  auto i = restoring_.find(id);
  if (i == restoring_.end() || i->second.request != request)
    return; // of a node that went away meanwhile
  auto then = std::move(i->second.then);
  forget(id);
  then(how, std::move(message));
}

void captured_files::put_off(const std::string& node) {
  for (auto& [id, x] : restoring_)
    if (x.node == node) {
      x.request = 0;
      hold_node(x);
    }
}

void captured_files::look() {
  auto time = options_.steady_clock();
  std::vector<task_id> late;
  for (auto& [id, x] : restoring_) {
    if (x.request != 0)
      continue;
    follow_rename(x);
    if (links_.is_there(x.node))
      ask(id, x);
    else if (x.give_up_at <= time)
      late.push_back(id);
  }
  for (const auto& id : late)
    end(id, 0, result::overdue,
        "node " + restoring_.at(id).node + ", which has the snapshot, did not reconnect within " +
          std::to_string(options_.restore_limit.count()) + " s");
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
