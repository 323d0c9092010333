#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Answers for the partition that a gateway leads: what clients ask of its tasks, and what other partitions ask.
class partition_answers {
public:
  explicit partition_answers(gateway_context& gateway) : gateway_{gateway} {}

  /// Changes a task, and answers with it.
  caf::result<task_record> change(command x, const task_id& id);
  caf::result<task_record> remove(const remove_request& x);
  caf::result<task_record> wait(const wait_request& x);
  /// The lines that only this node has, from a release that did not replicate output.
  caf::result<log_page> log(const log_request& x);
  /// The replicated lines.
  caf::result<output_page> output(const output_request& x);
  caf::result<task_page> list(const list_request& x);
  caf::result<failure_page> failures(const failures_request& x);
  caf::result<type_health_reply> type_health(const type_health_request& x);
  caf::result<task_record> approve(const approve_request& x);
  caf::result<task_record> roll_back(const rollback_request& x);
  caf::result<snapshot_record> snapshot(const get_snapshot_request& x);

  caf::result<mirror_reply> mirror(mirror_request& x);
  caf::result<statuses_reply> statuses(const statuses_request& x);

private:
  /// Flushes the replica, so that the store is current, and passes the reader's response to `then`.
  template <class Request, class Reply, class Then>
  void search(const Request& x, Then then, caf::typed_response_promise<Reply> promise);

  gateway_context& gateway_;
};

} // namespace overwatch
