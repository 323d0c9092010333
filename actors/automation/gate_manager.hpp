#pragma once

#include "actors/automation/gate_manager_options.hpp"
#include "actors/automation/document_changes.hpp"
#include "actors/automation/failure_share.hpp"
#include "actors/automation/gate_condition.hpp"
#include "actors/automation/node_loads.hpp"
#include "actors/automation/time_zone.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/state/values/wrong_clock.hpp"

namespace overwatch {

/// Owns the gates: loads them when it starts, takes the changes that people ask for, and judges those of kinds health
/// (each `interval`, while there are any) and window (at their edges). A change counts once it is applied; changes of
/// one gate are done one after the other. Its own changes that fail are tried again with the next look.
///
/// A gate on a machine metric is evaluated for each node. Schedulers keep its tasks off the nodes on which it is closed
/// (`gate_setting.hpp`); the gate itself closes when that is all of them.
class gate_manager_state {
public:
  static inline const char* name = "gate_manager";
  using pointer = gate_manager_actor::stateful_pointer<gate_manager_state>;

  gate_manager_state();

  void set_up(pointer self, gate_manager_options options, scheduler_actor scheduler,
              std::vector<replica_actor> replicas);

  caf::result<gates_reply> list();
  caf::result<gate_readings_reply> list_readings();
  caf::result<gate_record> change(set_gate_request x);
  caf::result<gate_record> remove(const remove_gate_request& x);
  void applied(const applied_entry& entry);
  void tick(uint64_t generation);

private:
  using gate_promise = caf::typed_response_promise<gate_record>;
  using readings = std::map<std::string, double>;

  struct gate {
    gate_record record;
    condition_state condition;
    std::map<std::string, condition_state> on_nodes; ///< in its place, for a machine metric in a cluster
    std::optional<time_zone> zone;
    std::optional<timestamp> next_edge;       ///< of its windows; none: to be looked at
    bool in_window = false;                   ///< until then
    std::optional<double> value;              ///< of a health gate, at the latest evaluation
    caf::actor_clock::time_point valued_at{}; ///< when it last had one, or else when it was defined or loaded
  };

  void load();
  void load_gates();
  void when_loaded(std::function<void()> what);
  template <class Request>
  caf::result<gate_record> enqueue(Request x, void (gate_manager_state::*change)(const Request&, gate_promise));
  void change_now(const set_gate_request& x, gate_promise promise);
  void remove_now(const remove_gate_request& x, gate_promise promise);
  void store(const std::string& name, std::optional<gate_record> record, std::function<void(const caf::error&)> done,
             std::optional<std::set<std::string>> closed_on = std::nullopt);
  void answer(gate_promise promise, gate_record record);
  void take(const std::string& name, const std::string* value);
  void adopt(const std::string& name, gate_record record);
  void judge_health(const readings& values);
  void note_value(gate& x, std::optional<double> value);
  void judge_on_nodes(gate& x, const metric_condition& condition, const node_loads& loads, const readings& own);
  void take_setting(const std::string& key, const std::string& value);
  void judge_windows();
  void switch_to(const gate& x, bool open, std::string reason,
                 std::optional<std::set<std::string>> closed_on = std::nullopt);
  void look_at_health();
  readings tasks_of(const stats_reply& stats);
  void wake_at(timestamp time);
  void wake_for_next();

  pointer self_ = nullptr;
  gate_manager_options options_;
  scheduler_actor scheduler_;
  std::vector<replica_actor> replicas_; // by partition
  std::map<std::string, gate> gates_;
  std::map<std::string, std::set<std::string>> closed_on_; // nodes by gate, as the log has them
  size_t creating_ = 0;                                    ///< gates that are not applied yet
  document_changes changes_;
  bool loaded_ = false;
  std::vector<std::function<void()>> until_loaded_;
  failure_share failures_;
  bool reading_ = false; ///< of the replica's counters
  timestamp next_look_;  ///< at gates of kind health
  clock_watch watch_clock_;
  std::optional<timestamp> wakes_at_;
  uint64_t generation_ = 0; ///< of the running timer
};

/// `replicas`: those of this node, by partition. `scheduler`: of the control partition.
gate_manager_actor::behavior_type gate_manager(gate_manager_state::pointer self, gate_manager_options options,
                                               scheduler_actor scheduler, std::vector<replica_actor> replicas);

inline constexpr size_t max_waiting_gate_changes = 100; ///< of one gate; and requests while the gates are being loaded
inline constexpr auto longest_gate_sleep = std::chrono::seconds{5}; ///< a clock that was set is noticed after it

} // namespace overwatch
