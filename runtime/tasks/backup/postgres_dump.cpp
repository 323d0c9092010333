#include "runtime/tasks/backup/postgres_dump.hpp"

#include "config/text/postgres_connection.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/platform/system/process.hpp"

#include <algorithm>

namespace overwatch::backup {

namespace {

constexpr size_t kept_error_bytes = 1000;

process_options command_for(const postgres_source& x) {
  process_options result;
  // Every user of the machine can read arguments, so secrets go through the environment and standard input.
  const auto connection = split_postgres_secrets(x.database);
  if (!connection.password.empty())
    result.environment["PGPASSWORD"] = connection.password;
  if (!connection.ssl_password.empty()) { // libpq has no variable for it
    result.environment["PGSERVICEFILE"] = "/dev/stdin";
    result.environment["PGSERVICE"] = "overwatch";
    result.input = "[overwatch]\nsslpassword=" + connection.ssl_password + '\n';
  }
  // Never ask for a password: without one here it comes from ~/.pgpass.
  result.argv = {"pg_dump", "--format=custom", "--compress=0", "--no-password", "--dbname=" + connection.target};
  if (!x.host.empty())
    result.argv.push_back("--host=" + x.host);
  if (x.port != 0)
    result.argv.push_back("--port=" + std::to_string(x.port));
  if (!x.user.empty())
    result.argv.push_back("--username=" + x.user);
  result.environment["PGCONNECT_TIMEOUT"] = "10";
  result.environment["PGAPPNAME"] = "overwatch";
  result.user = x.system_user;
  return result;
}

std::string run(const postgres_source& x, int stop_fd, const std::function<void(std::string_view)>& out) {
  process program;
  if (auto error = program.start(command_for(x)); !error.empty())
    return error;
  std::string said;
  auto end = program.run(stop_fd, [&](process::stream from, std::string_view bytes) {
    if (from == process::stream::output)
      out(bytes);
    else if (said.size() < kept_error_bytes)
      said += bytes.substr(0, kept_error_bytes - said.size());
  });
  if (end.stopped)
    throw stopped{};
  if (end.succeeded())
    return {};
  while (!said.empty() && said.back() == '\n')
    said.pop_back();
  std::replace(said.begin(), said.end(), '\n', ' ');
  return said.empty() ? "pg_dump exited with status " + std::to_string(end.exit_status) : said;
}

} // namespace

std::vector<dump> postgres_dumps(const std::vector<postgres_source>& databases, int stop_fd) {
  std::vector<dump> result;
  if (databases.empty())
    return result;
  process probe;
  process_options version;
  version.argv = {"pg_dump", "--version"};
  if (auto error = probe.start(version); !error.empty())
    throw backup_failed{"cannot dump PostgreSQL databases: " + error +
                        "; install postgresql-client, or remove the postgresql field"};
  probe.run(stop_fd, [](process::stream, std::string_view) {});
  for (const auto& x : databases) {
    auto name = (x.host.empty() ? "" : x.host + "-") + split_postgres_secrets(x.database).target + ".dump";
    std::replace(name.begin(), name.end(), '/', '_'); // a host can be the directory of a socket
    result.push_back({postgres_directory + ("/" + name),
                      [x, stop_fd](const std::function<void(std::string_view)>& out) { return run(x, stop_fd, out); }});
  }
  return result;
}

} // namespace overwatch::backup
