#pragma once

#include "http/compat/machine_sample.hpp"

#include <chrono>
#include <cstdint>
#include <functional>

namespace overwatch {

/// How Heady's clients are served.
struct heady_options {
  std::function<machine_sample()> look;      ///< at this machine; has a thread of its own; empty: there are no metrics
  std::chrono::milliseconds interval{5'000}; ///< between two looks, unless the monitor `system` was changed; 0: none
  uint32_t history = 1'000;                  ///< samples that are kept
  uint32_t log_entries = 100;                ///< of each task, in answers
  uint32_t requests_per_minute = 100;        ///< of one key or address; 0: any number (likewise below)
  uint32_t health_per_minute = 60;
  uint32_t executions_per_minute = 20;
  bool writes_need_key = false; ///< `heady.api-key` is configured: also local clients must send a key to write
};

} // namespace overwatch
