#include "runtime/importers/kuma/kuma_database.hpp"

#include "config/text/digits.hpp"
#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "runtime/cli/render/console.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <sqlite3.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>

namespace overwatch::cli {

namespace {

constexpr size_t max_kuma_rows = 100'000;
constexpr size_t max_kuma_bytes = size_t{64} << 20;
constexpr int kuma_busy_timeout_ms = 10'000;

class kuma_reader {
public:
  explicit kuma_reader(std::string path) : path_{std::move(path)} {}

  kuma_database read() {
    kuma_database result;
    result.may_lack_wal = open();
    rows_of("BEGIN");
    tables_ = rows_of("SELECT name FROM sqlite_master WHERE type = 'table'");
    if (!has_table("monitor") || !has_table("monitor_notification"))
      fail("is not an Uptime Kuma database: it has no monitor tables. A Kuma that uses MariaDB cannot be imported");
    result.monitors = table("monitor");
    result.notifications = table("notification");
    result.monitor_notifications = table("monitor_notification");
    result.proxies = table("proxy");
    result.tags = table("tag");
    result.monitor_tags = table("monitor_tag");
    result.status_pages = table("status_page");
    result.groups = table("group");
    result.monitor_groups = table("monitor_group");
    result.maintenances = table("maintenance");
    result.settings = table("setting");
    return result;
  }

private:
  [[noreturn]] void fail(const std::string& why) const {
    throw command_failure{exit_code::usage, printable(path_) + ' ' + why};
  }

  // SQLite would create the -wal and -shm files even for a reader, and Kuma could not write those of another user.
  // Returns true if the database uses a write-ahead log and has none.
  bool open() {
    std::error_code error;
    const auto real = std::filesystem::canonical(path_, error).string();
    if (error)
      fail("cannot be read: " + error.message());
    if (!std::filesystem::is_regular_file(real, error))
      fail("is not a file: name kuma.db in Uptime Kuma's data directory");
    constexpr size_t write_version_at = 18; // 2: write-ahead log
    std::string header(write_version_at + 1, '\0');
    std::ifstream file{real, std::ios::binary};
    if (!file)
      fail(std::string{"cannot be read: "} + std::strerror(errno));
    file.read(header.data(), static_cast<std::streamsize>(header.size()));
    if (!header.starts_with("SQLite format 3"))
      fail(
        "is not an SQLite database: name kuma.db in Uptime Kuma's data directory, not a JSON backup, dump or archive");
    const auto has_wal = std::filesystem::exists(real + "-wal", error);
    const auto lacks_wal = header.back() == 2 && !has_wal;
    const auto is_copy = has_wal && !std::filesystem::exists(real + "-shm", error); // so no program has it open
    const auto uri = "file:" + percent_encode(real) +
                     (lacks_wal ? "?immutable=1"
                      : is_copy ? "?vfs=unix-none"
                                : "?readonly_shm=1");
    sqlite3* opened = nullptr;
    const auto code = sqlite3_open_v2(uri.c_str(), &opened, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
    database_.reset(opened);
    if (code != SQLITE_OK)
      fail_to_read();
    sqlite3_busy_timeout(opened, kuma_busy_timeout_ms);
    sqlite3_db_config(opened, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    if (is_copy)
      rows_of("PRAGMA locking_mode = EXCLUSIVE"); // keeps the index of the log in memory
    return lacks_wal;
  }

  [[noreturn]] void fail_to_read() const {
    fail(std::string{"cannot be read: "} + sqlite3_errmsg(database_.get()) +
         "; stop Uptime Kuma, and import a copy of its data directory");
  }

  bool has_table(const std::string& name) const {
    return std::ranges::any_of(tables_, [&name](const kuma_row& x) { return x.text("name") == name; });
  }

  std::vector<kuma_row> table(const std::string& name) {
    return has_table(name) ? rows_of("SELECT * FROM `" + name + "` ORDER BY id") : std::vector<kuma_row>{};
  }

  std::vector<kuma_row> rows_of(const std::string& query) {
    sqlite3_stmt* prepared = nullptr;
    auto code = sqlite3_prepare_v2(database_.get(), query.c_str(), -1, &prepared, nullptr);
    const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> statement{prepared, sqlite3_finalize};
    if (code != SQLITE_OK)
      fail_to_read();
    std::vector<kuma_row> result;
    for (code = sqlite3_step(prepared); code == SQLITE_ROW; code = sqlite3_step(prepared)) {
      result.push_back(row_of(prepared));
      if (result.size() > max_kuma_rows || bytes_ > max_kuma_bytes)
        fail("has more than 100,000 rows in one table, or more than 64 MiB of configuration");
    }
    if (code != SQLITE_DONE)
      fail_to_read();
    return result;
  }

  kuma_row row_of(sqlite3_stmt* statement) {
    kuma_row result;
    for (int i = 0; i < sqlite3_column_count(statement); ++i) {
      const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(statement, i));
      if (text == nullptr)
        continue;
      const std::string column = sqlite3_column_name(statement, i);
      const auto& value = result.values[column].assign(text, static_cast<size_t>(sqlite3_column_bytes(statement, i)));
      bytes_ += column.size() + value.size();
      if (!is_utf8(value))
        fail("is damaged: the column " + printable(column) + " of row " + printable(result.text("id")) +
             " is not UTF-8");
    }
    return result;
  }

  const std::string path_;
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> database_{nullptr, sqlite3_close};
  std::vector<kuma_row> tables_;
  size_t bytes_ = 0;
};

} // namespace

std::string kuma_row::text(const std::string& column) const {
  const auto found = values.find(column);
  return found == values.end() ? std::string{} : found->second;
}

std::string kuma_row::trimmed(const std::string& column) const { return std::string{strings::trim(text(column))}; }

double kuma_row::number(const std::string& column, double otherwise) const {
  const auto value = strings::parse_number<double>(trimmed(column));
  return value && std::isfinite(*value) ? *value : otherwise;
}

int64_t kuma_row::integer(const std::string& column, int64_t otherwise) const {
  return static_cast<int64_t>(std::clamp<double>(number(column, static_cast<double>(otherwise)), INT32_MIN, INT32_MAX));
}

kuma_database read_kuma_database(const std::string& path) { return kuma_reader{path}.read(); }

kuma_row kuma_object(const std::string& json, const std::string& subject) {
  if (strings::trim(json).empty())
    return {};
  const auto value = parse_json(json);
  if (!value || !value->is_object())
    throw kuma_omission{subject + " are not a JSON object"};
  kuma_row result;
  for (const auto& member : value->get_object())
    if (const auto text = if_text(member.value()); !member.value().is_null())
      result.values[std::string{member.key()}] = text ? std::string{*text} : json_of(member.value());
  return result;
}

} // namespace overwatch::cli
