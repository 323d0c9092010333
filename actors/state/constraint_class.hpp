#pragma once

#include "messages/task.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// FNV-1a over a sequence of values. Its results are stored, so it never changes.
class stable_hash {
public:
  stable_hash& add(uint64_t x);
  stable_hash& add(std::string_view x);
  uint64_t value() const { return value_; }

private:
  uint64_t value_ = 1469598103934665603ULL;
};

/// A hash of what decides where a task fits: its subsystem, placement, required gates and size. If the first task of a
/// class and type fits no worker, neither does the rest.
uint64_t constraint_class_of(const task_spec& spec);

/// The value of a task's key in a ready queue since `queue_format`. It lets a reader skip a class without decoding
/// tasks.
std::string ready_value_of(const task_spec& spec);

/// Nothing if an earlier release wrote the value.
std::optional<uint64_t> class_in_ready_value(std::string_view value);

} // namespace overwatch
