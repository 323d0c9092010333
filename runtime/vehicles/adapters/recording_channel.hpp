#pragma once

#include "runtime/vehicles/protocol/channel.hpp"
#include "runtime/vehicles/adapters/recording.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::vehicles {

/// What a vehicle said to each question, while it is talked with. Outlives the channel that writes into it.
class recording_book {
public:
  void add(const question& x, const answers& said);
  void add_volts(std::optional<double> volts) { volts_ = volts ? volts : volts_; }
  void set_adapter(const std::string& name, const std::string& protocol);

  bool empty() const { return said_.empty(); }

  /// All of it as a file has it. Without `with_vin`, the part of identification and serial numbers that tells one
  /// vehicle from others of its kind is zeros, wherever it stands.
  recording written(bool with_vin) const;

private:
  using turn = std::vector<bytes>; ///< the messages of one unit to one question

  std::map<bytes, std::map<uint32_t, std::vector<turn>>> said_;
  std::optional<double> volts_;
  std::string adapter_;
  std::string protocol_;
};

/// `to`, with everything written into `book`. A question for several parameters is asked one by one, so that a player
/// can answer each. What `raw` says is not recorded.
std::unique_ptr<channel> recorded_channel(std::unique_ptr<channel> to, recording_book& book);

} // namespace overwatch::vehicles
