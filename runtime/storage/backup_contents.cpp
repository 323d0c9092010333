#include "runtime/storage/backup_contents.hpp"

#include "runtime/storage/damage.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/storage/table_check.hpp"

#include <filesystem>

namespace overwatch {

rocksdb::Status check_backup_contents(const rocksdb::BackupEngineReadOnlyBase& engine, rocksdb::Env& files,
                                      const std::string& path, uint32_t id, std::set<std::string>& checked) {
  rocksdb::BackupInfo info;
  if (auto status = engine.GetBackupInfo(id, &info, true); !status.ok())
    return status;
  for (const auto& one : info.file_details) {
    const auto file = std::filesystem::path{path} / one.relative_filename;
    if (file.extension() != ".sst" || checked.contains(file.filename()))
      continue;
    if (auto status = check_table_blocks(files, file); !status.ok())
      return status;
    checked.insert(file.filename());
  }
  auto settings = make_rocks_settings({});
  settings.database.env = info.env_for_open.get(); // shows the shared files in the backup's own directory
  const auto damage = find_damaged_logs(settings, info.name_for_open);
  return damage ? rocksdb::Status::Corruption(*damage) : rocksdb::Status::OK();
}

} // namespace overwatch
