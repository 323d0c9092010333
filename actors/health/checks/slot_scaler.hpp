#pragma once

#include "actors/interfaces/actors.hpp"
#include "messages/monitor.hpp"

#include <vector>

namespace overwatch {

/// Between how many slots a pool moves.
struct slot_range {
  uint32_t least = 1;
  uint32_t most = 1;
};

/// How many slots a pool should have next: a quarter more while all are busy and the machine is well, a quarter fewer
/// while it is `degraded`, half as many when it is worse. What is outside the range was set by a person, and stays.
uint32_t next_slots(const slot_range& range, const pool_status& now, health_status machine);

struct scaled_pool {
  pool_actor pool;
  slot_range range;
};

struct slot_scaler_options {
  std::string node;
  std::vector<scaled_pool> pools;
  milliseconds interval{5'000}; ///< between two looks
  milliseconds request_timeout{5'000};
};

/// Gives pools of this node more slots while the monitor `system` finds the machine well, and takes them back when it
/// does not. What runs above the new number goes on.
class slot_scaler_state {
public:
  static inline const char* name = "slot_scaler";
  using interface = caf::typed_actor<caf::reacts_to<caf::tick_atom>>;
  using pointer = interface::stateful_pointer<slot_scaler_state>;

  void set_up(pointer self, slot_scaler_options options, watcher_actor watcher);
  void look();

private:
  void scale(const scaled_pool& x, health_status machine);

  pointer self_ = nullptr;
  slot_scaler_options options_;
  watcher_actor watcher_;
};

slot_scaler_state::interface::behavior_type slot_scaler(slot_scaler_state::pointer self, slot_scaler_options options,
                                                        watcher_actor watcher);

slot_scaler_state::interface spawn_slot_scaler(caf::actor_system& system, slot_scaler_options options,
                                               watcher_actor watcher);

} // namespace overwatch
