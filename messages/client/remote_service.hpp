#pragma once

#include "messages/client/connection.hpp"
#include "messages/client/handler_threads.hpp"

namespace overwatch {

struct remote_service_options {
  std::string name;                    ///< of the program
  std::string address;                 ///< where it runs
  std::vector<std::string> task_types; ///< 1 to `worker_limits::task_types`
  uint32_t slots = 1;                  ///< of each
  remote_handler handler;
  std::vector<std::string> subsystems; ///< whose tasks it takes; none: of all
  milliseconds lease{0};               ///< 0: the node's
  worker_capacity capacity{};
  bool pins = false; ///< see `pinning`
};

/// Serves task types as an attached worker: registers, claims, reports, finishes; registers again when the node has
/// forgotten it, and keeps its attempts. Lives on the connection's thread; handlers run on threads of its own. `post`
/// brings a call to the connection's thread.
class remote_service : public std::enable_shared_from_this<remote_service> {
public:
  using poster = std::function<void(connection_call)>;

  remote_service(remote_service_options options, poster post);

  /// `registered` is called once: with an error when the registration is refused.
  void start(connection_state& connection, std::function<void(const failure&)> registered);

  /// Takes nothing new.
  void leave();

  /// Handlers shall stop.
  void stop(stop_reason why);

  /// It has left, and nothing runs or waits for its fate.
  bool done() const { return leaving_ && running_.empty(); }

private:
  using time_point = connection_state::time_point;
  using attempt_key = std::tuple<task_id, uint64_t, uint32_t>; // and its fencing token

  struct running {
    std::shared_ptr<remote_attempt> attempt;
    std::optional<worker_outcome> how; // it has ended
    bool sent = false;                 // and is on its way
    bool lost = false;                 // it has no end: one heartbeat brings its last lines, the next ones forget it
    time_point next_try;
    time_point renewed;                   // when the last confirmed heartbeat was sent
    std::optional<time_point> stopped_at; // by a node
    bool abandoned = false;               // its handler ignores the stop, and no longer occupies a slot
  };

  struct task_queue {
    uint32_t running = 0;
    uint32_t abandoned = 0;
    uint32_t asked = 0; // attempts that claims under way ask for
  };

  static attempt_key key_of(const task_id& id, const fencing_token& fence) { return {id, fence.epoch, fence.attempt}; }
  void tick(time_point time);
  void attach();
  void attached(caf::expected<worker_registration> reply);
  void forgotten(const std::string& worker);
  void claim(time_point time);
  void claim_from(const std::string& task_type, task_queue& x);
  void execute(claimed_attempt what);
  bool should_pin(const task_spec& task);
  void ended(const attempt_key& key, std::optional<worker_outcome> how);
  void forget(const attempt_key& key);
  void send_heartbeat(time_point time);
  void take_heartbeat_reply(const heartbeat_reply& reply, const std::vector<attempt_key>& listed, time_point sent);
  void watch_leases(time_point time);
  void send_outcomes(time_point time);
  void take_receipts(const std::vector<attempt_key>& sent, const std::vector<finish_receipt>& receipts);
  void settle(const finish_receipt& receipt);
  void obey(const std::vector<attempt_stop>& stops);

  remote_service_options options_;
  poster post_;
  connection_state* connection_ = nullptr;
  std::function<void(const failure&)> registered_;
  std::string worker_; // its id; empty: not attached
  bool attaching_ = false;
  milliseconds lease_{15'000};
  time_point next_beat_;
  bool beating_ = false;
  bool leaving_ = false;
  bool has_warned_of_pins_ = false;
  std::map<std::string, task_queue> queues_; // by task type; never loses one
  time_point next_claim_;
  std::map<attempt_key, running> running_;
  std::shared_ptr<handler_threads> threads_;
};

} // namespace overwatch
