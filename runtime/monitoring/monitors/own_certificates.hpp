#pragma once

#include "actors/seams/probe.hpp"
#include "config/tls/certificates.hpp"

#include <mutex>
#include <optional>
#include <vector>

namespace overwatch::monitors {

/// When the certificates expire that this node presents. Both of its ports take renewed files for new connections.
/// Thread-safe.
class own_certificates {
public:
  /// Reads the files. One without a `certificate` is not configured.
  own_certificates(certificate_files https, certificate_files cluster);

  /// Reads the files again, and returns the metrics of those that are configured.
  std::vector<probe_finding::value> measure(std::chrono::system_clock::time_point now);

private:
  const certificate_files https_;
  const certificate_files cluster_;
  std::mutex mutex_;
  std::optional<chain_expiry> served_; // HTTPS keeps its last usable pair
  std::optional<chain_expiry> loaded_; // of the last usable cluster files, so that unusable ones raise only one alert
};

} // namespace overwatch::monitors
