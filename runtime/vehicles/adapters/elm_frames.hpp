#pragma once

#include "runtime/vehicles/adapters/elm_answer.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Puts messages together from the lines in which buses carry them.
namespace overwatch::vehicles::elm {

/// ISO 15765-2: short messages in one frame of CAN, long ones in a first and numbered further ones, those of several
/// control units mixed.
class frame_collector {
public:
  /// `frame`: all bytes behind the address. False: it is none, or bytes of it are missing.
  bool add(uint32_t unit, const bytes& frame);

  /// Appends the whole messages in the order in which they began. False: another one is not whole.
  bool finish(std::vector<unit_answer>& out) const;

  /// A frame was longer than its message, and shorter than 8 bytes: some may have been lost.
  bool odd_length() const { return odd_length_; }

private:
  struct message {
    uint32_t unit = 0;
    bytes first;                ///< frame
    std::vector<bytes> further; ///< likewise
  };

  message* last_of(uint32_t unit);
  void check_length(const bytes& frame, size_t needed);
  static bool put_together(const message& x, bytes& out);

  std::vector<message> messages_;
  bool odd_length_ = false;
};

/// Lines of CAN without headers: `014`, `0:490201314434`, `1:...`, or `410C1AF8`. Nobody knows which unit they are of.
/// False: something is missing, or long messages are mixed.
bool read_bare_lines(const std::vector<std::string>& lines, std::vector<unit_answer>& out);

/// A line from before CAN. Nothing: its checksum is wrong, or it is too short.
std::optional<unit_answer> read_old_line(std::string_view digits, const form& shown);

/// Before CAN a long answer comes in several messages, `43` with three codes each, `49 02 01` with four characters
/// each: makes one of those of each unit. False: a piece is missing, and the others are left out.
bool join_pieces(std::vector<unit_answer>& units);

} // namespace overwatch::vehicles::elm
