#pragma once

#include "actors/seams/store.hpp"

#include <algorithm>
#include <random>
#include <string>

/// The writes of a node whose tasks have large values: each entry brings one task, and deletes an earlier one unless
/// that is among those which are kept.
namespace overwatch::test::large_tasks {

inline constexpr int lifetime = 60;     ///< in entries
inline constexpr int kept_one_in = 100; ///< these are never deleted
inline constexpr int cut_interval = 50; ///< entries between two checkpoints
inline constexpr size_t mean_bytes = 16'000;

inline std::string entry_key(int number) { return "e" + std::to_string(1'000'000 + number); }
inline std::string value_key(int number) { return "v" + std::to_string(1'000'000 + number); }

/// Incompressible, and different for each task.
inline std::string value_of(int number) {
  std::mt19937_64 random{static_cast<uint64_t>(number)};
  std::string value(min_shared_bytes + random() % (2 * (mean_bytes - min_shared_bytes)), '\0');
  for (size_t i = 0; i < value.size(); i += 8)
    for (uint64_t byte = i, word = random(); byte < std::min(i + 8, value.size()); ++byte, word >>= 8)
      value[byte] = static_cast<char>(word);
  return value;
}

inline std::string entry_of(int number) { return "head" + value_of(number) + "tail"; }

inline bool is_stored(int number, int applied) {
  return number <= applied && (number % kept_one_in == 0 || number > applied - lifetime);
}

inline write_batch append(int number) {
  write_batch batch;
  batch.put(key_space::log, entry_key(number), entry_of(number));
  auto& put = batch.changes.back();
  put.shared = {{4, put.value.size() - 8}};
  return batch;
}

inline write_batch apply(int number) {
  write_batch batch;
  batch.put(key_space::state, value_key(number), value_of(number));
  batch.put(key_space::state, "applied", std::to_string(number));
  if (number >= lifetime && !is_stored(number - lifetime, number))
    batch.erase(key_space::state, value_key(number - lifetime));
  return batch;
}

/// Appends and applies the entry, and sometimes cuts the log. False if the disk is full.
inline bool run(store& x, int number, bool sync) {
  if (x.write(append(number), sync) != store_result::done || x.write(apply(number), false) != store_result::done)
    return false;
  if (number % cut_interval != 0)
    return true;
  write_batch cut;
  cut.erase_range(key_space::log, entry_key(0), entry_key(number));
  return x.checkpoint() == store_result::done && x.write(cut, sync) == store_result::done;
}

/// Applies the rest of the log as a node does at its start, and compares every entry and value. Returns the first
/// difference, or an empty string. `last` becomes the number of the last entry.
inline std::string recover_and_compare(store& x, int& last) {
  last = std::stoi(x.get(key_space::state, "applied").value_or("-1"));
  for (auto i = x.scan(key_space::log, "e", "f"); i->valid(); i->next()) {
    const auto number = std::stoi(std::string{i->key().substr(1)}) - 1'000'000;
    if (i->value() != entry_of(number) || number > last + 1)
      return "the entry " + std::to_string(number) + " is wrong or follows a gap";
    if (number > last && x.write(apply(number), false) != store_result::done)
      return "the disk is full";
    last = std::max(last, number);
  }
  for (int number = 0; number <= last; ++number)
    if (x.get(key_space::state, value_key(number)) !=
        (is_stored(number, last) ? std::optional{value_of(number)} : std::nullopt))
      return "the value " + std::to_string(number) + " is wrong";
  return {};
}

} // namespace overwatch::test::large_tasks
