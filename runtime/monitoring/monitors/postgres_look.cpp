#include "runtime/monitoring/monitors/postgres_look.hpp"

#include "config/text/glob.hpp"
#include "config/text/address.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/platform/system/system_program.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string_view>

namespace overwatch::monitors {

namespace {

// Returns one row: max_connections, connections, age of the oldest transaction in seconds, replication lag in seconds,
// and why the lag is unknown or uncertain. An unknown number is -1. The lag is -1 without a reason if the server has no
// replication.
//
// A role without pg_read_all_stats sees the sessions of other roles with NULL in most columns, including backend_type,
// and only the process id of WAL senders and receivers. A WAL sender without a replay position is a backup.
constexpr const char* question = R"(
  WITH clients AS (
    SELECT pid, xact_start, backend_type IS NULL AS hidden FROM pg_stat_activity
    WHERE backend_type = 'client backend' OR (backend_type IS NULL AND datid IS NOT NULL AND usesysid IS NOT NULL)
  ), replay AS (
    SELECT extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) AS age
  ), lag (rank, seconds, reason) AS (
    SELECT 1, age, 'the standby is not streaming from its primary' FROM replay
      WHERE pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver)
    UNION ALL SELECT 2, 0, '' FROM pg_stat_wal_receiver
      WHERE greatest(pg_last_wal_receive_lsn(), latest_end_lsn) <= pg_last_wal_replay_lsn()
    UNION ALL SELECT 3, age, CASE WHEN age IS NULL THEN 'the standby has not replayed a transaction yet' END FROM replay
      WHERE pg_is_in_recovery()
    UNION ALL SELECT 4, NULL, 'the role cannot see the standbys; grant it pg_monitor' FROM pg_stat_replication
      WHERE state IS NULL
    UNION ALL SELECT 5, NULL, 'no standby is connected to the replication slot ' || slot_name FROM pg_replication_slots
      WHERE slot_type = 'physical' AND NOT active AND restart_lsn IS NOT NULL
    UNION ALL SELECT 6, NULL, 'a standby is catching up' FROM pg_stat_replication
      WHERE state = 'catchup' AND replay_lsn IS NOT NULL
    UNION ALL SELECT 7, coalesce(extract(epoch FROM replay_lag), 0), '' FROM pg_stat_replication
      WHERE replay_lsn IS NOT NULL
    UNION ALL SELECT 8, NULL, ''
  )
  SELECT current_setting('max_connections'), (SELECT count(*) FROM clients),
    (SELECT CASE WHEN bool_or(hidden) THEN -1
      ELSE greatest(extract(epoch FROM max(clock_timestamp() - xact_start)), 0) END
      FROM clients WHERE pid <> pg_backend_pid()),
    CASE WHEN seconds IS NULL THEN -1 ELSE greatest(seconds, 0) END, reason
  FROM lag ORDER BY rank, seconds DESC, reason LIMIT 1)";

// Debian's /usr/bin/psql is a script that looks for the program, and costs more than the question.
std::string psql() {
  auto installed = find_paths("/usr/lib/postgresql/*/bin/psql");
  return installed.empty() ? find_system_program("psql") : installed.back();
}

// The first line says what failed, the others guess why.
std::string complaint_of(const program_answer& answer) {
  constexpr std::string_view front = "psql: error: ";
  constexpr size_t max_sentence_bytes = 300;
  auto line = answer.errors.substr(0, answer.errors.find('\n'));
  if (line.rfind(front, 0) == 0)
    line.erase(0, front.size());
  return line.empty() ? answer.complaint() : valid_utf8(line, max_sentence_bytes);
}

} // namespace

bool is_postgres_address(const std::string& address) {
  return address.rfind("postgresql://", 0) == 0 || address.rfind("postgres://", 0) == 0;
}

void look_at_postgres(const std::string& address, const std::string& system_user, milliseconds limit,
                      probe_finding& result) {
  auto add = [&result](std::string_view name, std::optional<double> value, const std::string& note = {}) {
    result.values.push_back(measured(monitor_kind::database, name, value, note));
  };
  auto give_up = [&](const std::string& problem) {
    result.problem = problem;
    if (!result.unreachable)
      add("reachable", 0);
    for (const auto* name : {"connections_percent", "oldest_transaction_s"})
      add(name, std::nullopt, problem);
  };
  auto program = psql();
  if (program.empty()) {
    result.unreachable = true;
    return give_up("psql is not installed; install postgresql-client");
  }
  auto target = address;
  process_options options;
  if (auto password = take_password(target); !password.empty())
    options.environment["PGPASSWORD"] = password;
  options.environment["PGCONNECT_TIMEOUT"] = std::to_string(std::max<int64_t>(2, limit.count() / 1000));
  options.environment["LC_ALL"] = "C.UTF-8";
  options.environment["PGAPPNAME"] = "overwatch";
  options.argv = {program,      "--no-psqlrc",         "--no-password",      "--tuples-only",
                  "--no-align", "--field-separator= ", "--dbname=" + target, "--command=" + std::string{question}};
  options.directory = "/";
  options.user = system_user;
  auto began = std::chrono::steady_clock::now();
  auto answer = run_program(-1, options, limit);
  auto took = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
  auto shown = without_secrets(address);
  if (!answer.problem.empty()) {
    result.unreachable = took < static_cast<double>(limit.count()); // psql could not run; a timeout is the server's
    return give_up(shown + ": " + answer.problem);
  }
  double most = 0;
  double connected = 0;
  double oldest = 0;
  double lag = 0;
  std::istringstream numbers{answer.output};
  if (answer.exit_status != 0 || !(numbers >> most >> connected >> oldest >> lag))
    return give_up(shown + " cannot be read: " + complaint_of(answer));
  add("reachable", 1);
  add("latency_ms", took);
  add("connections", connected);
  add("connections_percent", most > 0 ? 100 * connected / most : 0);
  if (oldest >= 0)
    add("oldest_transaction_s", oldest);
  else
    add("oldest_transaction_s", std::nullopt, "the role cannot see the sessions of other roles; grant it pg_monitor");
  std::string reason;
  std::getline(numbers >> std::ws, reason);
  if (lag >= 0 || !reason.empty())
    add("replication_lag_s", lag >= 0 ? std::optional{lag} : std::nullopt, reason);
}

} // namespace overwatch::monitors
