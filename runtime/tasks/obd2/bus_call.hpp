#pragma once

#include "actors/seams/handler.hpp"
#include "runtime/platform/system/owned_fd.hpp"
#include "runtime/vehicles/protocol/session.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

namespace overwatch::obd2 {

/// How an adapter is used for a call.
struct call_terms {
  std::string adapter;                           ///< its address, without a fault
  std::optional<double> least_volts;             ///< of the battery; none: no floor
  milliseconds stay_connected{0};                ///< for the next call; 0: the adapter is free afterwards
  std::optional<vehicles::vehicle_memory> known; ///< what an earlier process learned of the vehicle
};

/// What somebody wants of a vehicle, from when a bus is asked until it is done. Shared by who waits for it and the bus
/// that does it, whichever leaves first. Thread-safe.
class bus_call {
public:
  /// Called once, on the thread of the bus. It outlives who asked: what it needs it has to own.
  using work = std::function<vehicles::session_outcome(vehicles::session&, bus_call&)>;

  bus_call(call_terms terms, work what) : terms_{std::move(terms)}, what_{std::move(what)} {}

  const call_terms& terms() const { return terms_; }

  /// What the bus knows of the vehicle; for the work.
  const vehicles::vehicle_memory& learned() const { return *learned_; }

  /// Progress and lines on their way to who waits.
  attempt_report& report() { return report_; }

  // -- who waits ------------------------------------------------------------------

  /// Ends it soon; one that has not begun never begins.
  void stop() { stopped_ = true; }

  /// Ends it, too, once this timer is readable; also when the process stood still meanwhile.
  void end_with(owned_fd timer) { timer_ = std::move(timer); }

  /// How it ended; nothing when it has not after `limit`.
  std::optional<vehicles::session_outcome> wait_for(milliseconds limit);

  /// The bus works on it, and may have said something to the vehicle.
  bool has_begun() const { return begun_; }

  // -- the bus --------------------------------------------------------------------

  bool is_stopped() const;
  vehicles::session_outcome run(vehicles::session& with, const vehicles::vehicle_memory& learned);

  /// The first outcome counts.
  void end(vehicles::session_outcome how);

private:
  const call_terms terms_;
  const work what_;
  attempt_report report_;
  const vehicles::vehicle_memory* learned_ = nullptr;
  owned_fd timer_;
  std::atomic<bool> stopped_{false};
  std::atomic<bool> begun_{false};
  std::mutex mutex_;
  std::condition_variable ended_;
  std::optional<vehicles::session_outcome> outcome_;
};

} // namespace overwatch::obd2
