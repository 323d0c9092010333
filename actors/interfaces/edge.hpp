#pragma once

#include "actors/interfaces/execution.hpp"
#include "messages/edge.hpp"
#include "messages/import.hpp"
#include "messages/monitor.hpp"
#include "messages/schedule.hpp"

#include <optional>
#include <string>
#include <vector>

/// What a server says to the leaders of its cluster on behalf of an edge node. The server sets `node` from the node's
/// credential; everything else may come from a stolen device, and the receiver checks it.
namespace overwatch {

/// The session of an edge node offers it to a scheduler, as one pool that serves all of its task types.
struct edge_offer {
  pool_offer pool; ///< without a task type; named by `edge_worker`
  node_capacity capacity;
  std::vector<std::string> task_types;
  uint64_t epoch = 0; ///< of the session; it replaces those with a lower one
  bool any_work = false;
  timestamp remembers_since{}; ///< the node may have run, and forgotten, attempts that were assigned before this time
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_offer& x) {
  return in_envelope(f, {2, 1}, x.pool, x.capacity, x.task_types, x.epoch, x.any_work, x.remembers_since);
}

/// Output, outcomes and progress of attempts that the scheduler assigned to the node. Answered once they are in the
/// Raft log. Whatever is not about an attempt that runs there is ignored, so it may be repeated.
struct edge_delivery {
  std::string node;
  output_batch output{};
  progress_batch progress{};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_delivery& x) {
  return in_envelope(f, {}, x.node, x.output, x.progress);
}

/// Commits one document of the kind `edge`, or fails with `conflict` if its version is not the expected one.
struct put_edge_document_request {
  std::string name;
  std::string value;
  std::optional<uint64_t> expected; ///< 0: it does not exist; none: any
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, put_edge_document_request& x) {
  return in_envelope(f, {}, x.name, x.value, x.expected);
}

/// The request is committed.
struct edge_receipt {
  uint64_t version = 0; ///< of a document
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_receipt& x) {
  return in_envelope(f, {}, x.version);
}

/// A finished task that the node started itself, for a schedule or as a repair, and its output. Idempotent. Output that
/// does not fit into one request follows in further ones, without the task.
struct edge_run_request {
  std::string node;
  std::optional<task_record> task; ///< its id names the control partition
  std::vector<output_command> output;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_run_request& x) {
  return in_envelope(f, {}, x.node, x.task, x.output);
}

/// The newest slots of a schedule that an edge node fires itself, without the outcomes of their runs.
struct edge_slots {
  std::string schedule;
  std::vector<schedule_slot> history; ///< newest first, at most `max_node_history`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_slots& x) {
  return f(x.schedule, x.history);
}

/// To the generator. It states the present, so it may be repeated. Answered once it is committed.
struct edge_slots_request {
  std::string node;
  std::vector<edge_slots> schedules;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_slots_request& x) {
  return in_envelope(f, {}, x.node, x.schedules);
}

} // namespace overwatch
