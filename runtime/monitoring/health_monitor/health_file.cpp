#include "runtime/monitoring/health_monitor/health_file.hpp"

#include "config/text/iso_time.hpp"
#include "messages/error_code.hpp"

#include <sqlite3.h>

#include <cerrno>
#include <csignal>
#include <functional>

namespace overwatch::health_monitor {

namespace {

constexpr int busy_ms = 5'000; // others have the file, too
constexpr int rows_at_once = 10'000;
constexpr int64_t least_free_pages = 1'000; // before the file is written anew

// The first two are as the daemon makes them.
constexpr const char* schema = R"(
CREATE TABLE IF NOT EXISTS health_metrics (
  id INTEGER PRIMARY KEY AUTOINCREMENT, resource_type TEXT NOT NULL, resource_id TEXT NOT NULL,
  metric_name TEXT NOT NULL, value REAL NOT NULL, threshold_warning REAL NOT NULL, threshold_critical REAL NOT NULL,
  timestamp TEXT NOT NULL, unit TEXT, status TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS health_alerts (
  id INTEGER PRIMARY KEY AUTOINCREMENT, resource_type TEXT NOT NULL, resource_id TEXT NOT NULL,
  alert_type TEXT NOT NULL, severity TEXT NOT NULL, message TEXT NOT NULL, timestamp TEXT NOT NULL, metadata TEXT,
  resolved BOOLEAN DEFAULT FALSE, resolved_at TEXT);
CREATE INDEX IF NOT EXISTS idx_metrics_resource ON health_metrics(resource_type, resource_id);
CREATE INDEX IF NOT EXISTS idx_metrics_timestamp ON health_metrics(timestamp);
CREATE INDEX IF NOT EXISTS idx_alerts_resource ON health_alerts(resource_type, resource_id);
CREATE TABLE IF NOT EXISTS health_monitors (
  resource_type TEXT NOT NULL, resource_id TEXT NOT NULL, kept BOOLEAN NOT NULL,
  PRIMARY KEY (resource_type, resource_id));
CREATE TABLE IF NOT EXISTS health_runs (pid INTEGER PRIMARY KEY, next_before TEXT NOT NULL);
)";

// The newest open row of an alert stays, however old it is.
constexpr const char* remove_old_alerts = R"(
DELETE FROM health_alerts WHERE id IN (
  SELECT id FROM health_alerts WHERE timestamp < ? AND id NOT IN (
    SELECT MAX(id) FROM health_alerts WHERE NOT resolved GROUP BY resource_type, resource_id, alert_type)
  LIMIT ?))";

// The worst row of ten minutes stays: the first 15 characters of a time end with the tens of its minutes.
constexpr const char* thin_out = R"(
DELETE FROM health_metrics WHERE timestamp >= ?1 AND timestamp < ?2 AND id NOT IN (
  SELECT id FROM (
    SELECT id, ROW_NUMBER() OVER (
      PARTITION BY resource_type, resource_id, metric_name, substr(timestamp, 1, 15)
      ORDER BY CASE status WHEN 'critical' THEN 0 WHEN 'unhealthy' THEN 1 WHEN 'degraded' THEN 2 ELSE 3 END, id DESC)
      AS place
    FROM health_metrics WHERE timestamp >= ?1 AND timestamp < ?2)
  WHERE place = 1))";

caf::error failure_of(sqlite3* db) {
  return make_error(ec::internal, db == nullptr ? "there is not enough memory" : sqlite3_errmsg(db));
}

/// One statement with its values. Text that is bound lives until it has run.
class statement {
public:
  statement(sqlite3* db, const char* text) : db_{db} {
    if (sqlite3_prepare_v2(db, text, -1, &prepared_, nullptr) != SQLITE_OK)
      prepared_ = nullptr;
  }
  ~statement() { sqlite3_finalize(prepared_); }
  statement(const statement&) = delete;
  statement& operator=(const statement&) = delete;

