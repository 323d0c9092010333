#include "runtime/storage/backup_directory.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/durable_files.hpp"
#include "messages/error_code.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace fs = std::filesystem;

namespace overwatch {

namespace {

constexpr const char* mark_name = "OVERWATCH-STORE-BACKUP";
constexpr const char* mark_text = "overwatch-store-backup 1\n";

caf::error unusable_backup(const fs::path& path, const std::string& why) {
  return make_error(ec::invalid, "the backup directory " + path.string() + " cannot be used: " + why);
}

caf::error cannot(const std::string& verb, const fs::path& path, int error) {
  auto message = "cannot " + verb + " " + path.string() + ": " + std::strerror(error);
  return make_error(error == ENOSPC || error == EDQUOT ? ec::no_space : ec::internal, message);
}

/// Replaces a file, durably.
caf::error write_file(const fs::path& path, const std::string& bytes, mode_t mode) {
  if (!write_atomically(path, bytes, mode))
    return cannot("write", path, errno);
  return caf::none;
}

caf::error prepare(const fs::path& path) {
  std::error_code failed;
  fs::create_directories(path, failed);
  if (failed)
    return unusable_backup(path, failed.message());
  if (fs::exists(path / mark_name, failed))
    return caf::none;
  const auto [entries, unreadable] = list_directory(path);
  for (const auto& entry : entries)
    if (auto name = entry.filename().string(); name != "lost+found" && name != std::string{mark_name} + ".new")
      return unusable_backup(path, "it is not an Overwatch backup directory (no " + std::string{mark_name} +
                                     " file) and not empty. Choose an empty directory");
  if (unreadable)
    return unusable_backup(path, unreadable.message());
  ::chmod(path.c_str(), 0700); // what tasks contain is nobody else's
  return write_file(path / mark_name, mark_text, 0600);
}

} // namespace

std::optional<std::string> content_of(const fs::path& file) {
  const owned_fd opened{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  return opened ? read_rest(opened.get()) : std::nullopt;
}

caf::error copy_small_file(const fs::path& from, const fs::path& to) {
  struct stat st {};
  auto bytes = content_of(from);
  if (!bytes || ::stat(from.c_str(), &st) != 0)
    return cannot("read", from, errno == 0 ? EIO : errno);
  std::error_code failed;
  fs::create_directories(to.parent_path(), failed);
  return write_file(to, *bytes, st.st_mode & 0777);
}

caf::expected<std::unique_ptr<backup_directory>> backup_directory::open(const std::string& given, purpose why) {
  auto path = fs::absolute(given).lexically_normal();
  if (why == purpose::write)
    if (auto error = prepare(path))
      return error;
  if (::access((path / mark_name).c_str(), R_OK) != 0 && errno != ENOENT)
    return unusable_backup(path, std::generic_category().message(errno));
  if (::access(path.c_str(), F_OK) != 0)
    return unusable_backup(path, "it does not exist. Check the path, and whether its disk is mounted");
  if (content_of(path / mark_name) != std::string{mark_text})
    return unusable_backup(path,
                           std::string{"it contains no node backups, or a newer version of Overwatch wrote them ("} +
                             mark_name + " is missing or has an unknown format)");
  auto lock_path = path / "lock";
  owned_fd lock{::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!lock && errno == EROFS)
    lock = owned_fd{::open(lock_path.c_str(), O_RDONLY | O_CLOEXEC)}; // a read-only copy is enough to restore from
  if (!lock)
    return cannot("open", lock_path, errno);
  if (::flock(lock.get(), (why == purpose::write ? LOCK_EX : LOCK_SH) | LOCK_NB) != 0)
    return make_error(ec::conflict,
                      "the backup directory " + path.string() +
                        " is in use by another backup, verification or restore: try again when that has finished");
  std::unique_ptr<backup_directory> result{new backup_directory{path, std::move(lock)}};
  std::error_code failed;
  if (why == purpose::write)
    fs::create_directories(path / "records", failed);
  return result;
}

std::vector<uint32_t> backup_directory::ids() const {
  std::vector<uint32_t> result;
  for (const auto& record : list_directory(path_ / "records").paths) {
    auto name = record.filename().string();
    if (!name.empty() && name.size() <= 9 && name.find_first_not_of("0123456789") == std::string::npos)
      result.push_back(static_cast<uint32_t>(std::stoul(name)));
  }
  std::sort(result.begin(), result.end());
  return result;
}

caf::expected<backup_record> backup_directory::read(uint32_t id) const {
  auto file = path_ / "records" / std::to_string(id);
  auto text = content_of(file);
  if (!text)
    return make_error(ec::not_found, "there is no backup " + std::to_string(id) + " in " + path_.string());
  auto record = parse_record(*text);
  if (!record || record->backup.id != id)
    return make_error(ec::internal, "the record " + file.string() + " is damaged");
  record->backup.damaged = ::access(damage_path(id).c_str(), F_OK) == 0;
  return std::move(*record);
}

caf::error backup_directory::write(const backup_record& x) const {
  record_damage(x.backup.id, false); // RocksDB uses the id of a removed backup again
  return write_file(path_ / "records" / std::to_string(x.backup.id), to_text(x), 0600);
}

caf::error backup_directory::remove(uint32_t id) const {
  std::error_code failed;
  fs::remove(path_ / "records" / std::to_string(id), failed);
  if (failed || !sync_directory(path_ / "records"))
    return cannot("remove the record of backup " + std::to_string(id) + " from", path_,
                  failed ? failed.value() : errno);
  fs::remove_all(files_path(id), failed);
  record_damage(id, false);
  return caf::none;
}

void backup_directory::record_damage(uint32_t id, bool is_damaged) const {
  if (is_damaged)
    write_atomically(damage_path(id), "", 0600);
  else
    ::unlink(damage_path(id).c_str());
}

uint64_t backup_directory::free_bytes() const {
  std::error_code failed;
  auto space = fs::space(path_, failed);
  return failed ? 0 : space.available;
}

} // namespace overwatch
