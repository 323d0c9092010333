#pragma once

#include "actors/front/gate_checks.hpp"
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

  /// Proposes commands that count as `tasks` tasks and with their encoded size until they are applied. It can fail with
  /// the reason of `cannot_take`.
  answer<propose_reply> propose_all(std::vector<command> commands, size_t tasks, bool is_batch = false);
  answer<propose_reply> propose(command x, size_t tasks);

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
  answer<tasks_by_id> find_elsewhere(std::map<partition_id, std::vector<task_id>> ids);
  void store(submit_request& x, submit_promise promise, const tasks_by_id& known = {});

  gateway_context& gateway_;
  gate_checks gates_{gateway_};
  in_flight_budget budget_;
  std::deque<std::shared_ptr<flight>> flights_; // by their deadlines
  bool watches_ = false;                        // a look at the deadlines is on its way
};

} // namespace overwatch
