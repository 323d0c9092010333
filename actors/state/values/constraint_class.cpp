#include "actors/state/values/constraint_class.hpp"

#include "actors/state/values/keys.hpp"
#include "messages/undo_start.hpp"
#include "messages/worker_versions.hpp"

#include <cstring>

namespace overwatch {

namespace {

uint64_t bits_of_share(double x) {
  uint64_t bits = 0;
  std::memcpy(&bits, &x, sizeof(bits));
  return bits;
}

} // namespace

stable_hash& stable_hash::add(uint64_t x) {
  for (; x >= 0x80; x >>= 7)
    hash_.add(static_cast<char>(x | 0x80));
  hash_.add(static_cast<char>(x));
  return *this;
}

stable_hash& stable_hash::add(std::string_view x) {
  add(uint64_t{x.size()});
  hash_.add(x);
  return *this;
}

uint64_t constraint_class_of(const task_spec& spec) {
  const auto& size = spec.resources;
  stable_hash hash;
  hash.add(spec.subsystem).add(bits_of_share(size.cpu)).add(bits_of_share(size.io)).add(size.memory_mb);
  hash.add(spec.placement.node).add(spec.placement.labels.size());
  for (const auto& [name, value] : spec.placement.labels)
    hash.add(name).add(value);
  for (const auto& gate : spec.required_gates)
    hash.add(gate);
  if (spec.further.get(precedes_restores))
    hash.add(uint64_t{0}); // as a gate without a name, which no task has
  if (const auto version = spec.further.get(pinned_version))
    hash.add(uint64_t{0}).add(*version);
  return hash.value();
}

uint64_t tenant_hash_of(std::string_view fairness_key) { return stable_hash{}.add(fairness_key).value(); }

} // namespace overwatch
