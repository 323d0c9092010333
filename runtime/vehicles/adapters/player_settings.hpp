#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::vehicles {

/// How an ELM327 was set up by AT commands; as it is after `ATZ`.
struct player_settings {
  bool echo = true;
  bool line_feeds = false;
  bool headers = false;
  bool spaces = true;
  bool formats = true;      ///< `ATCAF1`: length bytes are taken off and shown as line numbers
  bool flow_control = true; ///< `ATCFC1`: without it only the first frame of a long message comes
  int adaptive = 1;         ///< `ATAT`: how soon it gives up waiting for more
  std::chrono::milliseconds timeout{200};
  char protocol = '0'; ///< `0`: searched for
  bool searches = true;
  std::string header;       ///< `ATSH`; empty: all control units are asked
  std::string priority;     ///< `ATCP`: the first byte of 29 bits
  uint32_t filter = 0;      ///< only units whose address has these bits are heard
  uint32_t filter_mask = 0; ///< which bits `filter` looks at

  /// Does what a command without `AT` says, such as `SP6`. False: it is none that only sets something.
  bool obey(std::string_view command);

  /// Whether a question reaches the control unit that answers with this address, and its answer comes through.
  bool reaches(uint32_t unit, char vehicle_protocol) const;
};

} // namespace overwatch::vehicles