  statement& bind(std::string_view text) {
    sqlite3_bind_text(prepared_, ++bound_, text.data(), static_cast<int>(text.size()), SQLITE_TRANSIENT);
    return *this;
  }
  statement& bind(double number) {
    sqlite3_bind_double(prepared_, ++bound_, number);
    return *this;
  }
  statement& bind(int64_t number) {
    sqlite3_bind_int64(prepared_, ++bound_, number);
    return *this;
  }

  /// Calls `row` for each one.
  caf::error run(const std::function<void(const statement&)>& row = {}) {
    if (prepared_ == nullptr)
      return failure_of(db_);
    int code = SQLITE_OK;
    while ((code = sqlite3_step(prepared_)) == SQLITE_ROW)
      if (row)
        row(*this);
    return code == SQLITE_DONE ? caf::error{} : failure_of(db_);
  }

  std::string text(int column) const {
    const auto* bytes = reinterpret_cast<const char*>(sqlite3_column_text(prepared_, column));
    return bytes == nullptr ? std::string{}
                            : std::string{bytes, static_cast<size_t>(sqlite3_column_bytes(prepared_, column))};
  }
  int64_t number(int column) const { return sqlite3_column_int64(prepared_, column); }

private:
  sqlite3* db_;
  sqlite3_stmt* prepared_ = nullptr;
  int bound_ = 0;
};

/// Undone unless it is committed.
class transaction {
public:
  explicit transaction(sqlite3* db) : db_{db}, began_{statement{db, "BEGIN IMMEDIATE"}.run()} {}
  ~transaction() {
    if (!began_ && !committed_)
      (void)statement{db_, "ROLLBACK"}.run();
  }
  transaction(const transaction&) = delete;
  transaction& operator=(const transaction&) = delete;

  const caf::error& began() const { return began_; }
  caf::error commit() {
    auto error = statement{db_, "COMMIT"}.run();
    committed_ = !error;
    return error;
  }

private:
  sqlite3* db_;
  caf::error began_;
  bool committed_ = false;
};

std::string alert_type_of(const sample& x) { return x.metric + "_threshold_exceeded"; }

level parse_level(std::string_view name) {
  for (auto x : {level::critical, level::unhealthy})
    if (name == name_of(x))
      return x;
  return level::healthy;
}

caf::error insert_metric(sqlite3* db, const sample& x, const std::string& time) {
  return statement{db, "INSERT INTO health_metrics (resource_type, resource_id, metric_name, value, threshold_warning, "
                       "threshold_critical, timestamp, unit, status) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)"}
    .bind(x.resource_type)
    .bind(x.resource_id)
    .bind(x.metric)
    .bind(x.value)
    .bind(x.warning)
    .bind(x.critical)
    .bind(time)
    .bind(x.unit)
    .bind(name_of(level_of(x)))
    .run();
}

caf::error resolve_alerts(sqlite3* db, const sample& x, const std::string& time) {
  return statement{db, "UPDATE health_alerts SET resolved = TRUE, resolved_at = ? WHERE resource_type = ? AND "
                       "resource_id = ? AND alert_type = ? AND NOT resolved"}
    .bind(time)
    .bind(x.resource_type)
    .bind(x.resource_id)
    .bind(alert_type_of(x))
    .run();
}

caf::error insert_alert(sqlite3* db, const sample& x, const std::string& time) {
  return statement{db, "INSERT INTO health_alerts (resource_type, resource_id, alert_type, severity, message, "
                       "timestamp, metadata) VALUES (?, ?, ?, ?, ?, ?, ?)"}
    .bind(x.resource_type)
    .bind(x.resource_id)
    .bind(alert_type_of(x))
    .bind(name_of(level_of(x)))
    .bind(message_of(x))
    .bind(time)
    .bind(metadata_of(x))
    .run();
}

struct stored_alert {
  int64_t id = 0;
  last_alert alert;
};

caf::error find_last(sqlite3* db, const sample& x, std::optional<stored_alert>& out) {
  return statement{db, "SELECT id, severity, timestamp, resolved FROM health_alerts WHERE resource_type = ? AND "
                       "resource_id = ? AND alert_type = ? ORDER BY id DESC LIMIT 1"}
    .bind(x.resource_type)
    .bind(x.resource_id)
    .bind(alert_type_of(x))
    .run([&](const statement& row) {
      out =
        stored_alert{row.number(0),
                     {parse_level(row.text(1)), parse_utc_time(row.text(2)).value_or(timestamp{}), row.number(3) != 0}};
    });
}

