#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// A vehicle in a text file: what it is asked, and what it says. `examples/vehicles/README.md` tells the format.
namespace overwatch::vehicles {

/// A number in a message: one to four bytes that stay, go from one value to another, or swing between both.
struct played_number {
  unsigned width = 1; ///< in bytes
  uint32_t from = 0;
  uint32_t to = 0;
  std::chrono::milliseconds time{0}; ///< for the way from `from` to `to`; 0: it stays
  bool swings = false;               ///< there and back again in `time`, for ever
};

/// One thing that happens while something is answered, in the order of the file.
struct played_step {
  enum class what : uint8_t {
    message, ///< of a control unit: `7E8: 41 0C 1A F8`; the player makes the lines of it that its bus would
    says,    ///< a line as it is: `says CAN ERROR`
    after,   ///< the vehicle takes this long: an adapter that has lost its patience by then does not hear the rest
    late,    ///< the adapter takes this long, the prompt included
    drops,   ///< one digit of the answer is missing
    doubles, ///< one digit of the answer comes twice
    echoes,  ///< the question comes back, whatever `ATE0` said
    hangs,   ///< the adapter says nothing more until somebody connects anew
    resets,  ///< the adapter starts anew, and has forgotten how it was set up
    closes   ///< the connection ends
  };
  what kind = what::message;
  uint32_t unit = 0; ///< as `unit_answer` has it
  std::vector<played_number> message;
  std::string text;
  std::chrono::milliseconds time{0};
};

using played_answer = std::vector<played_step>;

/// What holds from some moment on; the newest scene that has something to say wins.
struct played_scene {
  std::string request; ///< begins when the vehicle has done this: `04`
  std::chrono::milliseconds time{0};
  std::optional<double> volts;
  std::optional<bool> ignition;
  /// By question (`010C`, `ATRV`): one answer for each time it is asked; the last one stays.
  std::map<std::string, std::vector<played_answer>> answers;
};

struct recording {
  std::string vehicle; ///< what it is, and where its bytes are from
  std::string adapter = "ELM327 v1.5";
  char protocol = '6';                    ///< as ELM327s number them: see `name_of_protocol`
  std::chrono::milliseconds pace{20};     ///< from a question to its answer
  std::chrono::milliseconds search{1000}; ///< until the adapter has found the protocol, or given up
  uint8_t padding = 0;                    ///< behind what is shorter than a CAN frame
  bool shows_padding = false;             ///< as some clones do
  bool impatient = false;                 ///< does not wait longer after `7F xx 78`, as old adapters and clones
  bool single = false;                    ///< a question for several parameters gets no answer
  std::vector<std::string> lacks;         ///< commands that the adapter does not know: `ATAT1`, `ATCRA*`
  unsigned every = 0;                     ///< each so many answers of the vehicle, `fault` happens; 0: never
  played_step fault;
  std::vector<played_scene> scenes; ///< by the file's order; the first holds from the beginning
};

/// Reads a file's text (UTF-8). `problem` says what is wrong with which line, and the way out; empty: nothing.
recording read_recording(std::string_view text, std::string& problem);

/// The text that reads back as the same.
std::string text_of(const recording& x);

/// `ISO 15765-4 (CAN 11/500)` of `6`, as adapters say it; empty: there is none.
std::string_view name_of_protocol(char number);

/// The number of a name, also with `AUTO, ` before it; nothing when it is none of 1 to 9.
std::optional<char> number_of_protocol(std::string_view name);

/// Whether messages are put together by ISO-TP.
constexpr bool is_can(char protocol) { return protocol >= '6' && protocol <= '9'; }

/// A question without spaces and in capitals, as recordings and players compare them.
std::string normal_line(std::string_view line);

} // namespace overwatch::vehicles
