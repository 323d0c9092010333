#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/vehicles/adapters/can_addresses.hpp"
#include "runtime/vehicles/protocol/channel.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

struct can_frame;

namespace overwatch::vehicles {

/// What was heard of a control unit.
struct can_event {
  enum class kind : uint8_t {
    message,  ///< a whole one
    underway, ///< a part of a long one, whose rest follows
    missed    ///< a long one that was lost: the unit was not known yet, or a part did not come
  };

  uint32_t unit = 0; ///< the address that it answers with
  kind what = kind::message;
  bytes message;
};

/// A CAN interface of this machine. Questions to all units are frames of its own; each unit that answers gets a socket
/// on which the kernel carries on the conversation (ISO-TP): it asks the unit itself for the rest of a long message, as
/// units want it. The first frame of a unit that is not known yet comes past that, so only short messages are heard
/// then.
///
/// Functions return 0 or an errno, for which `can_problem` has a sentence.
class can_bus {
public:
  int open(const std::string& interface);

  unsigned index() const { return index_; }

  /// Begins to hear units with addresses of this width, and forgets all that it knows.
  int listen(can_width width);

  /// At most 7 bytes, as all units hear them at once.
  int ask_all(const bytes& message);

  /// `address`: where the unit receives requests; 0: the standard address for `unit`.
  int ask(uint32_t unit, const bytes& message, uint32_t address = 0);

  std::vector<uint32_t> units() const;

  /// Adds what comes within `limit`; returns as soon as there is something.
  int receive(std::chrono::milliseconds limit, std::vector<can_event>& out);

private:
  int meet(uint32_t unit, uint32_t address = 0);
  int hear_frames(std::vector<can_event>& out);
  int hear_frame(const can_frame& frame, std::vector<can_event>& out);
  void hear_unit(uint32_t unit, int socket, std::vector<can_event>& out);

  unsigned index_ = 0;
  can_width width_ = can_width::bits_11;
  owned_fd frames_;
  std::map<uint32_t, owned_fd> units_;
};

} // namespace overwatch::vehicles
