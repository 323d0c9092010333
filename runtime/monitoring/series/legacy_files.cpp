#include "runtime/monitoring/series/legacy_files.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/durable_files.hpp"
#include "messages/codec.hpp"
#include "runtime/monitoring/series/levels.hpp"

#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <fstream>

namespace overwatch {

namespace {

namespace fs = std::filesystem;

constexpr uint8_t head_frame = 0xD0;
constexpr uint8_t raw_frame = 0xD1;
constexpr uint8_t first_block_frame = 0xD2; // one kind per level
constexpr uint8_t samples_frame = 0xD5;
constexpr size_t frame_header = 8;
constexpr std::array<int64_t, series_levels.size()> legacy_windows{720, 288, 384};

uint32_t little_endian(std::string_view bytes) {
  uint32_t result = 0;
  for (size_t i = 4; i > 0; --i)
    result = result << 8 | static_cast<uint8_t>(bytes[i - 1]);
  return result;
}

/// The payload of the intact frame that `bytes` begin with.
std::optional<std::string_view> frame_at(std::string_view bytes) {
  if (bytes.size() < frame_header)
    return std::nullopt;
  auto start = little_endian(bytes);
  auto kind = start & 0xFF;
  auto length = start >> 8;
  if (kind < head_frame || kind > samples_frame || length > bytes.size() - frame_header)
    return std::nullopt;
  auto checksum = crc32(start, reinterpret_cast<const Bytef*>(bytes.data()) + frame_header, length);
  return checksum == little_endian(bytes.substr(4)) ? std::optional{bytes.substr(frame_header, length)} : std::nullopt;
}

bool read_name(decoder& in, std::string& name, std::string& unit) {
  std::string type;
  std::string id;
  std::string metric;
  auto done = in(type, id, metric, unit);
  name = metric_key(type, id, metric);
  return done;
}

} // namespace

legacy_files::legacy_files(fs::path directory, reporter report)
  : directory_{std::move(directory)}, report_{std::move(report)} {
  auto journals = list(directory_ / "recent");
  std::ranges::reverse(journals); // `<n>.stored` is older than `<n>`
  for (const auto& file : journals)
    read_journal(file);
}

void legacy_files::report(const std::string& problem) const {
  if (report_)
    report_(problem);
}

std::vector<fs::path> legacy_files::list(const fs::path& directory) {
  auto [result, error] = list_directory(directory);
  if (error && error != std::errc::no_such_file_or_directory) {
    unreadable_ = true;
    report("cannot list " + directory.string() + ": " + error.message());
  }
  return std::move(result);
}

void legacy_files::read_frames(const fs::path& file, const frame_reader& read) {
  std::error_code error;
  auto size = fs::file_size(file, error);
  std::string content(error ? 0 : size, '\0');
  if (error || !std::ifstream{file, std::ios::binary}.read(content.data(), static_cast<std::streamsize>(size))) {
    unreadable_ = true;
    report("cannot read " + file.string() + ": check its permissions, or delete it");
    return;
  }
  size_t lost = 0;
  for (std::string_view rest = content; !rest.empty();) {
    auto payload = frame_at(rest);
    auto length = payload ? frame_header + payload->size() : 1;
    if (!payload || !read(static_cast<uint8_t>(rest.front()), *payload))
      lost += length;
    rest.remove_prefix(length);
  }
  if (lost > 0)
    report(file.string() + " is damaged: " + std::to_string(lost) + " bytes of metric history are lost");
}

void legacy_files::read_journal(const fs::path& file) {
  uint64_t journal = 0;
  std::map<uint64_t, journaled_metric*> numbered;
  read_frames(file, [&](uint8_t kind, std::string_view payload) {
    fingerprint_ =
      crc32(fingerprint_, reinterpret_cast<const Bytef*>(payload.data()), static_cast<uInt>(payload.size()));
    decoder in{payload};
    if (kind == head_frame)
      return in(journal);
    sample x;
    while (in.ok() && !in.rest().empty()) {
      if (auto number = in.get_size(); number == 0) { // introduces a metric
        number = in.get_size();
        std::string name;
        std::string unit;
        if (read_name(in, name, unit))
          (numbered[number] = &journaled_[name])->unit = unit;
      } else if (int64_t passed_us = 0; in(passed_us, x.value)) {
        x.time_us += passed_us;
        if (auto i = numbered.find(number); i != numbered.end()) // else its introduction is damaged
          i->second->samples[journal].push_back(x);
      }
    }
    return in.ok();
  });
}

legacy_metric legacy_files::read_metric(const fs::path& file) {
  legacy_metric result;
  std::set<uint64_t> included;
  read_frames(file, [&](uint8_t kind, std::string_view payload) {
    decoder in{payload};
    if (kind == head_frame && !read_name(in, result.name, result.unit))
      return false;
    if (kind == head_frame || kind == raw_frame) {
      included.insert(in.get_size());
      return kind == head_frame || decode_points(in.rest(), result.points);
    }
    auto first = first_slot_of(payload);
    if (kind == samples_frame || !first)
      return false;
    auto level = static_cast<uint8_t>(kind - first_block_frame);
    auto layout = series_levels[level];
    layout.window = legacy_windows[level];
    result.blocks.push_back({level, window_end_ms(*first, layout), std::string{payload}});
    return true;
  });
  if (result.name.empty() && !(result.blocks.empty() && result.points.empty()))
    report(file.string() + " has lost its metric name: its points are lost");
  add_journaled(result, included);
  return result;
}

// A journal repeats samples after a failed write, also those of the journal before it.
void legacy_files::add_journaled(legacy_metric& x, const std::set<uint64_t>& included) {
  auto found = journaled_.extract(x.name);
  if (!found)
    return;
  x.unit = found.mapped().unit;
  std::set<sample> missing;
  for (const auto& [journal, samples] : found.mapped().samples)
    if (!included.contains(journal))
      missing.insert(samples.begin(), samples.end());
  for (auto& one : points_of({missing.begin(), missing.end()}))
    x.points.push_back(std::move(one));
}

bool legacy_files::move_to(const std::function<bool(const legacy_metric&)>& import, const std::function<bool()>& sync) {
  auto stop = [this] {
    report("the metric history in " + directory_.string() + " is not fully migrated, because " +
           (unreadable_ ? "a file cannot be read" : "the disk is full") + "; the next start continues");
    return false;
  };
  std::error_code error;
  for (const auto& group : list(directory_)) {
    if (group.filename().string().size() != 2)
      continue;
    auto files = list(group);
    for (const auto& file : files) {
      auto x = file.has_extension() ? legacy_metric{} : read_metric(file); // `.new`: an unfinished rewrite
      if (unreadable_ || (!x.name.empty() && !import(x)))
        return stop();
    }
    if (unreadable_ || !sync())
      return stop();
    fs::remove_all(group, error);
  }
  while (!journaled_.empty()) {
    legacy_metric x;
    x.name = journaled_.begin()->first;
    add_journaled(x, {});
    if (unreadable_ || !import(x))
      return stop();
  }
  // The journals must go all at once, and for good, before the caller forgets what it has imported.
  auto migrated = fs::path{directory_} += ".migrated";
  fs::remove_all(migrated, error);
  if (!fs::exists(directory_, error))
    return !error;
  if (unreadable_ || !sync())
    return stop();
  fs::rename(directory_, migrated, error);
  if (error || !sync_directory(fs::absolute(migrated).parent_path())) {
    report("cannot remove " + directory_.string() + " after the migration: check its permissions");
    return false;
  }
  fs::remove_all(migrated, error);
  return true;
}

} // namespace overwatch
