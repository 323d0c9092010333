#pragma once

#include "runtime/vehicles/adapters/elm_channel.hpp"
#include "runtime/vehicles/adapters/elm_dialogue.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace overwatch::vehicles::elm {

/// An ELM327 that is set up as we need it: no echo, no blanks, with headers. Whether it knows a command is tried, not
/// read from its version, about which clones lie.
class adapter {
public:
  using milliseconds = std::chrono::milliseconds;

  static constexpr milliseconds usual_patience{6000}; ///< a unit that said "wait" has 5 s

  adapter(line_opener open, std::string place, stop_check stop);

  /// Opens the line where it is not open, and starts the adapter anew: another program may have set it up.
  answers open();

  bool is_open() const { return talk_ != nullptr; }

  /// Sets up one that has started anew by itself. False: it does not do what it is told.
  bool set_up();

  reply say(const std::string& command, milliseconds patience = usual_patience);

  /// Whether it obeys a command that sets something.
  bool set(const std::string& command);

  /// Selects a protocol by its number. False: the adapter refuses, or does not respond.
  bool select(char protocol);

  /// Whether it still responds to commands. If not, `open` starts over.
  bool responds();

  /// Waits until nothing comes any more.
  void calm();

  /// Lets it wait so long for each answer of a vehicle; 0: as it thinks right. It has a second at most.
  void wait_for(milliseconds limit);

  /// Of the diagnostic socket; nothing: it cannot measure it, or does not say it clearly.
  std::optional<double> volts();

  const std::string& name() const { return name_; }
  const std::string& place() const { return place_; }

private:
  answers restart();
  std::string problem_of(const reply& heard) const;
  void learn_name(const reply& banner);

  line_opener open_;
  std::string place_;
  stop_check stop_;
  std::string name_;
  std::unique_ptr<dialogue> talk_;
  bool waits_long_ = false;
  bool hangs_ = false;            ///< until the line is opened anew
  std::set<std::string> avoided_; ///< commands after which it hung
};

} // namespace overwatch::vehicles::elm
