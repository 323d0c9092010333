#include "runtime/storage/bundle_store.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/durable_files.hpp"
#include "runtime/storage/storage_failed.hpp"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table.h>

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>
#include <filesystem>
#include <system_error>
#include <utility>

namespace overwatch {

namespace {

// Held back so that the database can be opened, and bundles deleted, on a disk that something else has filled.
constexpr uint64_t bundle_reserve_bytes = 4 << 20;
constexpr uint64_t bundle_room_bytes = 1 << 20;

// Every error reaches a caller, and RocksDB's own log would need disk space.
class silent_rocks_log final : public rocksdb::Logger {
public:
  using rocksdb::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

rocksdb::Options bundle_options() {
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true; // a record is rarely read twice
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  rocksdb::Options result;
  result.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  result.compression = rocksdb::kNoCompression;
  result.create_if_missing = true;
  result.disable_auto_compactions = true;
  result.paranoid_checks = false; // a damaged bundle must not make the others unreadable
  result.write_buffer_size = 64 << 10;
  result.max_open_files = 32;
  result.table_cache_numshardbits = 0;
  result.max_file_opening_threads = 1;
  result.skip_stats_update_on_db_open = true;
  result.bytes_per_sync = 1 << 20; // a long sync at the end would delay those of the Raft log
  result.manifest_preallocation_size = 256 << 10;
  result.max_manifest_file_size = 16 << 20;
  result.info_log = std::make_shared<silent_rocks_log>();
  result.stats_dump_period_sec = 0;
  result.stats_persist_period_sec = 0;
  return result;
}

void check_bundle_status(const rocksdb::Status& status) {
  using kind = bundle_error::kind;
  if (!status.ok())
    throw bundle_error{is_no_space(status)     ? kind::no_space
                       : status.IsCorruption() ? kind::damaged
                                               : kind::other,
                       status.ToString()};
}

} // namespace

bundle::bundle(std::string path) : path_{std::move(path)} {
  const auto options = bundle_options();
  writer_ = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions{options}, options, nullptr,
                                                     /*invalidate_page_cache=*/false);
  check_bundle_status(writer_->Open(path_));
}

bundle::~bundle() = default;

void bundle::add(std::string_view key, std::string_view value) { check_bundle_status(writer_->Put(key, value)); }

bundle_store::bundle_store(std::string directory) : directory_{std::move(directory)} {}

bundle_store::~bundle_store() = default;

bool bundle_store::make_room() {
  const auto free_bytes = [&] {
    std::error_code unknown; // the result is then the maximum
    return std::filesystem::space(directory_, unknown).available;
  };
  const auto available = free_bytes();
  reserve_->refill(available);
  return available >= bundle_room_bytes || (reserve_->release(1) && free_bytes() >= bundle_room_bytes);
}

bool bundle_store::open(bool create) {
  if (database_)
    return true;
  struct stat unused {};
  if (!create && ::stat(directory_.c_str(), &unused) != 0 && errno == ENOENT)
    return false;
  if (::mkdir(directory_.c_str(), 0700) == 0 ? !sync_directory(directory_ + "/..") : errno != EEXIST) {
    const auto error = errno;
    throw bundle_error{error == ENOSPC ? bundle_error::kind::no_space : bundle_error::kind::other,
                       "cannot create it: " + std::generic_category().message(error)};
  }
  reserve_.emplace(directory_, bundle_reserve_bytes);
  if (!make_room()) // RocksDB would fail an assertion
    check_bundle_status(rocksdb::Status::NoSpace());
  // Each start creates a write-ahead log. They all stay empty, and RocksDB 7.8 would delete them only after a flush.
  for (const auto& file : list_directory(directory_).paths)
    if (file.extension() == ".log")
      ::unlink(file.c_str());
  rocksdb::DB* opened = nullptr;
  check_bundle_status(rocksdb::DB::Open(bundle_options(), directory_, &opened));
  database_.reset(opened);
  return true;
}

void bundle_store::check_change(const rocksdb::Status& status) {
  if (!status.ok())
    database_.reset(); // it may refuse all further changes
  check_bundle_status(status);
}

void bundle_store::commit(bundle& staged) {
  check_bundle_status(staged.writer_->Finish());
  const std::lock_guard guard{mutex_};
  open(true);
  if (!make_room())
    check_bundle_status(rocksdb::Status::NoSpace());
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.write_global_seqno = false;
  check_change(database_->IngestExternalFile({staged.path_}, options));
}

void bundle_store::erase(std::string_view first, std::string_view last) {
  const std::lock_guard guard{mutex_};
  if (!open(false))
    return;
  make_room(); // even without room, the preallocated part of RocksDB's manifest usually suffices
  // This skips level 0, but a file that overlaps no other is ingested into the last level.
  const rocksdb::Slice begin{first};
  const rocksdb::Slice end{last};
  check_change(rocksdb::DeleteFilesInRange(database_.get(), database_->DefaultColumnFamily(), &begin, &end,
                                           /*include_end=*/false));
}

std::optional<std::string> bundle_store::get(std::string_view key) {
  const std::lock_guard guard{mutex_};
  std::string value;
  const auto status = open(false) ? database_->Get({}, key, &value) : rocksdb::Status::NotFound();
  if (status.IsNotFound())
    return std::nullopt;
  check_bundle_status(status);
  return value;
}

std::vector<std::string> bundle_store::last_keys() {
  const std::lock_guard guard{mutex_};
  std::vector<rocksdb::LiveFileMetaData> files;
  if (open(false))
    database_->GetLiveFilesMetaData(&files);
  std::vector<std::string> result;
  for (auto& file : files)
    result.push_back(std::move(file.largestkey));
  return result;
}

} // namespace overwatch
