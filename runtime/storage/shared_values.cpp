#include "runtime/storage/shared_values.hpp"

#include "messages/codec.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/storage_failed.hpp"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cstring>

namespace overwatch {

namespace {

// Random bytes that are not UTF-8. Then follow, for each shared value, the bytes before it, its number and its size,
// and last the bytes behind the last one.
constexpr std::string_view recipe_mark = "\xFE\x9B\x17\xC4\x6E\xF1\x3A\x85\xD2\x48\xB7\x0C\xE9\x53\xAD\x01";

// The state takes a value within a second, unless its command was refused or the log is far ahead of it.
constexpr size_t max_offered_values = 32'768;

/// Reads the ingredients of a recipe in order.
class recipe_reader {
public:
  explicit recipe_reader(std::string_view recipe) : in_{recipe.substr(recipe_mark.size())} {}

  /// False at the last `literal`, which no shared value follows.
  bool next() {
    literal = in_.get_bytes();
    const auto has_value = !in_.rest().empty();
    number = has_value ? in_.get_size() : 0;
    size = has_value ? in_.get_size() : 0;
    if (!in_.ok())
      storage_failed("cannot read a value", rocksdb::Status::Corruption("its list of shared values is damaged"));
    return has_value;
  }

  std::string_view literal;
  uint64_t number = 0;
  uint64_t size = 0;

private:
  decoder in_;
};

void append_literal(std::string& recipe, std::string_view bytes) {
  encoder{recipe}.put_size(bytes.size());
  recipe += bytes;
}

// Fletcher's sums over words. Values with the same one are compared, so it has to be fast rather than strong.
uint64_t fingerprint_of(std::string_view value) {
  uint64_t sum = value.size();
  uint64_t sum_of_sums = 0;
  for (uint64_t word = 0; value.size() >= sizeof(word); value.remove_prefix(sizeof(word))) {
    std::memcpy(&word, value.data(), sizeof(word));
    sum += word;
    sum_of_sums += sum;
  }
  for (const auto byte : value)
    sum = sum * 257 + static_cast<uint8_t>(byte);
  return sum + sum_of_sums * 0x9E3779B97F4A7C15;
}

void read_shared_value(const rocks_database& database, uint64_t number, rocksdb::PinnableSlice& value) {
  rocksdb::ReadOptions options;
  options.fill_cache = false; // most are read once, and would displace the state's blocks
  const auto status = database.db->Get(options, database.values(), shared_value_key(number), &value);
  if (!status.ok())
    storage_failed("cannot read the shared value " + std::to_string(number), status);
}

} // namespace

std::string shared_value_key(uint64_t number) {
  std::string key;
  for (int shift = 56; shift >= 0; shift -= 8)
    key += static_cast<char>(number >> shift);
  return key;
}

uint64_t shared_value_number(std::string_view key) {
  uint64_t number = 0;
  for (const auto byte : key.substr(0, sizeof(number)))
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

std::string owner_record_key(uint64_t number, std::string_view owner) {
  return std::string{owner_prefix}.append(shared_value_key(number)).append(owner);
}

std::string visible_end(std::string_view last) { return std::string{std::min(last, owner_prefix)}; }

bool is_recipe(std::string_view stored) { return stored.starts_with(recipe_mark); }

std::string literal_recipe(std::string_view value) {
  std::string recipe{recipe_mark};
  append_literal(recipe, value);
  return recipe;
}

uint64_t size_in_recipe(std::string_view stored, uint64_t number) {
  if (is_recipe(stored))
    for (recipe_reader i{stored}; i.next();)
      if (i.number == number)
        return i.size;
  return 0;
}

std::string follow_recipe(const rocks_database& database, std::string_view recipe) {
  auto bytes = recipe.size();
  for (recipe_reader i{recipe}; i.next();)
    bytes += i.size;
  std::string result;
  result.reserve(bytes);
  recipe_reader i{recipe};
  while (i.next()) {
    rocksdb::PinnableSlice value;
    read_shared_value(database, i.number, value);
    if (value.size() != i.size)
      storage_failed("cannot read a value", rocksdb::Status::Corruption("a shared value has the wrong size"));
    result.append(i.literal).append(value.data(), value.size());
  }
  result.append(i.literal);
  return result;
}

void value_sharing::put(rocksdb::WriteBatch& batch, const write_batch::change& x) {
  auto* const family = database_.family(x.space);
  const std::string_view value = x.value;
  const auto equal = x.space == key_space::state && value.size() >= min_shared_bytes ? take_equal(value) : std::nullopt;
  const auto offers = x.space == key_space::log && !x.shared.empty();
  if (!equal && !offers && !is_recipe(value)) {
    batch.Put(family, x.key, x.value);
    return;
  }
  std::string recipe{recipe_mark};
  size_t done = 0;
  auto refer = [&](uint64_t number, const value_part& part) {
    append_literal(recipe, value.substr(done, part.offset - done));
    encoder{recipe}.put_size(number);
    encoder{recipe}.put_size(part.size);
    batch.Put(family, owner_record_key(number, x.key), {});
    done = part.offset + part.size;
  };
  if (equal)
    refer(*equal, {0, value.size()});
  for (const auto& part : x.shared) {
    if (!offers || part.size == 0 || part.offset < done || part.offset + part.size > value.size())
      continue;
    const auto number = next_number()++;
    const auto bytes = value.substr(part.offset, part.size);
    batch.Put(database_.values(), shared_value_key(number), {bytes.data(), bytes.size()});
    unwritten_.emplace_back(fingerprint_of(bytes), number);
    refer(number, part);
  }
  append_literal(recipe, value.substr(done));
  batch.Put(family, x.key, recipe);
}

void value_sharing::settle(bool is_written) {
  for (const auto& [fingerprint, number] : std::exchange(unwritten_, {}))
    if (is_written) {
      offered_.emplace(fingerprint, number);
      fingerprints_.emplace(number, fingerprint);
    }
  while (fingerprints_.size() > max_offered_values)
    forget(0, fingerprints_.begin()->first);
}

void value_sharing::forget(uint64_t first, uint64_t last) {
  next_number(); // while these numbers are still stored, so that this process never uses them again
  for (auto i = fingerprints_.lower_bound(first); i != fingerprints_.end() && i->first <= last;) {
    offered_.erase({i->second, i->first});
    i = fingerprints_.erase(i);
  }
}

// An earlier process may have freed the newest values. Their numbers are then used again: no recipe has them.
uint64_t& value_sharing::next_number() {
  if (!next_number_) {
    const std::unique_ptr<rocksdb::Iterator> i{database_.db->NewIterator({}, database_.values())};
    i->SeekToLast();
    if (!i->status().ok())
      storage_failed("cannot read the newest shared value", i->status());
    next_number_ = i->Valid() ? shared_value_number(i->key().ToString()) + 1 : 1;
  }
  return *next_number_;
}

std::optional<uint64_t> value_sharing::take_equal(std::string_view value) {
  if (offered_.empty())
    return std::nullopt;
  const auto fingerprint = fingerprint_of(value);
  const auto found = offered_.lower_bound({fingerprint, 0});
  if (found == offered_.end() || found->first != fingerprint)
    return std::nullopt;
  const auto number = found->second;
  forget(number, number);
  rocksdb::PinnableSlice stored;
  read_shared_value(database_, number, stored);
  return std::string_view{stored.data(), stored.size()} == value ? std::optional{number} : std::nullopt;
}

} // namespace overwatch
