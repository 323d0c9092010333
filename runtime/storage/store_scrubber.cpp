#include "runtime/storage/store_scrubber.hpp"

#include "config/fs/durable_files.hpp"
#include "config/fs/stoppable_wait.hpp"
#include "config/fs/thread_name.hpp"
#include "runtime/storage/backup_directory.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/storage/table_check.hpp"
#include "runtime/storage/watched_files.hpp"

#include <rocksdb/metadata.h>

#include <algorithm>
#include <filesystem>
#include <set>

namespace overwatch {

namespace {

using scrub_clock = std::chrono::steady_clock;

// The oldest come first. A start checks the newest.
std::set<std::string> live_tables(rocks_store& db) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db.hold_still([&] { db.database().db->GetLiveFilesMetaData(&files); });
  std::set<std::string> result;
  for (const auto& file : files)
    result.insert("rocks" + file.name);
  return result;
}

} // namespace

store_scrubber::store_scrubber(rocks_store& db, store_scrubber_options options)
  : db_{db}, options_{std::move(options)}, record_path_{std::filesystem::path{db.directory().path()} /
                                                        "node.checks.damage"},
    damaged_file_{content_of(record_path_).value_or("")}, thread_{
                                                            [this](std::stop_token stop) { run(std::move(stop)); }} {}

std::string store_scrubber::damaged_file() const {
  const std::lock_guard lock{mutex_};
  return damaged_file_;
}

void store_scrubber::run(std::stop_token stop) {
  name_this_thread("store-scrubber");
  stop_ = std::move(stop);
  for (scrub_clock::duration pause = options_.shortest_pause; wait_unless_stopped(stop_, scrub_clock::now() + pause);) {
    const auto began = scrub_clock::now();
    scrub();
    pause = std::clamp<scrub_clock::duration>(options_.pause_factor * (scrub_clock::now() - began),
                                              options_.shortest_pause, options_.longest_pause);
  }
}

// One damaged file is enough, because the remedy replaces the whole store.
void store_scrubber::scrub() {
  const auto known = damaged_file();
  if (!known.empty() && (check(known) || stop_.stop_requested()))
    return;
  record({});
  for (const auto& file : live_tables(db_))
    if (stop_.stop_requested() || check(file))
      return;
}

bool store_scrubber::check(const std::string& file) {
  const auto path = std::filesystem::path{db_.directory().path()} / file;
  std::error_code unknown;
  const auto bytes = std::filesystem::file_size(path, unknown);
  const std::chrono::duration<double> duration{
    unknown ? 0.0 : static_cast<double>(bytes) / static_cast<double>(options_.bytes_per_second)};
  const auto began = scrub_clock::now();
  const auto pace = [&](double share) {
    wait_unless_stopped(stop_, began + std::chrono::duration_cast<scrub_clock::duration>(duration * share));
  };
  const backup_watch watch{[this] { return stop_.stop_requested(); }, pace};
  const auto status = check_table_blocks(*make_watched_files(watch, bytes), path);
  pace(1);
  // A compaction may have deleted the file meanwhile.
  if (status.ok() || stop_.stop_requested() || !live_tables(db_).contains(file))
    return false;
  if (damaged_file() != file)
    options_.on_damage(file, status.ToString());
  record(file);
  return true;
}

void store_scrubber::record(const std::string& file) {
  if (const std::lock_guard lock{mutex_}; std::exchange(damaged_file_, file) == file)
    return;
  std::error_code ignored; // the next pass finds the damage again
  if (file.empty())
    std::filesystem::remove(record_path_, ignored);
  else
    (void)write_atomically(record_path_, file);
}

} // namespace overwatch
