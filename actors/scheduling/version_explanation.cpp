#include "actors/scheduling/version_explanation.hpp"

#include "messages/held_tasks.hpp"
#include "messages/worker_versions.hpp"

#include <algorithm>
#include <format>

namespace overwatch {

namespace {

bool has_worker_of(const std::string& version, const task_spec& spec, const fleet& nodes) {
  return std::ranges::any_of(nodes.pools_of(spec.task_type),
                             [&](const fleet::pool* x) { return x->worker.version == version; });
}

} // namespace

std::optional<why_reply> explain_excluded_workers(const task_record& record, const fleet& nodes) {
  const auto& spec = record.spec;
  const auto key = ready_key_of(spec, record.state);
  why_reply reply{spec.id, record.state.status, wait_kind::handler_missing, {}, {{"task_type", spec.task_type}}};
  if (key.pin && !has_worker_of(*key.pin, spec, nodes)) {
    reply.sentence = "Waiting for a worker of " + spec.task_type + '.'; // `name_pin` continues
    return reply;
  }
  for (const auto* pool : nodes.pools_of(spec.task_type)) {
    const auto& [name, host, version, declarations] = pool->worker;
    if (pool->host->work.draining || !fleet::fits(key, *pool))
      continue;
    if (pool->work.is_drained) {
      reply.data["drained_worker"] = name;
      reply.sentence = std::format("Every worker that fits the task is drained or retired. Start another one, or "
                                   "resume {0} with `overwatch workers resume {0}`.",
                                   name);
    } else {
      reply.data["retired_version"] = version;
      reply.sentence = std::format("Every worker that fits the task is retired or drained. Start one of another "
                                   "version, or restore {0} with `overwatch workers restore {0}`.",
                                   version);
    }
    return reply;
  }
  return std::nullopt;
}

void name_pin(const task_record& record, const fleet& nodes, why_reply& reply) {
  const auto version = record.spec.further.get(pinned_version);
  if (!version)
    return;
  reply.data["pinned_version"] = *version;
  const auto has_worker = has_worker_of(*version, record.spec, nodes);
  reply.sentence += std::format(" It is pinned to version {}{}.", *version, has_worker ? "" : ", which has no worker");
  if (!has_worker || is_held(record.spec))
    reply.sentence += std::format(" `overwatch unpin {}` lets another version run it.", to_string(record.spec.id));
}

} // namespace overwatch
