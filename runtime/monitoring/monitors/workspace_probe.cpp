#include "config/text/glob.hpp"
#include "runtime/monitoring/monitors/git_repository.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/paths.hpp"
#include "runtime/monitoring/monitors/postgres_look.hpp"
#include "runtime/monitoring/monitors/sqlite_watch.hpp"
#include "runtime/monitoring/monitors/tree_size.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <optional>

namespace overwatch::monitors {

namespace {

using std::chrono::steady_clock;

/// Where the directory of an agent or workspace is that is only named.
std::string usual_place(monitor_kind kind) {
  return kind == monitor_kind::agent ? "/tmp/agent_" : "/tmp/agent-workspaces/";
}

/// Directories with the work of agents: there, how large, with a valid repository and a database.
class workspace_probe : public probe {
public:
  explicit workspace_probe(const monitor_definition& x)
    : kind_{x.kind}, target_{x.target.front() == '/' ? x.target : usual_place(x.kind) + x.target},
      git_{text_option(x, "git")}, database_{text_option(x, "database")}, size_every_{
                                                                            duration_option(x, "size-every")} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    auto began = steady_clock::now();
    server_.reset();
    std::map<std::string, size_watch> still;
    std::vector<probe_finding> result;
    for (const auto& path : paths_of(target_)) {
      auto& size = still[path];
      if (auto known = sizes_.find(path); known != sizes_.end())
        size = std::move(known->second);
      if (!is_pattern(target_) || is_directory(path))
        result.push_back(look_at(path, size, began, limit));
    }
    sizes_ = std::move(still);
    return result;
  }

private:
  struct size_watch {
    tree_size tree;
    steady_clock::time_point next{};
  };

  static bool is_directory(const std::string& path) {
    struct stat found {};
    return ::stat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode);
  }

  std::string id_of(const std::string& path) const {
    auto place = usual_place(kind_);
    return path.size() > place.size() && path.rfind(place, 0) == 0 ? path.substr(place.size()) : path;
  }

  probe_finding look_at(const std::string& path, size_watch& size, steady_clock::time_point began, milliseconds limit) {
    probe_finding result;
    result.resource_id = id_of(path);
    auto add = [&](std::string_view name, std::optional<double> value, const std::string& note = {}) {
      result.values.push_back(measured(kind_, name, value, note));
    };
    auto is_forbidden = access_error(path, R_OK | X_OK) == EACCES;
    if (struct stat found{}; is_forbidden && (::stat(path.c_str(), &found) != 0 || S_ISDIR(found.st_mode))) {
      result.unreachable = true;
      result.problem = "the node's user has no permission to read " + path;
      return result;
    }
    const auto* there = kind_ == monitor_kind::agent ? "agent_active" : "workspace_exists";
    if (!is_directory(path)) {
      size = {};
      add(there, 0, path + " is not a directory");
      return result;
    }
    add(there, 1);
    if (git_ == "needed" || (git_ == "found" && has_git_repository(path))) {
      auto fault = git_fault(path);
      add("git_repository_valid", fault.empty() ? 1 : 0, fault);
    }
    if (!database_.empty()) {
      auto found = look_at_database(path, began, limit);
      auto reachable = found.problem.empty() ? 1.0 : 0.0;
      add("database_reachable", found.unreachable ? std::nullopt : std::optional{reachable}, found.problem);
    }
    if (size_every_.count() > 0) {
      if (began >= size.next && !size.tree.counting()) {
        size.tree.begin(path);
        size.next = began + size_every_;
      }
      size.tree.go_on(began + limit / 4); // large ones go on at the next look
      if (auto bytes = size.tree.bytes())
        add("workspace_size_mb", static_cast<double>(*bytes) / (1024 * 1024));
    }
    return result;
  }

  probe_finding look_at_database(const std::string& path, steady_clock::time_point began, milliseconds limit) {
    if (is_postgres_address(database_)) {
      if (!server_)
        look_at_postgres(database_, {}, limit / 2, server_.emplace());
      return *server_;
    }
    probe_finding result;
    sqlite_watch{database_.front() == '/' ? database_ : path + "/" + database_, milliseconds{0}}.look(
      result, began + limit / 2);
    return result;
  }

  const monitor_kind kind_;
  const std::string target_;
  const std::string git_;
  const std::string database_;
  const milliseconds size_every_;
  std::map<std::string, size_watch> sizes_; // by path
  std::optional<probe_finding> server_;     // PostgreSQL: the same for all paths, and asked once a look
};

} // namespace

made_probe make_workspace_probe(const monitor_definition& x) {
  auto place = usual_place(x.kind);
  if (x.target.empty() || (x.target.front() != '/' && x.target.find('/') != std::string::npos))
    return wrong_target(x, "an absolute path, a pattern such as " + place + "*, or a name (NAME stands for " + place +
                             "NAME)");
  if (auto fault = wrong_pattern(x.target); !fault.empty())
    return wrong_target(x, "a simpler pattern: " + fault);
  return std::unique_ptr<probe>{std::make_unique<workspace_probe>(x)};
}

} // namespace overwatch::monitors
