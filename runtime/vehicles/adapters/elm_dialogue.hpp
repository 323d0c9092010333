#pragma once

#include "runtime/vehicles/adapters/lines.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::vehicles::elm {

/// What an adapter said to a command.
struct reply {
  enum class ending : uint8_t {
    prompt,  ///< it is ready for the next command
    silence, ///< no prompt came: it got lost, or the adapter hangs
    gone,    ///< the connection has ended
    stopped  ///< the caller did not want to wait any longer
  };

  ending end = ending::prompt;
  std::vector<std::string> lines; ///< whole ones, without echo, prompt, blanks around them, and empty ones
  bool echoed = false;            ///< it repeated the command first
};

/// Commands to an ELM327 and what it says to them. Each goes out only when the prompt of the last one has come, because
/// any character stops what an adapter does, and a late answer must not be taken for that of the next command.
class dialogue {
public:
  using milliseconds = std::chrono::milliseconds;

  dialogue(std::unique_ptr<adapter_line> to, stop_check stop);

  /// Says goodbye, so that the adapter does not keep the vehicle awake.
  ~dialogue();

  dialogue(const dialogue&) = delete;
  dialogue& operator=(const dialogue&) = delete;

  /// `command`: never empty (the adapter would repeat the last one), without line end. `patience`: how long it may say
  /// nothing; more while it looks for the protocol of a vehicle.
  reply say(const std::string& command, milliseconds patience);

  /// Waits until nothing comes any more.
  void calm();

private:
  reply listen(const std::string& command, milliseconds patience);
  bool make_ready();

  std::unique_ptr<adapter_line> to_;
  stop_check stop_;
  bool ready_ = true; ///< the last prompt has come
};

} // namespace overwatch::vehicles::elm
