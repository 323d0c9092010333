#include "actors/front/partition_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "messages/owed_database.hpp"
#include "messages/owed_undo.hpp"

#include <algorithm>
#include <format>

namespace overwatch {

namespace {

snapshot_entry_kind kind_of(captured_kind x) {
  switch (x) {
  case captured_kind::absent:
    return snapshot_entry_kind::absent;
  case captured_kind::file:
    return snapshot_entry_kind::file;
  case captured_kind::directory:
    return snapshot_entry_kind::directory;
  case captured_kind::symlink:
    return snapshot_entry_kind::link;
  default:
    return snapshot_entry_kind::special;
  }
}

} // namespace

// -- tasks ---------------------------------------------------------------------

answer<task_record> partition_answers::change(command x, task_id id) {
  co_await gateway_.change(std::move(x));
  co_return co_await gateway_.ask(gateway_.links.replica, get_request{id});
}

answer<task_record> partition_answers::remove(remove_request x) {
  auto task = co_await gateway_.read(gateway_.links.replica, get_request{x.id});
  co_await gateway_.change(remove_command{x.id});
  co_return task;
}

answer<log_page> partition_answers::log(log_request x) {
  co_await gateway_.ask(gateway_.links.replica, get_request{x.id}); // a missing task is an error, not an empty log
  co_return co_await gateway_.ask(gateway_.links.reader, x);
}

// The reader sees only the store, so this and the searches flush the replica first.
answer<output_page> partition_answers::output(output_request x) {
  co_await gateway_.read(gateway_.links.replica, flush_request{});
  co_return co_await gateway_.ask(gateway_.links.reader, std::move(x));
}

answer<task_page> partition_answers::list(list_request x) {
  co_await gateway_.read(gateway_.links.replica, flush_request{}, x.level);
  auto page = co_await gateway_.ask(gateway_.links.reader, std::move(x));
  if (std::ranges::none_of(page.tasks, [](const auto& task) { return task.state.status == task_status::running; }))
    co_return page;
  co_return co_await gateway_.ask(gateway_.links.replica, std::move(page)); // it adds their progress
}

answer<failure_page> partition_answers::failures(failures_request x) {
  co_await gateway_.read(gateway_.links.replica, flush_request{}, x.level);
  co_return co_await gateway_.ask(gateway_.links.reader, std::move(x));
}

answer<type_health_reply> partition_answers::type_health(type_health_request x) {
  auto health = co_await gateway_.read(gateway_.links.replica, x, x.with_stalls ? consistency::current : x.level);
  if (x.with_stalls)
    health.stalled = (co_await gateway_.ask(gateway_.links.scheduler, stalls_request{})).stalled;
  co_return health;
}

answer<task_record> partition_answers::approve(approve_request x) {
  const auto& links = gateway_.links;
  if (x.gate.empty()) {
    const auto task = co_await gateway_.read(links.replica, get_request{x.id});
    auto request =
      links.front ? gateway_.ask(links.front, gates_request{}) : gateway_.ask(links.gates, gates_request{});
    auto gates = (co_await std::move(request)).gates;
    std::erase_if(gates, [&](const gate_record& gate) {
      return gate.definition.kind != gate_kind::approval || !std::ranges::contains(task.spec.required_gates, gate.name);
    });
    if (gates.size() != 1)
      co_return make_error(
        ec::invalid,
        "the task requires " + std::to_string(gates.size()) + " approval gates: specify the gate to approve", "/gate");
    x.gate = gates.front().name;
  }
  co_return co_await change(approve_command{x.id, {x.gate, x.by, x.reason, {}}}, x.id);
}

answer<task_record> partition_answers::roll_back(rollback_request x) {
  if (!take_force(x)) {
    const auto task = co_await gateway_.read(gateway_.links.replica, get_request{x.id});
    if (const auto later = task.spec.further.get(database_overtaken_by); later && owed_undo_of(task.spec))
      co_return make_error(
        ec::conflict,
        std::format(
          "task {} has completed since, and this rollback would displace all changes to the database since {:%FT%TZ}: "
          "give it up with --give-up, or repeat it with --force",
          to_string(*later),
          std::chrono::floor<std::chrono::seconds>(task.state.started_at.value_or(task.spec.created_at))));
  }
  if (x.by.empty())
    x.by = "api";
  if (x.reason.empty())
    x.reason = "no reason given";
  co_return co_await gateway_.ask(gateway_.links.scheduler, std::move(x));
}

answer<snapshot_record> partition_answers::snapshot(get_snapshot_request x) {
  auto result = co_await gateway_.ask(gateway_.links.replica, x);
  const auto files = co_await gateway_.request(gateway_.links.snapshotter, describe_snapshot{x.id}).or_error();
  if (!files && describe(files.error()).code == ec::not_found) // keys only, or nothing
    co_return result;
  if (!files)
    co_return files.error();
  result.stored = true;
  result.attempt = files->attempt;
  result.kept_until = files->keep_until == until_released ? std::nullopt : files->keep_until;
  result.entries = files->total_entries;
  result.bytes = files->total_bytes;
  result.truncated = files->truncated;
  result.handler_state = files->hook_state;
  for (const auto& entry : files->entries)
    result.files.push_back({entry.path, kind_of(entry.kind), entry.size, entry.mode});
  co_return result;
}

// -- other partitions ------------------------------------------------------------

// No scheduler leads in a format that is not served, so the replica takes the entry that ends it. The scheduler refuses
// this request then, and answers its repetition.
answer<mirror_reply> partition_answers::mirror(mirror_request x) {
  if (gateway_.links.replica && brings_served_format(x.news))
    gateway_.self->send(gateway_.links.replica, proposal{format_proposal, {gateway_.options.clock(), {x.news}}});
  const auto reply = co_await gateway_.propose({std::move(x.news)});
  const auto& fault = reply.results.front().error;
  if (fault && fault.code != ec::conflict)
    co_return make_error(fault);
  co_return mirror_reply{!fault};
}

// That a task is missing must be true now, wherever it was submitted: only who leads can say so. What is missing where
// its id points to may be in the control partition.
answer<statuses_reply> partition_answers::statuses(statuses_request x) {
  auto reply = co_await gateway_.read(gateway_.links.replica, std::move(x));
  if (reply.missing.empty() || gateway_.options.partition == control_partition || !gateway_.links.front)
    co_return reply;
  auto others =
    co_await gateway_.ask(gateway_.links.front, statuses_request{control_partition, std::move(reply.missing)});
  reply.ended.append_range(others.ended);
  co_return statuses_reply{std::move(reply.ended), std::move(others.missing)};
}

} // namespace overwatch
