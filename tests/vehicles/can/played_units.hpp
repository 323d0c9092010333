#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/vehicles/protocol/channel.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

struct can_frame;

namespace overwatch::vehicles {

/// A message that a played unit says.
struct played_message {
  bytes message;
  std::chrono::milliseconds after{0}; ///< the question
  int lost_part = 0;                  ///< of a long one, this further part does not come the first time; 0: all come
};

/// A control unit, and what it says to what. It is silent on everything else.
struct played_unit {
  uint32_t address = 0; ///< that it answers with
  std::map<bytes, std::vector<played_message>> answers;
};

/// Control units on a CAN interface. They read and write single frames, and so judge what the kernel's ISO-TP does with
/// them: a long message goes on only after flow control at the unit's own address.
class played_units {
public:
  played_units(const std::string& interface, std::vector<played_unit> units);
  ~played_units();

  /// All questions so far, with the address that they were sent to.
  std::vector<std::pair<uint32_t, bytes>> questions();

  /// They hear nothing more.
  void fall_silent() { silent_ = true; }

private:
  using clock = std::chrono::steady_clock;

  struct talk {
    played_unit unit;
    bytes rest; // of the message that is being said
    int lost_part = 0;
    bytes question; // that is being heard, when it is long
    size_t question_size = 0;
  };

  void play();
  void hear(const can_frame& frame);
  void hear(talk& to, uint32_t address, const can_frame& frame);
  void answer(talk& to, uint32_t address, const bytes& question);
  void say(talk& from, played_message& x);
  void say_rest(talk& from);
  void send(uint32_t address, const bytes& data);

  owned_fd socket_;
  std::vector<talk> units_;
  std::multimap<clock::time_point, std::pair<size_t, played_message*>> due_;
  std::mutex mutex_;
  std::vector<std::pair<uint32_t, bytes>> questions_;
  std::atomic<bool> silent_{false};
  std::atomic<bool> over_{false};
  std::thread thread_;
};

} // namespace overwatch::vehicles
