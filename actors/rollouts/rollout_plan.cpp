#include "actors/rollouts/rollout_plan.hpp"

#include "actors/state/values/attempt_verdict.hpp"
#include "actors/state/documents/edge_incarnation.hpp"
#include "actors/state/documents/rollout_hold.hpp"
#include "actors/state/values/task_template.hpp"
#include "messages/codec.hpp"
#include "messages/front_bytes.hpp"
#include "messages/machine_tasks.hpp"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <set>
#include <utility>

namespace overwatch {

namespace {

using node_phase = rollout_node_status;

constexpr size_t max_last_line_bytes = 512;
constexpr std::chrono::seconds shutdown_patience{30}; // a server that has stopped its commands is gone by then

put_command change_hold(const rollout_part& x, std::optional<std::string> value) {
  return {document_kind::rollout, rollout_hold_name(x.shown.task), std::move(value), {}};
}

// The handler's own entries are at the debug level or have an object as data.
std::string last_printed_line(const std::vector<log_entry>& entries) {
  const auto found = std::ranges::find_if(std::views::reverse(entries), [](const log_entry& x) {
    return x.level != log_level::debug && !x.data.starts_with('{') &&
           x.message.find_first_not_of(" \t") != std::string::npos;
  });
  return found == entries.rend() ? std::string{} : found->message;
}

// The result of a failed command is compact JSON, in whose strings quotes are escaped.
std::optional<int32_t> exit_code_of_task(const task_record& x) {
  if (x.state.status == task_status::completed) // its result may be what the command printed
    return 0;
  constexpr std::string_view member = "\"exit_status\":";
  const auto at = x.result.find(member);
  int32_t code = 0;
  if (at == std::string::npos ||
      std::from_chars(x.result.data() + at + member.size(), x.result.data() + x.result.size(), code).ec != std::errc{})
    return std::nullopt;
  return code;
}

void copy_task_result(rollout_node& x, const task_record& task, const std::vector<log_entry>& output) {
  const auto& state = task.state;
  const auto was_withdrawn = state.cancel_reason == withdrawal_reason; // after a failed attempt
  x.status = state.status == task_status::completed                     ? node_phase::completed
             : state.status == task_status::cancelled && !was_withdrawn ? node_phase::cancelled
                                                                        : node_phase::failed;
  x.exit_code = exit_code_of_task(task);
  x.seconds = execution_seconds(state);
  auto line = x.exit_code ? last_printed_line(output) : std::string{};
  if (x.status == node_phase::failed && (line.empty() || state.error.kind != violation::exception))
    line = state.error.message;
  x.last_line = front_bytes(line, max_last_line_bytes);
}

void record_task_end(const rollout& x, rollout_part& part, const task_record& task,
                     const std::vector<log_entry>& output, timestamp now) {
  const auto& state = task.state;
  auto& shown = part.shown;
  if (shown.status != node_phase::queued && shown.status != node_phase::running) {
    // The node was silent for too long. Only a success changes what was recorded, so that a resume leaves the node out.
    if (state.status == task_status::completed && !x.header.record.definition.wait_restart)
      copy_task_result(shown, task, output);
    return;
  }
  if (state.status == task_status::cancelled && state.cancel_reason == withdrawal_reason && state.failures == 0 &&
      state.lost_in_a_row == 0) {
    shown.status = node_phase::waiting;
    return;
  }
  copy_task_result(shown, task, output);
  part.restart_by = now + task.spec.timeout;
  part.started_at = state.started_at.value_or(part.started_at);
  part.incarnation = task.spec.further.get(started_in_incarnation).value_or(part.incarnation);
  if (state.error.kind == violation::lost)
    part.interrupted_at = now;
  if (shown.status == node_phase::completed && x.header.record.definition.wait_restart)
    shown.status = node_phase::restarting;
}

/// One call of `advance_rollout`.
class rollout_pass {
public:
  rollout_pass(rollout& x, const fleet_view& fleet, timestamp now, rollout_changes& out)
    : rollout_{x}, definition_{x.header.record.definition},
      cancelled_{x.header.record.cancelled_by.has_value()}, fleet_{fleet}, now_{now}, out_{out} {}

