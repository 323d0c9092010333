#pragma once

#include "actors/front/gateway_context.hpp"

#include <functional>
#include <unordered_map>

namespace overwatch {

/// Answers clients that drive tasks from outside. The log decides what they may say; their log lines are sent to
/// the scheduler from here, as a pool sends those of its workers.
class drive_answers {
public:
  explicit drive_answers(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<task_record> drive(drive_request& x);

private:
  using task_promise = caf::typed_response_promise<task_record>;
  using request_ptr = std::shared_ptr<drive_request>;
  using taker = std::function<void(task_record&)>;

  void take_step(const request_ptr& x, taker then, task_promise promise);
  void tell(const request_ptr& x, const task_record& task);
  void store_lines(const request_ptr& x, const task_record& task, std::function<void()> then, task_promise promise);
  void with_last_line(const task_record& task, std::function<void()> then);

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
