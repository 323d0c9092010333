#pragma once

#include "config/fs/owned_fd.hpp"

#include <caf/expected.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace overwatch {

/// The format (`actors/state/values/format.hpp`) that a reader of the store in a data directory must know; nothing when
/// there is no store yet. Changes nothing. Errors are those of open_rocks_store.
caf::expected<std::optional<uint32_t>> read_storage_version(const std::filesystem::path& directory);

/// A node's data directory, held for this process as long as the object lives. In it:
///
///     FORMAT       one line: the format that a reader must know. Releases up to 0.5.0 wrote 1
///     node.pid     locked by the node that holds the directory; its process id
///     node.*       other files of the node's process (its log, for example); the store leaves them alone
///     rocks/       RocksDB's files
///     rocks.new/   the same while a new store is made
///     staging/     new content of key ranges, before it is part of the database (see staged_files.hpp)
class data_directory {
public:
  /// Makes a complete, closed database in the directory that it is given.
  using create_function = std::function<caf::error(const std::string& path)>;

  /// Creates (mode 0700) or claims the directory. A store is made with `create` when there is none. `format` is what
  /// a reader of this process's writes must know. Errors are those of open_rocks_store.
  static caf::expected<std::unique_ptr<data_directory>> claim(const std::string& path, uint32_t format,
                                                              const create_function& create);

  data_directory(const data_directory&) = delete;
  data_directory& operator=(const data_directory&) = delete;
  ~data_directory();

  const std::filesystem::path& path() const { return path_; }

  /// Where RocksDB's files are.
  std::filesystem::path database_path() const { return path_ / "rocks"; }

  /// Where new content of ranges waits, one directory each.
  std::filesystem::path staging_path() const { return path_ / "staging"; }

  /// Writes our process id into `node.pid`, for the node that comes second.
  void announce();

  /// Makes `FORMAT` state the format that `claim` got, durably, unless it does. Not thread-safe.
  caf::error raise_format();

  /// Moves the store into a new data directory inside this one, whose path it returns, and makes an empty one with
  /// `create`. The store must be closed. After a crash, this directory has one of the two stores.
  caf::expected<std::string> replace_store(const create_function& create);

  uint64_t free_bytes() const;
  uint64_t used_bytes() const;

private:
  data_directory(std::filesystem::path path, owned_fd lock) : path_{std::move(path)}, lock_{std::move(lock)} {}

  caf::error make_store(const create_function& create);
  caf::error adopt_new_store() const;

  std::filesystem::path path_;
  owned_fd lock_;               // descriptor of node.pid
  uint32_t format_ = 0;         // as in FORMAT; 0: there is none
  uint32_t written_format_ = 0; // of this process
  bool announced_ = false;
};

} // namespace overwatch
