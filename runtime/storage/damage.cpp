#include "runtime/storage/damage.hpp"

#include "config/fs/directories.hpp"
#include "runtime/storage/rocks_database.hpp"

#include <boost/crc.hpp>
#include <rocksdb/convenience.h>
#include <rocksdb/env.h>
#include <rocksdb/metadata.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <tuple>

namespace fs = std::filesystem;

namespace overwatch {

namespace {

// RocksDB's log format: blocks of 32 KiB; a record has 4 bytes of masked CRC-32C (over the type and the
// payload), 2 of length, 1 of type, and never crosses the end of its block.
constexpr size_t block_bytes = 32 * 1024;
constexpr size_t header_bytes = 7;

constexpr size_t sector_bytes = 512; // a disk writes these whole or not at all

class silent_logger final : public rocksdb::Logger {
public:
  using rocksdb::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

using crc32c = boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true>;

size_t byte_at(const std::string& block, size_t offset) { return static_cast<uint8_t>(block[offset]); }

size_t length_at(const std::string& block, size_t offset) {
  return byte_at(block, offset + 4) | byte_at(block, offset + 5) << 8;
}

/// True when the header at `offset` fits a payload of `length` bytes behind it.
bool is_record(const std::string& block, size_t offset, size_t length) {
  if (offset + header_bytes + length > block.size())
    return false;
  uint32_t stored = 0;
  for (size_t i = 0; i < 4; ++i)
    stored |= static_cast<uint32_t>(byte_at(block, offset + i)) << (8 * i);
  crc32c sum;
  sum.process_bytes(block.data() + offset + 6, length + 1);
  auto crc = sum.checksum();
  return stored == ((crc >> 15) | (crc << 17)) + 0xA282EAD8U;
}

/// True if the record at `offset` reaches into a sector that has only zeros from there on.
bool lacks_a_sector(const std::string& block, size_t offset) {
  const auto end = std::min(offset + header_bytes + length_at(block, offset), block.size());
  for (auto next = offset - offset % sector_bytes + sector_bytes; offset < end; offset = next, next += sector_bytes)
    if (block.find_first_not_of('\0', offset) >= next)
      return true;
  return false;
}

uint64_t size_or_zero(const fs::path& file) {
  std::error_code failed;
  auto size = fs::file_size(file, failed);
  return failed ? 0 : size;
}

/// At most one block from `start` on, and nothing from `end` on.
std::string read_block(std::ifstream& in, uint64_t start, uint64_t end) {
  std::string block(std::min<uint64_t>(block_bytes, end - start), '\0');
  in.seekg(static_cast<std::streamoff>(start)).read(block.data(), static_cast<std::streamsize>(block.size()));
  block.resize(static_cast<size_t>(in.gcount()));
  return block;
}

/// The last, incomplete block; empty when the file ends with a block.
std::string last_block(const fs::path& file) {
  std::ifstream in{file, std::ios::binary};
  auto size = file.extension() == ".log" ? wal_end(file) : size_or_zero(file);
  return read_block(in, size - size % block_bytes, size);
}

std::optional<std::string> find_damaged_tail(const fs::path& directory) {
  const auto [files, failed] = list_directory(directory);
  for (const auto& file : files) {
    auto name = file.filename().string();
    bool checked = file.extension() == ".log" || name.rfind("MANIFEST-", 0) == 0;
    if (checked && has_damaged_tail(last_block(file)))
      return "the file " + name + " has a damaged record near its end";
  }
  if (failed)
    return "its files cannot be listed: " + failed.message();
  return std::nullopt;
}

/// True if records fill the first `bytes` of a file. RocksDB checks their CRCs, but skips zeros as unwritten space.
bool is_filled_with_records(const fs::path& file, uint64_t bytes) {
  std::ifstream in{file, std::ios::binary};
  std::string block;
  for (uint64_t done = 0; done < bytes; done += block.size()) {
    block.resize(std::min<uint64_t>(block_bytes, bytes - done));
    if (!in.read(block.data(), static_cast<std::streamsize>(block.size())))
      return false;
    for (size_t offset = 0; offset + header_bytes <= block.size(); offset += header_bytes + length_at(block, offset))
      if (byte_at(block, offset + 6) == 0)
        return false;
  }
  return true;
}

std::optional<std::string> find_lost_writes(rocksdb::DB& db, const fs::path& directory) {
  auto present = list_wals(directory);
  auto synced = read_sync_record(directory);
  if (!synced) {
    // A database that was ever opened has a LOCK and a write-ahead log. A backup may have neither.
    std::error_code failed;
    if (present.empty() && fs::exists(directory / "LOCK", failed))
      return "its write-ahead log (rocks/*.log) is missing";
    return std::nullopt;
  }
  synced_sizes found;
  read_manifest_size(db, found);
  if (std::tie(found.manifest_number, found.manifest_bytes) < std::tie(synced->manifest_number, synced->manifest_bytes))
    return "its MANIFEST is truncated or was replaced by an older one";
  for (auto i = synced->wal_bytes.lower_bound(first_needed_wal(db)); i != synced->wal_bytes.end(); ++i) {
    auto [number, bytes] = *i;
    auto file = "the write-ahead log rocks/" + wal_name(number);
    auto size = present.find(number);
    if (size == present.end())
      return file + " is missing; it held " + std::to_string(bytes) + " bytes of acknowledged writes";
    if (size->second < bytes)
      return file + " is truncated to " + std::to_string(size->second) + " bytes; it held " + std::to_string(bytes) +
             " bytes of acknowledged writes";
    if (!is_filled_with_records(directory / wal_name(number), bytes))
      return file + " has zeros in place of acknowledged writes";
  }
  return std::nullopt;
}

std::optional<std::string> find_damaged_table(const rocks_settings& settings, rocksdb::DB& db) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  std::sort(files.begin(), files.end(), [](const auto& x, const auto& y) {
    bool x_is_log = x.column_family_name == family_names[0];
    bool y_is_log = y.column_family_name == family_names[0];
    return x_is_log != y_is_log ? x_is_log : x.file_number > y.file_number;
  });
  uint64_t checked = 0;
  for (const auto& file : files) {
    checked += file.size;
    if (checked > checked_at_open_bytes)
      break;
    auto family = std::find_if(settings.families.begin(), settings.families.end(),
                               [&](const auto& x) { return x.name == file.column_family_name; });
    if (family == settings.families.end())
      return "it has an unknown column family, " + file.column_family_name;
    rocksdb::Options options{settings.database, family->options};
    auto status = rocksdb::VerifySstFileChecksum(options, rocksdb::EnvOptions{}, file.db_path + file.name);
    if (!status.ok())
      return "the file " + file.name.substr(1) + ": " + status.ToString();
  }
  return std::nullopt;
}

// Opening reads the manifest and replays the write-ahead logs.
std::optional<std::string> open_to_check(rocks_database& database, rocks_settings settings, const std::string& path) {
  if (auto damage = find_damaged_tail(path))
    return damage;
  settings.database.info_log = std::make_shared<silent_logger>(); // or this look would begin a file LOG
  auto status = database.open(settings, path, rocks_database::mode::read_only);
  return status.ok() ? std::nullopt : std::optional{status.ToString()};
}

} // namespace

uint64_t wal_end(const fs::path& file) {
  const auto size = size_or_zero(file);
  std::error_code failed;
  if (!fs::exists(file.parent_path() / sync_record_name, failed))
    return size; // a backup or a store of an early release: neither has padding with a torn write
  uint64_t synced = 0;
  for (const auto& [number, bytes] : read_sync_record(file.parent_path()).value_or(synced_sizes{}).wal_bytes)
    if (wal_name(number) == file.filename())
      synced = bytes;
  std::ifstream in{file, std::ios::binary};
  for (auto start = synced - synced % block_bytes; start < size; start += block_bytes) {
    const auto block = read_block(in, start, size);
    for (size_t offset = std::max(synced, start) - start; offset + header_bytes <= block.size();
         offset += header_bytes + length_at(block, offset))
      if (!is_record(block, offset, length_at(block, offset)))
        return lacks_a_sector(block, offset) ? start + offset : size;
  }
  return size;
}

bool has_damaged_tail(const std::string& block) {
  size_t offset = 0;
  while (offset + header_bytes <= block.size()) {
    auto length = length_at(block, offset);
    if (length == 0 && byte_at(block, offset + 6) == 0)
      return false; // space that was allocated and not written
    if (offset + header_bytes + length > block.size())
      break;
    offset += header_bytes + length;
  }
  if (offset + header_bytes > block.size())
    return false;
  // The record claims more bytes than there are. Either a crash cut it off, and its bytes are the last ones; or its
  // length is damaged, and it is intact with another one, or an intact record follows it.
  if (is_record(block, offset, block.size() - offset - header_bytes))
    return true;
  for (++offset; offset + header_bytes <= block.size(); ++offset) {
    auto type = byte_at(block, offset + 6);
    if (type >= 1 && type <= 4 && is_record(block, offset, length_at(block, offset)))
      return true;
  }
  return false;
}

std::optional<std::string> find_damaged_logs(const rocks_settings& settings, const std::string& path) {
  rocks_database database;
  return open_to_check(database, settings, path);
}

std::optional<std::string> find_damage(const rocks_settings& settings, const std::string& path) {
  rocks_database database;
  if (auto damage = open_to_check(database, settings, path))
    return damage;
  if (auto damage = find_lost_writes(*database.db, path))
    return damage;
  return find_damaged_table(settings, *database.db);
}

} // namespace overwatch
