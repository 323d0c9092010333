#include "runtime/storage/rocks_store.hpp"

#include "messages/error_code.hpp"
#include "runtime/storage/damage.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/storage_failed.hpp"
#include "runtime/storage/tangled_runs.hpp"

#include <filesystem>

namespace overwatch {

namespace {

caf::error damaged(const std::string& directory, const std::string& what) {
  return make_error(ec::internal, "the store in " + directory + " is damaged: " + what +
                                    ". Nothing was changed. In a cluster, start this node with an empty data directory"
                                    " (--data-dir): it copies the data from the other nodes. On a single node, restore"
                                    " a backup with `overwatch restore --from DIR --data-dir NEW_DIR`");
}

/// Opening writes a little in any case; when there is no room for that, Debian's RocksDB ends the process with a
/// failed assertion instead of an error.
constexpr uintmax_t room_to_open = 4 * 1024 * 1024;

caf::error no_room(const std::string& directory) {
  return make_error(ec::no_space, "the disk of " + directory + " is full: free some space and start again");
}

bool has_room(const std::string& directory) {
  std::error_code failed;
  auto space = std::filesystem::space(directory, failed);
  return failed || space.available >= room_to_open;
}

caf::error not_opened(const std::string& directory, const rocksdb::Status& status) {
  if (is_no_space(status))
    return no_room(directory);
  return make_error(ec::internal,
                    "the store in " + directory + " cannot be opened: " + status.ToString() +
                      ". Check the disk and the file ownership, or start with another data directory (--data-dir)");
}

/// Opens for writing. Merging begins only once it can do no harm.
rocksdb::Status open_database(rocks_database& database, rocks_settings settings, const std::string& path) {
  auto& state = settings.families[static_cast<size_t>(key_space::state) + 1];
  state.options.disable_auto_compactions = true;
  auto status = database.open(settings, path, rocks_database::mode::read_write);
  if (status.ok())
    status = merge_tangled_runs(database);
  if (status.ok())
    status = database.db->EnableAutoCompaction({database.family(key_space::state)});
  return status;
}

caf::expected<std::unique_ptr<rocks_store>> open_for_reading(std::unique_ptr<data_directory> directory,
                                                             std::unique_ptr<rocks_database> database,
                                                             const rocks_settings& settings) {
  const auto path = directory->database_path().string();
  database->close();
  if (auto status = database->open(settings, path, rocks_database::mode::read_only); !status.ok())
    return not_opened(directory->path().string(), status);
  directory->announce();
  auto reopen = [settings, path, &opened = *database, &place = *directory] {
    if (place.free_bytes() < 2 * room_to_open)
      return false;
    opened.close();
    auto status = open_database(opened, settings, path);
    if (status.ok()) {
      opened.synced.emplace(*opened.db);
      place.announce(); // the full disk may have refused it
      return true;
    }
    opened.close();
    if (!is_no_space(status) || !opened.open(settings, path, rocks_database::mode::read_only).ok())
      storage_failed("cannot open the store after the disk was full", status);
    return false;
  };
  auto result = std::make_unique<rocks_store>(std::move(directory), std::move(database));
  result->wait_for_space(std::move(reopen));
  return result;
}

data_directory::create_function store_creator(const std::string& directory, const rocks_settings& settings) {
  return [directory, settings](const std::string& path) -> caf::error {
    if (auto parent = std::filesystem::path{path}.parent_path().string(); !has_room(parent))
      return no_room(parent);
    rocks_database fresh;
    auto status = fresh.open(settings, path, rocks_database::mode::create);
    if (status.ok())
      status = fresh.close();
    return status.ok() ? caf::error{} : not_opened(directory, status);
  };
}

} // namespace

caf::expected<std::string> set_store_aside(const std::string& directory, const rocks_store_options& options) {
  const auto create = store_creator(directory, make_rocks_settings(options));
  auto claimed = data_directory::claim(directory, options.format, create);
  if (!claimed)
    return claimed.error();
  disk_reserve reserve{(*claimed)->database_path(), 0};
  while (reserve.release(1)) {
  }
  return (*claimed)->replace_store(create);
}

caf::expected<std::unique_ptr<rocks_store>> open_rocks_store(const std::string& directory,
                                                             const rocks_store_options& options) {
  auto settings = make_rocks_settings(options);
  auto claimed = data_directory::claim(directory, options.format, store_creator(directory, settings));
  if (!claimed)
    return claimed.error();
  // Looked for before the database is opened for writing: that would already drop, move and delete files.
  auto path = (*claimed)->database_path().string();
  if (auto damage = find_damage(settings, path))
    return damaged((*claimed)->path().string(), *damage);
  auto database = std::make_unique<rocks_database>();
  database->reserve.emplace(path, settings.database.db_write_buffer_size);
  const auto fits = has_room(path) || (database->reserve->release(room_to_open) && has_room(path));
  auto status = fits ? open_database(*database, settings, path) : rocksdb::Status::NoSpace();
  if (is_no_space(status) && options.opens_when_full)
    return open_for_reading(std::move(*claimed), std::move(database), settings);
  if (!status.ok())
    return not_opened((*claimed)->path().string(), status);
  database->synced.emplace(*database->db);
  database->reserve->refill((*claimed)->free_bytes());
  auto claimed_path = (*claimed)->path().string();
  (*claimed)->announce();
  auto result = std::make_unique<rocks_store>(std::move(*claimed), std::move(database));
  if (auto error = result->complete_replacements())
    return describe(error).code == ec::no_space ? no_room(claimed_path)
                                                : damaged(claimed_path, describe(error).message);
  return result;
}

} // namespace overwatch
