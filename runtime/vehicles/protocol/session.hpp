#pragma once

#include "config/vehicles/pid_file.hpp"
#include "runtime/vehicles/protocol/channel.hpp"
#include "runtime/vehicles/protocol/memory.hpp"

#include <boost/json/object.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// What is done with a vehicle: read it, watch it, clear its codes.
namespace overwatch::vehicles {

class conversation;

/// How many user-defined PIDs are read when no values are named. A monitor keeps 100 metrics per vehicle.
inline constexpr size_t max_default_pids = 80;

struct session_options {
  stop_check stop;                                                       ///< may be empty
  std::function<void(double percent, const std::string& text)> progress; ///< likewise
  /// Below, nothing is asked: the battery of a parked vehicle is not emptied. None: no floor.
  std::optional<double> least_volts;
};

/// How something ended that changes or watches a vehicle.
struct session_outcome {
  connection state = connection::connected;
  std::string problem; ///< one sentence with the way out; empty: it is done
  boost::json::object result;
};

/// How often values are read, and for how long.
struct pace {
  std::chrono::milliseconds every{1000}; ///< from start to start; 0, or less than the vehicle needs: as fast as it goes
  std::optional<std::chrono::milliseconds> lasting; ///< none: until it is stopped
};

/// A conversation with one vehicle. Blocks; one caller at a time. The first thing that is done connects.
class session {
public:
  session(std::unique_ptr<channel> to, vehicle_memory& memory, session_options options);
  session(session&&) noexcept;
  ~session();

  /// Replaces the user-defined PIDs that `diagnose`, `read` and `watch` read in addition to the standard ones.
  void set_pids(pid_set pids);

  /// The whole report, whose keys are in `docs/vehicles.md`: always `connection_status` and `timestamp`. What was not
  /// measured is absent.
  boost::json::object diagnose();

  /// The named readings now, each with its unit: {"engine_rpm": {"value": 800, "unit": "rpm"}, ...}. `names` empty: the
  /// usual ones. Asks for several at once where the bus can. What the vehicle does not have is absent; a name that no
  /// vehicle has is a problem. `battery_voltage` is measured by the adapter: it is there even if no control unit
  /// answers.
  session_outcome read(const std::vector<std::string>& names);

  /// What `read` gives, again and again, each given to `take` as soon as it is there. Ends well when the time is over
  /// or somebody stops it. The result: {"readings": 12}.
  session_outcome watch(const std::vector<std::string>& names, const pace& x,
                        const std::function<void(const boost::json::object&)>& take);

  /// Clears codes, freeze frames and readiness: once, and only while the engine stands still. The result has what every
  /// unit said, and the codes that are there afterwards.
  session_outcome clear();

  /// What the adapter says to each line: {"answers": [{"line": "ATRV", "answer": "12.4V"}]}. Nothing that changes the
  /// vehicle, see `is_harmless`: with one such line among them, none is said.
  session_outcome raw(const std::vector<std::string>& lines);

private:
  std::unique_ptr<conversation> with_;
};

/// Whether a line only reads: AT commands that set up or ask the adapter, and services that read. Never `04`, an empty
/// line (it repeats the last one), or one with a line end in it.
bool is_harmless(const std::string& line);

} // namespace overwatch::vehicles
