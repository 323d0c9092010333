#pragma once

#include "actors/health/delivery/receiver_view.hpp"
#include "config/settings/managed_receiver.hpp"
#include "messages/receiver.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/transfer_guard.hpp"

#include <caf/expected.hpp>

#include <map>
#include <memory>
#include <string>

namespace overwatch {

struct managed_delivery_options {
  std::shared_ptr<const receiver_view> view; ///< null: there are no managed receivers
  receiver_policy policy;
  cluster_ports cluster;        ///< as far as the configuration has them
  milliseconds patience{2'000}; ///< for a change that the leader has applied, and this server has not
};

managed_delivery_options make_managed_delivery_options(const settings& config,
                                                       std::shared_ptr<const receiver_view> view);

/// The receivers in force on this server: those of its configuration, and the managed ones. Thread-safe.
class receiver_directory {
public:
  receiver_directory(courier_options configured, managed_delivery_options managed);

  /// Without the paused ones, and not for delivery, because secrets may be missing. Does not block.
  std::map<std::string, receiver_settings> in_force() const;

  /// A courier for one delivery to this receiver. Unless `destination` is nil, it is the managed receiver with that
  /// destination. Blocks. Fails with `not_found`, or with `unavailable` if the receiver cannot be used now.
  caf::expected<courier> courier_for(const std::string& name, const task_id& destination = {}) const;

  /// Likewise for a test, which also reaches a paused receiver. An invalid draft fails with `invalid`.
  caf::expected<courier> courier_for(const test_receiver_request& x) const;

  /// One attempt with `courier_for`.
  delivery deliver(const alert_message& x, const stop_signal& stop) const;

private:
  caf::error unknown(const std::string& name) const;
  caf::expected<courier> managed_courier(const std::string& name, const std::string& kind,
                                         const receiver_texts& options) const;

  courier configured_;
  managed_delivery_options managed_;
};

} // namespace overwatch
