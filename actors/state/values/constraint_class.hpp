#pragma once

#include "messages/fnv1a.hpp"
#include "messages/task.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace overwatch {

/// FNV-1a over a sequence of values. Its results are stored, so it never changes.
class stable_hash {
public:
  stable_hash() = default;
  explicit stable_hash(uint64_t value) : hash_{value} {} ///< continues the sequence that had this value
  stable_hash& add(uint64_t x);
  stable_hash& add(std::string_view x);
  uint64_t value() const { return hash_.value(); }

private:
  fnv1a hash_{fnv1a::truncated_basis};
};

/// A hash of what decides where a task fits: its subsystem, placement, required gates, size and pin. If the first task
/// of a class and type fits no worker, neither does the rest.
uint64_t constraint_class_of(const task_spec& spec);

uint64_t tenant_hash_of(std::string_view fairness_key);

} // namespace overwatch
