#include "runtime/storage/sync_record.hpp"

#include "config/fs/directories.hpp"

#include <boost/crc.hpp>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/transaction_log.h>

#include <algorithm>
#include <charconv>
#include <fcntl.h>
#include <fstream>
#include <sstream>
#include <string_view>
#include <unistd.h>

// The file is one line of decimal numbers: a CRC-32 of the rest of the line, the manifest's number and size, then the
// number and size of each write-ahead log. It is overwritten in place, so bytes may follow the line.
namespace overwatch {

namespace {

std::string line_checksum(std::string_view text) {
  boost::crc_32_type sum;
  sum.process_bytes(text.data(), text.size());
  return std::to_string(sum.checksum());
}

uint64_t leading_number(std::string_view text) {
  uint64_t result = 0;
  std::from_chars(text.data(), text.data() + text.size(), result);
  return result;
}

} // namespace

std::optional<synced_sizes> read_sync_record(const std::filesystem::path& database) {
  std::ifstream file{database / sync_record_name};
  std::string checksum;
  std::string rest;
  if (!(file >> checksum) || !std::getline(file, rest) || checksum != line_checksum(rest))
    return std::nullopt;
  std::istringstream numbers{rest};
  synced_sizes result;
  numbers >> result.manifest_number >> result.manifest_bytes;
  for (uint64_t number = 0, bytes = 0; numbers >> number >> bytes;)
    result.wal_bytes[number] = bytes;
  return result;
}

std::string wal_name(uint64_t number) {
  constexpr size_t min_digits = 6;
  auto digits = std::to_string(number);
  return std::string(min_digits - std::min(min_digits, digits.size()), '0') + digits + ".log";
}

std::map<uint64_t, uint64_t> list_wals(const std::filesystem::path& database) {
  std::map<uint64_t, uint64_t> result;
  for (const auto& file : list_directory(database).paths) {
    auto name = file.filename().string();
    auto number = leading_number(name);
    if (name != wal_name(number))
      continue;
    std::error_code deleted;
    if (auto bytes = std::filesystem::file_size(file, deleted); !deleted)
      result[number] = bytes;
  }
  return result;
}

uint64_t first_needed_wal(rocksdb::DB& db) {
  uint64_t result = 0;
  db.GetIntProperty(rocksdb::DB::Properties::kMinLogNumberToKeep, &result);
  return result;
}

void read_manifest_size(rocksdb::DB& db, synced_sizes& sizes) {
  constexpr std::string_view prefix = "/MANIFEST-";
  std::vector<std::string> files;
  uint64_t bytes = 0;
  if (!db.GetLiveFiles(files, &bytes, false).ok())
    return;
  for (std::string_view name : files)
    if (name.starts_with(prefix)) {
      sizes.manifest_number = leading_number(name.substr(prefix.size()));
      sizes.manifest_bytes = bytes;
    }
}

// Opening flushes all that the write-ahead logs held, so none is listed yet.
sync_record::sync_record(rocksdb::DB& db)
  : db_{db}, file_{::open((db.GetName() + '/' + sync_record_name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)} {
  manifest_changed();
}

bool sync_record::wal_synced() {
  std::unique_ptr<rocksdb::LogFile> current;
  if (!db_.GetCurrentWalFile(&current).ok())
    return false;
  // A file that was deleted or truncated while it is needed keeps its recorded size.
  auto grow = [this](uint64_t number, uint64_t bytes) {
    if (bytes > 0)
      sizes_.wal_bytes[number] = std::max(sizes_.wal_bytes[number], bytes);
  };
  if (current->LogNumber() != current_wal_) { // a sync covers the earlier files too
    current_wal_ = current->LogNumber();
    for (auto [number, bytes] : list_wals(db_.GetName()))
      if (db_.GetEnv()->GetFileSize(db_.GetName() + '/' + wal_name(number), &bytes).ok()) // without the padding
        grow(number, bytes);
    sizes_.wal_bytes.erase(sizes_.wal_bytes.begin(), sizes_.wal_bytes.lower_bound(first_needed_wal(db_)));
    read_manifest_size(db_, sizes_); // last, so that it covers the flushes that made those files obsolete
  }
  grow(current_wal_, current->SizeFileBytes());
  write();
  return true;
}

void sync_record::manifest_changed() {
  read_manifest_size(db_, sizes_);
  write();
}

uint64_t sync_record::total_wal_bytes() const {
  uint64_t result = 0;
  for (const auto& [number, bytes] : sizes_.wal_bytes)
    result += bytes;
  return result;
}

void sync_record::write() const {
  constexpr size_t usual_bytes = 128;
  std::string line;
  line.reserve(usual_bytes);
  auto add = [&](uint64_t number, uint64_t bytes) {
    line.append(1, ' ').append(std::to_string(number)).append(1, ' ').append(std::to_string(bytes));
  };
  add(sizes_.manifest_number, sizes_.manifest_bytes);
  for (const auto& [number, bytes] : sizes_.wal_bytes)
    add(number, bytes);
  line.insert(0, line_checksum(line)) += '\n';
  [[maybe_unused]] auto written = ::pwrite(file_.get(), line.data(), line.size(), 0);
}

} // namespace overwatch
