#pragma once

#include "actors/front/gateway_context.hpp"
#include "messages/in_flight_budget.hpp"

namespace overwatch {

/// Takes new tasks for the partition of a gateway: checks them, and bounds what is on its way into the log.
///
/// Their ids may name another partition, or none that exists. Only the control partition has such tasks.
class task_intake {
public:
  explicit task_intake(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<submit_reply> submit(submit_request& x);

  /// Call it once the gateway has its options.
  void set_up() {
    budget_ = in_flight_budget{{gateway_.options.max_tasks_in_flight, gateway_.options.max_bytes_in_flight}};
  }

  /// Why so much can not be stored now, if so.
  failure cannot_take(size_t tasks, size_t bytes, bool is_batch = false) const;

  /// Proposes commands that count as `tasks` tasks and with their encoded size until they are applied. Calls `then`, or
  /// `failed` with the reason, which may be that of `cannot_take`.
  void propose(std::vector<command> commands, size_t tasks, std::function<void(propose_reply&)> then,
               std::function<void(caf::error)> failed, bool is_batch = false);

  /// Answers those whose time is over.
  void end_overdue();

private:
  using tasks_by_id = std::map<task_id, task_record>;
  using submit_promise = caf::typed_response_promise<submit_reply>;

  /// Tasks of one request on their way into the log.
  struct flight {
    submit_promise promise;
    std::function<void()> land;
    caf::actor_clock::time_point until;
    bool ended = false;

    template <class Answer>
    void end(Answer&& answer) {
      if (std::exchange(ended, true))
        return;
      land();
      promise.deliver(std::forward<Answer>(answer));
    }
  };

  // They are on their way into the log now; what it returns is called when they are there, or have failed.
  std::function<void()> take_off(const in_flight_budget::claim& x);
  std::shared_ptr<flight> begin(submit_promise promise, const in_flight_budget::claim& x);
  void admit(submit_request& x, submit_promise promise);
  void take_any_ids(std::shared_ptr<submit_request> x, submit_promise promise);
  void store(submit_request& x, submit_promise promise, const tasks_by_id& known = {});

  gateway_context& gateway_;
  in_flight_budget budget_;
  std::deque<std::shared_ptr<flight>> flights_; // by their deadlines
  bool watches_ = false;                        // a look at the deadlines is on its way
};

} // namespace overwatch