  void run(const std::function<task_id()>& new_id) {
    for_each({node_phase::running}, [this](rollout_part& x) { check_silence(x); });
    for_each({node_phase::restarting}, [this](rollout_part& x) { check_restart(x); });
    const auto limit = definition_.max_failures;
    const auto stopped = cancelled_ || (limit > 0 && count({node_phase::failed}) >= limit);
    for_each({node_phase::queued, node_phase::running}, [&](rollout_part& x) { restrain(x, stopped); });
    if (stopped)
      for_each({node_phase::waiting}, [this](rollout_part& x) { skip(x); });
    else
      start_waiting(new_id);
    if (count({node_phase::waiting, node_phase::queued, node_phase::running, node_phase::restarting}) > 0)
      return;
    rollout_.header.record.finished_at = now_;
    const auto is_complete = count({node_phase::completed}) == rollout_.parts.size();
    rollout_.header.result_due = is_complete ? rollout_.header.record.resumes > 0 : !cancelled_;
    out_.commands.emplace_back(rollout_.store());
  }

private:
  using phases = std::initializer_list<node_phase>;

  static bool is_in(const rollout_part& x, phases wanted) {
    return std::ranges::find(wanted, x.shown.status) != wanted.end();
  }

  size_t count(phases wanted) const {
    return static_cast<size_t>(std::count_if(rollout_.parts.begin(), rollout_.parts.end(),
                                             [&](const rollout_part& x) { return is_in(x, wanted); }));
  }

  void for_each(phases wanted, const std::function<void(rollout_part&)>& change) {
    for (auto& x : rollout_.parts)
      if (!out_.is_full() && is_in(x, wanted))
        change(x);
  }

  const fleet_node& node_of(const rollout_part& x) const {
    static const fleet_node removed{{}, node_phase::offline, true, false, 0, {}};
    const auto found = fleet_.find(x.shown.node);
    return found == fleet_.end() ? removed : found->second;
  }

  void finish(rollout_part& x, node_phase status, std::string why = {}) {
    x.shown.status = status;
    if (!why.empty())
      x.shown.last_line = std::move(why);
    out_.commands.emplace_back(rollout_.store(x));
  }

  void cancel_task(rollout_part& x, std::string reason) {
    if (std::exchange(x.cancel_requested, true))
      return;
    out_.commands.emplace_back(cancel_command{x.shown.task, std::move(reason)});
  }

  // A connected node enforces the timeout itself. Until the timeout, a silent one may be running the command, so it
  // keeps its slot.
  void check_silence(rollout_part& x) {
    const auto& node = node_of(x);
    if (x.stale || node.obstacle != node_phase::offline || !node.obstacle_lasts)
      return;
    if (cancelled_) {
      cancel_task(x, "its rollout was cancelled");
      finish(x, node_phase::cancelled, "the node is offline, so the command may still be running");
    } else if (now_ >= x.started_at + definition_.task.spec->timeout) {
      cancel_task(x, "its node reported no result within the timeout");
      finish(x, node_phase::failed, "no result within the timeout: the node is offline, and the command may have run");
    }
  }

  // A server stores its record some time after its start, so it may have got the task under the previous one.
  static bool has_restarted(const rollout_part& x, const fleet_node& node) {
    return node.incarnation != x.incarnation && (!node.started_at || *node.started_at > x.started_at);
  }

