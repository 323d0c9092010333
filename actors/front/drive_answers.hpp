#pragma once

#include "actors/front/gateway_context.hpp"

#include <unordered_map>

namespace overwatch {

/// Answers clients that drive tasks from outside. The log decides what they may say; their log lines are sent to
/// the scheduler from here, as a pool sends those of its workers.
class drive_answers {
public:
  explicit drive_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<task_record> drive(drive_request x);

private:
  answer<task_record> take_step(drive_request x);
  void tell(drive_request x, const task_state& state);
  output_command number_lines(drive_request& x, uint32_t attempt);
  answer<done> count_stored_lines(task_id id, uint32_t attempt);

  // The lines that the newest attempt of a task has.
  struct written_lines {
    uint32_t attempt = 0;
    uint64_t count = 0;
  };

  void count_lines(const task_id& id, const written_lines& x);

  gateway_context& gateway_;
  uint64_t epoch_ = 0; // of who leads: while another node did, it wrote lines
  std::unordered_map<task_id, written_lines> lines_;
};

} // namespace overwatch
