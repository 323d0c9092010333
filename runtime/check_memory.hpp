#pragma once

#include "config/settings/settings.hpp"

#include <memory>
#include <string>
#include <thread>

namespace overwatch {

class unconfirmed_failures;

namespace monitors {
class known_mounts;
class own_certificates;
} // namespace monitors

/// What the checks of one node remember across reloads and restarts. Its thread saves the unconfirmed failures in the
/// data directory within a second of a change, and once more when it is destroyed.
class check_memory {
public:
  /// Loads what an earlier process saved.
  explicit check_memory(const settings& config);
  check_memory(const check_memory&) = delete;
  check_memory& operator=(const check_memory&) = delete;

  const std::shared_ptr<unconfirmed_failures> failures;
  const std::shared_ptr<monitors::known_mounts> mounts;
  const std::shared_ptr<monitors::own_certificates> certificates;

private:
  void keep_saving(const std::stop_token& stop);
  void save();

  const std::string file_;
  bool has_failed_ = false; // the last attempt to save
  std::jthread saver_;
};

} // namespace overwatch
