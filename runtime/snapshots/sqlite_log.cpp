#include "runtime/snapshots/sqlite_log.hpp"

#include "runtime/snapshots/big_endian.hpp"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

namespace overwatch::snapshots {

namespace {

constexpr size_t log_header_bytes = 32;
constexpr size_t frame_header_bytes = 24;
constexpr uint32_t little_endian_log = 0x377f0682; // the magic number; one more means big-endian checksums
constexpr uint32_t min_page_bytes = 512;
constexpr uint32_t max_page_bytes = 65'536;

/// Runs over the header and all frames.
class log_checksum {
public:
  explicit log_checksum(bool is_little_endian) : is_little_endian_{is_little_endian} {}

  void add(std::string_view bytes) {
    for (size_t at = 0; at + 8 <= bytes.size(); at += 8) {
      first_ += word_at(bytes, at) + second_;
      second_ += word_at(bytes, at + 4) + first_;
    }
  }

  bool is_stored_at(std::string_view bytes, size_t offset) const {
    return big_endian_at(bytes, offset) == first_ && big_endian_at(bytes, offset + 4) == second_;
  }

private:
  uint32_t word_at(std::string_view bytes, size_t offset) const {
    const auto word = big_endian_at(bytes, offset);
    return is_little_endian_ ? std::byteswap(word) : word;
  }

  bool is_little_endian_;
  uint32_t first_ = 0;
  uint32_t second_ = 0;
};

struct committed_pages {
  std::map<uint64_t, uint64_t> places; // offsets in the log, by offsets in the database
  uint64_t database_bytes = 0;         // after the last commit
};

// The valid frames end at the first one with another salt or a wrong checksum.
committed_pages read_frames(const readable_file& log, std::string_view salt, uint64_t page_bytes, log_checksum sum) {
  committed_pages result;
  std::map<uint64_t, uint64_t> uncommitted;
  const auto frame_bytes = frame_header_bytes + page_bytes;
  for (uint64_t at = log_header_bytes; at + frame_bytes <= log.size; at += frame_bytes) {
    const auto bytes = log.read(at, frame_bytes);
    const std::string_view frame{bytes};
    if (frame.size() < frame_bytes || frame.substr(8, salt.size()) != salt || big_endian_at(frame, 0) == 0)
      break;
    sum.add(frame.substr(0, 8));
    sum.add(frame.substr(frame_header_bytes));
    if (!sum.is_stored_at(frame, 16))
      break;
    uncommitted[(big_endian_at(frame, 0) - 1) * page_bytes] = at + frame_header_bytes;
    if (const auto pages = big_endian_at(frame, 4); pages != 0) {
      result.database_bytes = pages * page_bytes;
      for (const auto& [offset, place] : std::exchange(uncommitted, {}))
        result.places[offset] = place;
    }
  }
  return result;
}

} // namespace

std::optional<readable_file> with_sqlite_log(const readable_file& database, const readable_file& log) {
  const auto header = log.read(0, log_header_bytes);
  if (header.size() < log_header_bytes || (big_endian_at(header, 0) & ~1U) != little_endian_log)
    return std::nullopt;
  const uint64_t page_bytes = big_endian_at(header, 8);
  log_checksum sum{big_endian_at(header, 0) == little_endian_log};
  sum.add(std::string_view{header}.substr(0, 24));
  if (!sum.is_stored_at(header, 24) || !std::has_single_bit(page_bytes) || page_bytes < min_page_bytes ||
      page_bytes > max_page_bytes)
    return std::nullopt;
  auto pages = read_frames(log, std::string_view{header}.substr(16, 8), page_bytes, sum);
  if (pages.places.empty())
    return database;
  const auto total = std::min(pages.database_bytes, database.size + log.size + page_bytes); // whatever the log claims
  return readable_file{database.metadata, total,
                       [database, log, page_bytes, places = std::move(pages.places)](uint64_t offset, uint64_t size) {
                         auto result = database.read(offset, size);
                         result.resize(size);
                         for (auto i = places.lower_bound(offset); i != places.end() && i->first < offset + size; ++i)
                           log.read(i->second, page_bytes).copy(&result[i->first - offset], offset + size - i->first);
                         return result;
                       }};
}

} // namespace overwatch::snapshots
