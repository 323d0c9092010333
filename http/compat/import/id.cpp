#include "http/compat/import/id.hpp"

#include <sodium.h>

#include <array>
#include <charconv>

namespace overwatch::http {

namespace {

constexpr uint64_t time_mask = 0xFFFF'FFFF'FFFF; // 48 bits of milliseconds
constexpr size_t time_digits = 13;               // of years 2001 to 2286
constexpr uint64_t named_partitions = 8;         // what names one that is not there belongs to the control partition

uint64_t number_at(const std::array<unsigned char, 16>& bytes, size_t start) {
  uint64_t out = 0;
  for (size_t i = 0; i < 8; ++i)
    out = out << 8 | bytes[start + i];
  return out;
}

} // namespace

task_id imported_id(std::string_view id) {
  if (auto uuid = parse_task_id(id))
    return *uuid;
  std::array<unsigned char, 16> bytes{};
  crypto_generichash(bytes.data(), bytes.size(), reinterpret_cast<const unsigned char*>(id.data()), id.size(), nullptr,
                     0);
  constexpr uint64_t variant = 1ULL << 63;
  auto high = number_at(bytes, 0);
  auto low = number_at(bytes, 8) & ~(3ULL << 62);
  auto created = created_in(id);
  if (!created)
    return {(high & ~0xF000ULL) | 0x8000, low | variant}; // version 8: made in a way of its own
  auto partition = low >> 46 & (named_partitions - 1);
  auto time = static_cast<uint64_t>(created->time_since_epoch() / milliseconds{1});
  return {(time & time_mask) << 16 | 0x7000 | (high & 0xFFF), variant | partition << 46 | (low & ((1ULL << 46) - 1))};
}

std::optional<timestamp> created_in(std::string_view id) {
  auto digits = id.substr(id.find_last_not_of("0123456789") + 1);
  int64_t time = 0;
  if (digits.size() != time_digits || digits.size() == id.size())
    return std::nullopt;
  std::from_chars(digits.data(), digits.data() + digits.size(), time);
  return timestamp{milliseconds{time}};
}

} // namespace overwatch::http