  void check_restart(rollout_part& x) {
    const auto& node = node_of(x);
    const auto is_offline = node.obstacle == node_phase::offline;
    if (!is_offline && !node.lags && has_restarted(x, node))
      finish(x, node_phase::completed, "restarted with version " + node.version);
    else if (cancelled_)
      finish(x, node_phase::cancelled, "the command completed, and the node has not restarted yet");
    else if (now_ >= x.restart_by && !is_offline && node.lag_lasts)
      finish(x, node_phase::failed, "the command completed, but the server did not catch up within the timeout");
    else if (now_ >= x.restart_by && !is_offline && !node.lags)
      finish(x, node_phase::failed, "the command completed, but the node did not restart within the timeout");
    else if (now_ >= x.restart_by && node.obstacle_lasts)
      finish(x, node_phase::failed, "the command completed, but the node did not return within the timeout");
  }

  // A running task is withdrawn too: it goes back to the queue if it never reached its node.
  void restrain(rollout_part& x, bool stopped) {
    if (cancelled_) {
      cancel_task(x, "its rollout was cancelled");
    } else if (!x.withdrawn && (stopped || node_of(x).obstacle_lasts)) {
      x.withdrawn = true;
      x.stale = true; // it may start before the withdrawal is committed
      out_.commands.emplace_back(change_hold(x, std::string{withdrawn_hold}));
      out_.commands.emplace_back(rollout_.store(x));
    } else if (x.withdrawn && !x.stale && x.shown.status == node_phase::queued) {
      cancel_task(x, std::string{withdrawal_reason});
    }
  }

  // False of a node that may only be reconnecting, as all do after a restart of their server.
  bool is_away(const rollout_part& x) const {
    const auto& absent = rollout_.header.absent;
    return node_of(x).obstacle_lasts || std::ranges::binary_search(absent, x.shown.node);
  }

  void skip(rollout_part& x) {
    finish(x, cancelled_ || !is_away(x) ? node_phase::skipped : node_of(x).obstacle.value_or(node_phase::skipped),
           fleet_.contains(x.shown.node) ? "" : "the node was removed from the cluster");
  }

  struct missing_servers {
    std::set<std::string> names;
    size_t lasting = 0; // of them, for which the wait is over
  };

  // The servers that hold a slot against other servers, although their own turn is over or has not come. Otherwise a
  // command that takes its server down would cost the quorum. A rollout that restarts servers counts every server.
  missing_servers find_missing_servers() const {
    missing_servers result;
    if (definition_.parallel == 0)
      return result;
    const auto& nodes = rollout_.header.nodes;
    for (const auto& [name, node] : fleet_) {
      if (node.is_edge)
        continue;
      const auto at = std::ranges::lower_bound(nodes, name);
      const auto* x =
        at != nodes.end() && *at == name ? &rollout_.parts[static_cast<size_t>(at - nodes.begin())] : nullptr;
      if (x != nullptr && is_in(*x, {node_phase::queued, node_phase::running, node_phase::restarting}))
        continue; // it holds its own slot
      const auto had_turn =
        x != nullptr && is_in(*x, {node_phase::completed, node_phase::failed, node_phase::cancelled});
      const auto may_be_stopping =
        had_turn && x->interrupted_at && now_ < *x->interrupted_at + shutdown_patience && !has_restarted(*x, node);
      if (!may_be_stopping && !(node.lags && (had_turn || definition_.wait_restart)))
        continue;
      result.names.insert(name);
      if (node.lag_lasts && !definition_.wait_offline && (!had_turn || now_ >= x->restart_by))
        ++result.lasting;
    }
    return result;
  }

