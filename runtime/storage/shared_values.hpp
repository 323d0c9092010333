#pragma once

#include "actors/seams/store.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace rocksdb {
class WriteBatch;
} // namespace rocksdb

/// Large values that a log entry and the state share. Each is stored once, under an ascending number, in a column
/// family of its own. The value of a key that contains shared values is stored as a *recipe*: their numbers and
/// positions, and the bytes between them.
///
/// Invariant: every number in a recipe has an *owner record* in the same column family, written in the same batch.
/// Only `value_sweep` erases these records, and it frees no value that has one.
namespace overwatch {

struct rocks_database;

/// Owner records have this prefix, then the number and the owner's key. Readers see no key from here on.
inline constexpr std::string_view owner_prefix = "\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF";

std::string shared_value_key(uint64_t number);
uint64_t shared_value_number(std::string_view key);
std::string owner_record_key(uint64_t number, std::string_view owner = {});

/// The end of a range of keys, cut off in front of the owner records.
std::string visible_end(std::string_view last);

bool is_recipe(std::string_view stored);

/// A recipe without shared values, for a value that would be mistaken for a recipe.
std::string literal_recipe(std::string_view value);

/// The size of the shared value `number` in a stored value, or 0 if that does not refer to it.
uint64_t size_in_recipe(std::string_view stored, uint64_t number);

/// The value that a recipe stands for. The caller has held `rocks_database::pin` since before it read the recipe.
/// Ends the process if a shared value is missing.
std::string follow_recipe(const rocks_database& database, std::string_view recipe);

/// Turns puts into recipes. It recognizes the state's copy of a value by its content, so a wrong or missing hint costs
/// only a second copy. Not thread-safe: the store's write lock guards it.
class value_sharing {
public:
  explicit value_sharing(const rocks_database& database) : database_{database} {}

  /// Adds a put to the batch of its key space.
  void put(rocksdb::WriteBatch& batch, const write_batch::change& x);

  /// The batch with the latest puts to `log` was written, or was not. The state may refer only to what was written.
  void settle(bool is_written);

  /// No later put will refer to the numbers from `first` to `last`.
  void forget(uint64_t first, uint64_t last);

private:
  uint64_t& next_number();
  std::optional<uint64_t> take_equal(std::string_view value);

  const rocks_database& database_;
  std::optional<uint64_t> next_number_;
  std::vector<std::pair<uint64_t, uint64_t>> unwritten_; // fingerprint and number
  std::set<std::pair<uint64_t, uint64_t>> offered_;      // likewise; the state has not taken these yet
  std::map<uint64_t, uint64_t> fingerprints_;            // of `offered_`, by number
};

} // namespace overwatch