// Sets `written` when there is a new row.
caf::error follow_alert(sqlite3* db, const sample& x, timestamp now, std::chrono::seconds cooldown, bool& written) {
  std::optional<stored_alert> last;
  if (auto error = find_last(db, x, last))
    return error;
  const auto time = file_time(now);
  switch (change_of(level_of(x), last ? std::optional{last->alert} : std::nullopt, now, cooldown)) {
  case alert_change::none:
    return {};
  case alert_change::resolve:
    return resolve_alerts(db, x, time);
  case alert_change::reopen:
    return statement{db, "UPDATE health_alerts SET resolved = FALSE, resolved_at = NULL WHERE id = ?"}
      .bind(last->id)
      .run();
  case alert_change::write:
    written = true;
    return insert_alert(db, x, time);
  }
  return {};
}

bool is_alive(int64_t pid) { return ::kill(static_cast<pid_t>(pid), 0) == 0 || errno == EPERM; }

// Changes at most `rows_at_once` rows; `more` when there may be others.
caf::error remove_some(sqlite3* db, const char* text, const std::string& before, bool& more) {
  auto error = statement{db, text}.bind(before).bind(int64_t{rows_at_once}).run();
  more = more || sqlite3_changes(db) == rows_at_once;
  return error;
}

// Gives the space back once a quarter of the file is free.
caf::error shrink(sqlite3* db) {
  int64_t free_pages = 0;
  int64_t pages = 0;
  if (auto error = statement{db, "PRAGMA freelist_count"}.run([&](const auto& row) { free_pages = row.number(0); }))
    return error;
  if (auto error = statement{db, "PRAGMA page_count"}.run([&](const auto& row) { pages = row.number(0); }))
    return error;
  return free_pages >= least_free_pages && free_pages * 4 >= pages ? statement{db, "VACUUM"}.run() : caf::error{};
}

} // namespace

void health_file::closer::operator()(sqlite3* x) const { sqlite3_close(x); }

caf::expected<health_file> health_file::open(const std::string& path) {
  sqlite3* raw = nullptr;
  const auto code = sqlite3_open_v2(path.c_str(), &raw, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr);
  health_file result{handle{raw}};
  if (code != SQLITE_OK)
    return failure_of(raw);
  sqlite3_busy_timeout(raw, busy_ms);
  if (sqlite3_exec(raw, schema, nullptr, nullptr, nullptr) != SQLITE_OK)
    return failure_of(raw);
  return result;
}

caf::expected<std::vector<written_alert>> health_file::write(const std::vector<sample>& samples, timestamp now,
                                                             std::chrono::seconds cooldown) {
  transaction change{db_.get()};
  if (change.began())
    return change.began();
  std::vector<written_alert> result;
  for (const auto& x : samples) {
    if (auto error = insert_metric(db_.get(), x, file_time(now)))
      return error;
    bool written = false;
    if (auto error = follow_alert(db_.get(), x, now, cooldown, written))
      return error;
    if (written)
      result.push_back({x, level_of(x)});
  }
  if (auto error = change.commit())
    return error;
  return result;
}