  // Nodes with an obstacle are skipped last, because they may return meanwhile.
  void start_waiting(const std::function<task_id()>& new_id) {
    const auto& locks = definition_.task.spec->resources.exclusive;
    const auto limits_only_servers = std::count(locks.begin(), locks.end(), maintenance_lock) > 0;
    const auto slots_of = [&](const rollout_part& x) { return limits_only_servers && node_of(x).is_edge ? 0U : 1U; };
    size_t busy = 0;
    for_each({node_phase::queued, node_phase::running, node_phase::restarting},
             [&](rollout_part& x) { busy += slots_of(x); });
    auto any_ready = false;
    const auto missing = find_missing_servers();
    for_each({node_phase::waiting}, [&](rollout_part& x) {
      const auto has_slot = definition_.parallel == 0 || busy < definition_.parallel || slots_of(x) == 0;
      if (any_ready && !has_slot)
        return;
      if (node_of(x).obstacle) {
        busy += is_away(x) ? 0 : slots_of(x); // it keeps its turn while it reconnects
        return;
      }
      const auto& node = node_of(x);
      // Edge nodes keep their turn whatever their labels have become.
      if (!node.is_edge && !has_labels(node, definition_)) {
        finish(x, node_phase::skipped, "the server does not have the labels");
        return;
      }
      const auto others = node.is_edge ? 0 : missing.names.size() - missing.names.count(x.shown.node);
      if (others > 0 && std::min(others, missing.lasting) >= definition_.parallel) {
        const auto other =
          std::ranges::find_if(missing.names, [&](const std::string& name) { return name != x.shown.node; });
        finish(x, node_phase::skipped, "server " + *other + " is down or has not caught up");
        return;
      }
      any_ready = true;
      if (has_slot && !x.held && (others == 0 || busy + others < definition_.parallel)) {
        start(x, new_id());
        busy += slots_of(x);
      }
    });
    if (any_ready)
      return;
    for_each({node_phase::waiting}, [this](rollout_part& x) {
      if (definition_.wait_offline ? !fleet_.contains(x.shown.node) : is_away(x))
        skip(x);
    });
  }

  void start(rollout_part& x, const task_id& id) {
    const auto& pattern = definition_.task;
    auto spec = task_from_template(*pattern.spec, id, pattern.spec->origin, now_);
    spec->placement = {x.shown.node, {}};
    if (auto& names = spec->resources.exclusive; node_of(x).is_edge) // only servers share this lock
      std::erase(names, maintenance_lock);
    spec->tags.push_back(rollout_tag(rollout_.header.record.id));
    if (spec->retry.max_attempts == 1)
      spec->further.set(starts_once, true);
    x.shown = {x.shown.node, node_phase::queued, {}, id, {}, {}, {}};
    x.held = x.stale = true;
    x.withdrawn = x.cancel_requested = false;
    x.interrupted_at.reset();
    x.incarnation = node_of(x).incarnation;
    out_.task_bytes += encode(*spec).size() + pattern.payload->size();
    out_.commands.emplace_back(change_hold(x, std::string{active_hold}));
    out_.commands.emplace_back(submit_command{{std::move(spec), pattern.payload}, false});
    out_.commands.emplace_back(rollout_.store(x));
  }

  rollout& rollout_;
  const rollout_definition& definition_;
  const bool cancelled_;
  const fleet_view& fleet_;
  const timestamp now_;
  rollout_changes& out_;
};

} // namespace

void record_rollout_task(const rollout& x, rollout_part& part, const rollout_task_report& report, timestamp now,
                         rollout_changes& out) {
  auto& shown = part.shown;
  const auto is_active = shown.status == node_phase::queued || shown.status == node_phase::running;
  if (report.task && !is_terminal(report.task->state.status)) {
    const auto& state = report.task->state;
    part.cancel_requested = state.cancel_requested;
    part.started_at = state.started_at.value_or(now);
    if (is_active)
      shown.status = state.status == task_status::running ? node_phase::running : node_phase::queued;
    return;
  }
  out.commands.emplace_back(change_hold(part, std::nullopt));
  part.held = false;
  if (report.task) {
    record_task_end(x, part, *report.task, report.output, now);
  } else if (is_active) {
    shown.status = node_phase::failed;
    shown.task = {};
    shown.last_line = report.refusal.empty() ? "its task was refused" : report.refusal;
  }
  out.commands.emplace_back(x.store(part));
}

void advance_rollout(rollout& x, const fleet_view& fleet, timestamp now, const std::function<task_id()>& new_id,
                     rollout_changes& out) {
  if (x.is_running() && !out.is_full())
    rollout_pass{x, fleet, now, out}.run(new_id);
}

} // namespace overwatch
