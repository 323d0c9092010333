#include "actors/scheduling/captured_files.hpp"

#include <caf/sec.hpp>

#include <utility>
#include <vector>

namespace overwatch {

namespace {

/// How long the snapshot of a task is kept whose rollback failed, so that it can be asked for again.
constexpr auto keep_after_failure = std::chrono::seconds{86'400};

std::string describe_counts(const restore_counts& x) {
  return std::to_string(x.rewritten) + " rewritten, " + std::to_string(x.recreated) + " recreated, " +
         std::to_string(x.removed) + " removed, " + std::to_string(x.unchanged) + " unchanged";
}

/// Until when the snapshot of a completed task is kept, by the clock as it is now.
std::optional<timestamp> kept_until(const task_state& x, const clock_record& clock, timestamp time) {
  if (!x.snapshot_until || !x.finished_at)
    return x.snapshot_until;
  return time - clock.age(*x.finished_at, time) + (*x.snapshot_until - *x.finished_at);
}

} // namespace

// -- putting back --------------------------------------------------------------

void captured_files::restore(const task_id& id, const std::string& node, done then) {
  auto& x = restoring_[id] = {node, std::move(then), options_.steady_clock() + options_.restore_limit, 0};
  if (links_.is_there(node))
    ask(id, x);
}

void captured_files::ask(const task_id& id, restoration& x) {
  auto number = x.request = ++last_request_;
  links_.restore(x.node, id, [this, id, number](caf::expected<restore_reply> reply) {
    auto i = restoring_.find(id);
    if (!reply && reply.error() == caf::sec::request_receiver_down && i != restoring_.end() &&
        i->second.request == number)
      i->second.request = 0; // it is asked again when the node is back
    else if (!reply)
      end(id, number, rollback_status::failed, "the snapshotter did not respond: " + describe(reply.error()).message);
    else if (reply->error)
      end(id, number, rollback_status::failed, reply->error.message);
    else if (reply->found)
      end(id, number, rollback_status::done, describe_counts(reply->counts));
    else
      end(id, number, rollback_status::none, "no snapshot was captured: the handler did not start");
  });
}

void captured_files::end(const task_id& id, uint64_t request, rollback_status status, std::string message) {
  auto i = restoring_.find(id);
  if (i == restoring_.end() || i->second.request != request)
    return; // of a node that went away meanwhile
  auto then = std::move(i->second.then);
  restoring_.erase(i);
  then(status, std::move(message));
}

void captured_files::put_off(const std::string& node) {
  for (auto& [id, x] : restoring_)
    if (x.node == node)
      x.request = 0;
}

void captured_files::look() {
  auto time = options_.steady_clock();
  std::vector<task_id> late;
  for (auto& [id, x] : restoring_)
    if (x.request == 0 && links_.is_there(x.node))
      ask(id, x);
    else if (x.request == 0 && x.give_up_at <= time)
      late.push_back(id);
  for (const auto& id : late)
    end(id, 0, rollback_status::failed,
        "node " + restoring_.at(id).node + ", which has the snapshot, did not reconnect within " +
          std::to_string(options_.restore_limit.count()) + " s");
}

const captured_files::restoration* captured_files::find(const task_id& id) const {
  auto i = restoring_.find(id);
  return i != restoring_.end() ? &i->second : nullptr;
}

// -- keeping and dropping ------------------------------------------------------

void captured_files::release(const task_change& ended) {
  const auto& state = ended.state;
  if (!links_.is_there(state.node))
    return;
  auto until = state.snapshot_until;
  if (state.rollback == rollback_status::failed)
    until = options_.clock() + keep_after_failure;
  links_.release(state.node, {ended.spec->id, until});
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
      if ((keep_until && !clock_.was_corrected()) || named != options_.partition)
        continue;
      auto is_kept = keep_until.has_value();
      links_.look_up(id, [this, node, is_kept, id = id](const caf::expected<task_record>& task) {
        if (!task) {
          if (describe(task.error()).code == ec::not_found && !is_kept)
            drop(node, id);
          return;
        }
        auto until = kept_until(task->state, clock_, options_.clock());
        if (is_terminal(task->state.status) && task->state.rollback != rollback_status::running &&
            (until || !is_kept) && links_.is_there(node)) // a failed one is kept for people
          links_.release(node, {id, until});
      });
    }
  });
}

} // namespace overwatch