caf::expected<summary> health_file::read_summary(timestamp now) {
  summary result;
  auto monitors = read_monitors();
  if (!monitors)
    return monitors.error();
  result.monitors = std::move(*monitors);
  if (auto error = statement{db_.get(), "SELECT pid FROM health_runs WHERE next_before > ?"}
                     .bind(file_time(now))
                     .run([&](const statement& row) { result.running = result.running || is_alive(row.number(0)); }))
    return error;
  if (auto error = statement{db_.get(), "SELECT status, COUNT(*) FROM health_metrics WHERE timestamp >= ? GROUP BY "
                                        "status ORDER BY status"}
                     .bind(file_time(now - recent))
                     .run([&](const statement& row) {
                       const auto count = static_cast<uint64_t>(row.number(1));
                       result.metrics_by_status[row.text(0)] = count;
                       result.recent_metrics += count;
                     }))
    return error;
  if (auto error = statement{db_.get(), "SELECT resource_type, resource_id, alert_type, severity, message, timestamp "
                                        "FROM health_alerts WHERE NOT resolved ORDER BY timestamp DESC"}
                     .run([&](const statement& row) {
                       result.active_alerts.push_back(
                         {row.text(0), row.text(1), row.text(2), row.text(3), row.text(4), row.text(5)});
                     }))
    return error;
  return result;
}

caf::expected<monitored> health_file::read_monitors() {
  monitored result;
  if (auto error =
        statement{db_.get(), "SELECT resource_type, resource_id FROM health_monitors"}.run([&](const statement& row) {
          (row.text(0) == "agent" ? result.agents : result.workspaces).insert(row.text(1));
        }))
    return error;
  return result;
}

caf::error health_file::add(const std::string& type, const std::string& id) {
  return statement{db_.get(), "INSERT OR REPLACE INTO health_monitors VALUES (?, ?, TRUE)"}.bind(type).bind(id).run();
}

caf::error health_file::remove(const std::string& type, const std::string& id, timestamp now) {
  transaction change{db_.get()};
  if (change.began())
    return change.began();
  if (auto error = statement{db_.get(), "DELETE FROM health_monitors WHERE resource_type = ? AND resource_id = ?"}
                     .bind(type)
                     .bind(id)
                     .run())
    return error;
  // The size of an agent's directory is a metric of a workspace.
  if (auto error = statement{db_.get(), "UPDATE health_alerts SET resolved = TRUE, resolved_at = ? WHERE resource_id = "
                                        "? AND resource_type IN ('agent', 'workspace') AND NOT resolved"}
                     .bind(file_time(now))
                     .bind(id)
                     .run())
    return error;
  return change.commit();
}

caf::error health_file::begin_run(const monitored& extra) {
  transaction change{db_.get()};
  if (change.began())
    return change.began();
  if (auto error = statement{db_.get(), "DELETE FROM health_monitors WHERE NOT kept"}.run()) // of a run that was killed
    return error;
  for (const auto& [type, ids] : {std::pair{"agent", &extra.agents}, std::pair{"workspace", &extra.workspaces}})
    for (const auto& id : *ids)
      if (auto error = statement{db_.get(), "INSERT OR IGNORE INTO health_monitors VALUES (?, ?, FALSE)"}
                         .bind(std::string_view{type})
                         .bind(id)
                         .run())
        return error;
  return change.commit();
}

caf::error health_file::note_run(int64_t pid, timestamp until) {
  return statement{db_.get(), "INSERT OR REPLACE INTO health_runs VALUES (?, ?)"}
    .bind(pid)
    .bind(file_time(until))
    .run();
}

caf::error health_file::end_run(int64_t pid) {
  if (auto error = statement{db_.get(), "DELETE FROM health_monitors WHERE NOT kept"}.run())
    return error;
  return statement{db_.get(), "DELETE FROM health_runs WHERE pid = ?"}.bind(pid).run();
}

caf::expected<bool> health_file::prune(timestamp now) {
  bool more = false;
  const auto old = now - some_kept;
  for (const auto* text : {"DELETE FROM health_metrics WHERE id IN (SELECT id FROM health_metrics WHERE timestamp < ? "
                           "LIMIT ?)",
                           remove_old_alerts})
    if (auto error = remove_some(db_.get(), text, file_time(old), more))
      return error;
  if (more)
    return true;
  constexpr std::chrono::hours step{6};
  for (auto from = old; from < now - all_kept; from += step)
    if (auto error = statement{db_.get(), thin_out}
                       .bind(file_time(from))
                       .bind(file_time(std::min(from + step, now - all_kept)))
                       .run())
      return error;
  if (auto error = shrink(db_.get()))
    return error;
  return false;
}

} // namespace overwatch::health_monitor
