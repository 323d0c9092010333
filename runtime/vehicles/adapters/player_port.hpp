#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/vehicles/adapters/player.hpp"

#include <memory>
#include <string>

namespace overwatch::vehicles {

/// Where a player is reached: a TCP port, as of a Wi-Fi adapter, or a terminal, as of one with a cable. One client at a
/// time; others wait until it has gone.
class player_port {
public:
  /// What is wrong with the writing of an address to listen at; empty: nothing.
  static std::string fault_of_address(const std::string& address);

  /// `address`: `127.0.0.1:35000`, `[::1]:35000`; port 0 takes a free one. Null: `problem` says why.
  static std::unique_ptr<player_port> listen(const std::string& address, std::string& problem);

  /// A pseudo terminal.
  static std::unique_ptr<player_port> open_terminal(std::string& problem);

  /// As `make_channel` takes it: `tcp:127.0.0.1:35000`, `/dev/pts/3`.
  const std::string& adapter() const { return adapter_; }

  /// Plays until `stop`, which is asked about ten times a second. Empty, or why it ended by itself.
  std::string serve(player& what, const stop_check& stop);

private:
  player_port(owned_fd listener, owned_fd terminal, owned_fd held, std::string adapter);

  owned_fd listener_;
  owned_fd terminal_;
  owned_fd held_; ///< the terminal's other end: without a holder it would be lost whenever a client goes
  std::string adapter_;
};

} // namespace overwatch::vehicles
