#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/storage/backup_record.hpp"

#include <caf/expected.hpp>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

/// A directory of backups, held against others as long as the object lives. Knows all of it but RocksDB's part.
class backup_directory {
public:
  enum class purpose : uint8_t {
    write, ///< made when it is missing or empty
    read,
  };

  static caf::expected<std::unique_ptr<backup_directory>> open(const std::string& given, purpose why);

  std::string engine_path() const { return (path_ / "engine").string(); }

  /// RocksDB's list of the files of a backup.
  std::filesystem::path list_path(uint32_t id) const { return path_ / "engine" / "meta" / std::to_string(id); }
  std::filesystem::path files_path(uint32_t id) const { return path_ / "files" / std::to_string(id); }

  /// Names of records, damaged ones too, in order.
  std::vector<uint32_t> ids() const;

  caf::expected<backup_record> read(uint32_t id) const;

  /// Makes the record durable: the backup counts from then on.
  caf::error write(const backup_record& x) const;
  caf::error remove(uint32_t id) const;

  /// Sets what `read` reports as `damaged`. It has no effect where the directory cannot be written.
  void record_damage(uint32_t id, bool is_damaged) const;

  uint64_t free_bytes() const;

private:
  backup_directory(std::filesystem::path path, owned_fd lock) : path_{std::move(path)}, lock_{std::move(lock)} {}

  std::filesystem::path damage_path(uint32_t id) const { return path_ / "records" / (std::to_string(id) + ".damaged"); }

  std::filesystem::path path_;
  owned_fd lock_;
};

/// Copies a file of the node's, durably, with its mode.
caf::error copy_small_file(const std::filesystem::path& from, const std::filesystem::path& to);

/// All of a file; nothing when it cannot be read.
std::optional<std::string> content_of(const std::filesystem::path& file);

} // namespace overwatch
