#pragma once

#include "config/settings/settings.hpp"
#include "runtime/tasks/backup/prune.hpp"
#include "runtime/tasks/backup/selection.hpp"

#include <boost/json/fwd.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::backup {

enum class action : uint8_t { create, list, verify, restore, prune };

inline constexpr std::array<std::string_view, 5> action_names{"create", "list", "verify", "restore", "prune"};
inline std::string_view name_of(action x) { return action_names[static_cast<size_t>(x)]; }

/// In place of an id; see `choose_latest`.
inline constexpr std::string_view latest_id = "latest";

/// A database that pg_dump writes.
struct postgres_source {
  std::string database;
  std::string host;
  std::string user;        ///< of the server
  std::string system_user; ///< that pg_dump runs as; needs root
  uint32_t port = 0;
};

/// What a task of type `data_backup` asks for: its payload, filled up from the options `backup.*`.
struct backup_request {
  action what = action::create;
  std::vector<std::string> sources;
  std::vector<std::string> exclude;
  std::string destination;
  std::string key_file; ///< the payload's; empty: `backup.key-file` applies
  uint32_t level = 3;
  keep_rules keep;
  std::vector<postgres_source> postgresql;
  bool one_file_system = false;
  bool sqlite = true;
  bool check_space = true;
  std::vector<std::string> accept_unmounted; ///< mount points of earlier backups that may be gone

  std::string backup; ///< id; of list: what is in it
  std::string target;
  std::vector<std::string> paths;
  bool overwrite = false;

  std::vector<std::string> remove;
  bool dry_run = false;
  bool mend = false;
  uint32_t limit = 100; ///< entries of a list

  bool configured_sources = false; ///< they are the operator's own, not a payload's
};

/// The fields that a payload may have are in docs/backup.md. Empty, or a sentence that names the field, the value and
/// the way out.
std::string parse_request(std::string_view payload, const settings& config, backup_request& request);

/// Reads `accept_unmounted` of a payload. Returns an error like `parse_request`.
std::string read_accepted_mounts(const boost::json::value& value, std::vector<std::string>& points);

/// Guards what payloads name: they may come from anybody who reaches the API.
class place_guard {
public:
  explicit place_guard(const settings& config);

  /// Throws `backup_failed` unless the resolved path is under a root of `backup.roots` or one of `always`.
  void check(const std::string& path, std::string_view field, const std::vector<std::string>& always = {}) const;

  /// The path with everything resolved, but for a last name that does not exist. Throws when it cannot be.
  static std::string resolve(const std::string& path, std::string_view field);

private:
  void note_unusable(const std::string& root, int error);

  std::vector<std::string> roots_; // resolved
  std::string unusable_;           // a clause for each root that could not be resolved
};

/// The content of a key file. Throws when it cannot be read, is short, or open to others.
std::string read_key_file(const std::string& path);

} // namespace overwatch::backup
