#include "config/text/glob.hpp"
#include "config/text/address.hpp"
#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/paths.hpp"
#include "runtime/monitoring/monitors/postgres_look.hpp"
#include "runtime/monitoring/monitors/sqlite_watch.hpp"

#include <map>

namespace overwatch::monitors {

namespace {

class sqlite_probe : public probe {
public:
  explicit sqlite_probe(const monitor_definition& x)
    : target_{x.target}, check_every_{duration_option(x, "check-every")} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    auto until = std::chrono::steady_clock::now() + limit * 9 / 10;
    std::map<std::string, sqlite_watch> still;
    std::vector<probe_finding> result;
    auto checked = false;
    for (const auto& path : paths_of(target_)) {
      auto known = watches_.extract(path);
      auto& watch = known ? still.insert(std::move(known)).position->second
                          : still.emplace(path, sqlite_watch{path, check_every_}).first->second;
      probe_finding found;
      found.resource_id = path;
      checked = watch.look(found, until, !checked) || checked;
      result.push_back(std::move(found));
    }
    watches_ = std::move(still);
    return result;
  }

private:
  const std::string target_;
  const milliseconds check_every_;
  std::map<std::string, sqlite_watch> watches_; // by path
};

class postgres_probe : public probe {
public:
  explicit postgres_probe(const monitor_definition& x) : address_{x.target}, user_{text_option(x, "system-user")} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    probe_finding result;
    result.resource_id = without_secrets(address_);
    look_at_postgres(address_, user_, limit, result);
    return {std::move(result)};
  }

private:
  const std::string address_;
  const std::string user_;
};

} // namespace

made_probe make_database_probe(const monitor_definition& x) {
  if (is_postgres_address(x.target)) {
    if (x.target.find("password=") != std::string::npos)
      return make_error(ec::invalid,
                        "target: put the password before the @ (postgresql://user:password@host/database) or in "
                        "~/.pgpass; password= is not supported",
                        "/target");
    return std::unique_ptr<probe>{std::make_unique<postgres_probe>(x)};
  }
  if (x.target.empty() || x.target.front() != '/')
    return wrong_target(x, "the absolute path of an SQLite database, a path pattern, or "
                           "postgresql://user@host/database");
  if (auto fault = wrong_pattern(x.target); !fault.empty())
    return wrong_target(x, "a simpler pattern: " + fault);
  return std::unique_ptr<probe>{std::make_unique<sqlite_probe>(x)};
}

} // namespace overwatch::monitors
