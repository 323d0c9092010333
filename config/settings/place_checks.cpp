#include "config/fs/paths.hpp"
#include "config/settings/checks.hpp"
#include "config/text/glob.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

/// What a task would stumble over can be said before: a directory that is not there, or that no root allows. These are
/// warnings, as a directory may come and go.
namespace overwatch {

namespace {

/// Without repeated slashes and one at the end.
std::string plain(const std::string& path) {
  std::string result;
  for (char c : path)
    if (c != '/' || result.empty() || result.back() != '/')
      result += c;
  if (result.size() > 1 && result.back() == '/')
    result.pop_back();
  return result;
}

std::string wrong_directory(const std::string& path) {
  if (path.empty() || path.front() != '/')
    return "must be an absolute path";
  if (path.find_first_not_of('/') == std::string::npos)
    return "must not be the root directory";
  return {};
}

/// Why a rule of maintenance cannot work in its directory: `useless` for ever, or as things are.
check_finding hindrance(const std::string& given, const settings& values) {
  const auto& roots = values.maintenance.roots;
  auto quoted = "\"" + given + "\" ";
  if (has_dot_component(given))
    return {"", quoted + "contains '.' or '..', which are not resolved: use the directory's real path", false, true};
  auto path = plain(given);
  auto above = std::find_if(roots.begin(), roots.end(), [&](const auto& x) { return is_within(path, plain(x)); });
  if (above == roots.end())
    return {"",
            quoted + "is outside maintenance.roots (" + strings::join(roots, ", ") +
              "), so its tasks will fail: add the directory to that option",
            false, true};
  if (!is_directory_path(path))
    return {"", quoted + "is not a directory on this machine: its tasks fail until it is created", false};
  auto root = plain(*above);
  auto top = resolved_path(root);
  if (resolved_path(path) != (top == "/" ? "" : top) + path.substr(root.size()))
    return {"",
            quoted + "contains a symbolic link below " + root +
              ", which is not followed, so its tasks will fail: use the real path, " + resolved_path(path),
            false, true};
  if (auto own = resolved_path(values.node.data_dir); !own.empty() && is_within(resolved_path(path), own))
    return {"", quoted + "is inside the node's data directory: its tasks will fail", false, true};
  return {};
}

template <class Rules>
void check_rules(const std::string& section, const Rules& rules, const settings& values,
                 std::vector<check_finding>& findings) {
  for (const auto& [name, rule] : rules) {
    auto at = "maintenance." + section + "." + name;
    if (auto wrong = wrong_directory(rule.path); !wrong.empty())
      findings.push_back({at + ".path", wrong});
    else if (auto found = hindrance(rule.path, values); !found.message.empty() && !values.maintenance.roots.empty())
      findings.push_back({at + ".path", found.message, false, found.useless});
    if (auto wrong = wrong_pattern(rule.glob); !wrong.empty())
      findings.push_back({at + ".glob", wrong});
  }
}

void check_maintenance(const settings& values, std::vector<check_finding>& findings) {
  const auto& x = values.maintenance;
  for (const auto& root : x.roots)
    if (auto wrong = wrong_directory(root); !wrong.empty())
      findings.push_back({"maintenance.roots", "\"" + root + "\" " + wrong});
  for (const auto& action : x.actions)
    if (std::find(maintenance_actions.begin(), maintenance_actions.end(), action) == maintenance_actions.end())
      findings.push_back(
        {"maintenance.actions", "\"" + action + "\" is not an action: expected one of " + maintenance_action_list()});
  check_rules("cleanup", x.cleanup, values, findings);
  for (const auto& [name, rule] : x.cleanup)
    if (rule.older_than.count() == 0 && rule.larger_than_mb == 0 && rule.keep_newest == 0)
      findings.push_back(
        {"maintenance.cleanup." + name, "would remove every file: set older-than, larger-than-mb or keep-newest"});
  check_rules("rotate", x.rotate, values, findings);
  if (x.roots.empty() && !(x.cleanup.empty() && x.rotate.empty()))
    findings.push_back({"maintenance.roots", "is empty: the cleanup and rotation rules have no effect", false, true});
}

void check_backup(const settings& values, std::vector<check_finding>& findings) {
  const auto& x = values.backup;
  auto warn = [&](const char* name, const std::string& message) { findings.push_back({name, message, false}); };
  for (const auto& pattern : x.exclude)
    if (auto wrong = wrong_pattern(pattern); !wrong.empty())
      findings.push_back({"backup.exclude", wrong});
  auto has_sources = !(x.sources.empty() && x.postgresql.empty());
  if (has_sources && x.destination.empty())
    warn("backup.destination", "is not set: backups without their own destination will fail, including scheduled ones");
  if (!x.destination.empty() && !has_sources)
    warn("backup.sources", "is not set: backups without their own sources will fail, including scheduled ones");
  for (const auto& source : x.sources)
    if (source.empty() || source.front() != '/')
      warn("backup.sources", "\"" + source + "\" is not an absolute path: the node has its own working directory");
  if (!x.destination.empty()) {
    auto place = plain(x.destination);
    if (place.front() != '/')
      warn("backup.destination", "\"" + x.destination + "\" is not an absolute path");
    else if (!is_directory_path(place) && !is_directory_path(place.substr(0, std::max<size_t>(place.rfind('/'), 1))))
      warn("backup.destination",
           "\"" + x.destination +
             "\" cannot be created because its parent directory does not exist: backups will fail until it does");
  }
  if (!x.key_file.empty() && ::access(x.key_file.c_str(), R_OK) != 0)
    warn("backup.key-file", quoted_secret_path(x.key_file) + " cannot be read by this user: backups will fail");
}

} // namespace

void check_places(const settings& values, std::vector<check_finding>& findings) {
  check_maintenance(values, findings);
  check_backup(values, findings);
  for (const auto& root : values.snapshots.roots)
    if (!is_directory_path(root))
      findings.push_back(
        {"snapshots.roots",
         "\"" + root + "\" is not a directory on this machine: to capture its files, create it and restart the node",
         false});
}

} // namespace overwatch
