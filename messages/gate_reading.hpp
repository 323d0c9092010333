#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/time.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace overwatch {

/// Monitors need a moment to report after a restart, a leader change or their creation.
inline constexpr std::chrono::seconds gate_value_grace{60};

/// The value by which a health gate opens and closes. Only the leader has it, in memory.
struct gate_reading {
  std::string metric;
  std::optional<double> value; ///< none: the gate keeps its state
  milliseconds age{0};         ///< since the value was measured; without one, since the leader has had none
  std::string node;            ///< of a machine metric in a cluster, where each node has its own value
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, gate_reading& x) {
  return in_envelope(f, {}, x.metric, x.value, x.age, x.node);
}

struct gate_readings_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, gate_readings_request& /*x*/) {
  return in_envelope(f, {});
}

struct gate_readings_reply {
  std::map<std::string, gate_reading> gates; ///< the health gates, by name
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, gate_readings_reply& x) {
  return in_envelope(f, {}, x.gates);
}

} // namespace overwatch
