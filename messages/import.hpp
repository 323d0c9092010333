#pragma once

#include "messages/resender.hpp"
#include "messages/error_code.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <string>
#include <vector>

/// Tasks of another system that become tasks here, with what had happened to them.
namespace overwatch {

inline constexpr size_t max_imported_tasks = 1'000; ///< of one request

/// A task as it stood there. One that had ended (`completed`, `failed`, `cancelled`) is stored with its outcome and
/// times, of whatever type it is, and kept as long as if it had ended now; any other is submitted. Its id decides
/// whether it is here already.
struct imported_task {
  submission task;
  task_state state;           ///< status, times, error, cancel reason, execution, percent, message and worker count
  std::string result;         ///< JSON as text, at most 1 MiB; may be empty
  std::vector<log_entry> log; ///< at most 100
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, imported_task& x) {
  return f(x.task, x.state, x.result, x.log);
}

/// Each task is accepted or refused by itself; answered when all that were accepted are durable. Nothing is told of
/// what had ended: no event, and no rule that waits for one.
struct import_request {
  static constexpr auto resent_by = resender::client;
  std::vector<imported_task> tasks; ///< 1 to `max_imported_tasks`, all with ids
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, import_request& x) {
  return f(x.tasks);
}

struct import_receipt {
  task_id id;
  bool known = false; ///< it was here before; nothing was changed
  failure error;      ///< why it was refused
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, import_receipt& x) {
  return f(x.id, x.known, x.error);
}

struct import_reply {
  std::vector<import_receipt> receipts; ///< in the order of the request
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, import_reply& x) {
  return f(x.receipts);
}

} // namespace overwatch
