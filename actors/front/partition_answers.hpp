#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Answers for the partition that a gateway leads: what clients ask of its tasks, and what other partitions ask.
class partition_answers {
public:
  explicit partition_answers(gateway_context& gateway) : gateway_{gateway} {}

  /// Changes a task, and answers with it.
  answer<task_record> change(command x, task_id id);
  answer<task_record> remove(remove_request x);
  /// The lines that only this node has, from a release that did not replicate output.
  answer<log_page> log(log_request x);
  /// The replicated lines.
  answer<output_page> output(output_request x);
  answer<task_page> list(list_request x);
  answer<failure_page> failures(failures_request x);
  answer<type_health_reply> type_health(type_health_request x);
  answer<task_record> approve(approve_request x);
  answer<task_record> roll_back(rollback_request x);
  answer<snapshot_record> snapshot(get_snapshot_request x);

  answer<mirror_reply> mirror(mirror_request x);
  answer<statuses_reply> statuses(statuses_request x);

private:
  gateway_context& gateway_;
};

} // namespace overwatch
