#include "runtime/tasks/backup/backup_request.hpp"

#include "config/fs/paths.hpp"
#include "config/fs/private_files.hpp"
#include "config/text/path_text.hpp"
#include "config/text/postgres_connection.hpp"
#include "config/text/strings.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/file_bytes.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/snapshots/places.hpp"

#include <boost/json.hpp>

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <memory>
#include <set>

namespace overwatch::backup {

namespace {

namespace json = boost::json;

constexpr size_t max_listed = 1000; // texts in one field
constexpr size_t min_key_bytes = 32;
constexpr size_t max_key_bytes = 64 << 10;
constexpr uint32_t max_kept = 100'000;
constexpr size_t shown_bytes = 64; // of a value in a sentence

/// Reads fields until one is wrong; the first error stays.
class field_reader {
public:
  explicit field_reader(const json::object& fields, std::string prefix = "payload.")
    : fields_{fields}, prefix_{std::move(prefix)} {}

  void text(std::string_view name, std::string& x) {
    if (const auto* value = find(name)) {
      if (value->is_string() && value->get_string().size() > 0 && value->get_string().find('\0') == std::string::npos)
        x = value->get_string();
      else
        wrong(name, *value, "must be a non-empty string");
    }
  }

  void path(std::string_view name, std::string& x) {
    text(name, x);
    x = path_from_text(x);
    if (error_.empty() && find(name) != nullptr && x.front() != '/')
      wrong(name, *find(name), "must be an absolute path");
  }

  void texts(std::string_view name, std::vector<std::string>& x, bool absolute) {
    const auto* value = find(name);
    if (value == nullptr)
      return;
    auto good = value->is_array() && value->get_array().size() <= max_listed;
    x.clear();
    if (good)
      for (const auto& one : value->get_array()) {
        auto path = one.is_string() ? path_from_text(std::string{one.get_string()}) : std::string{};
        good = good && !path.empty() && (!absolute || path.front() == '/') && path.find('\0') == std::string::npos;
        if (good)
          x.push_back(std::move(path));
      }
    if (!good)
      wrong(name, *value,
            absolute ? "must be a list of at most 1000 absolute paths"
                     : "must be a list of at most 1000 non-empty strings");
  }

  void flag(std::string_view name, bool& x) {
    if (const auto* value = find(name)) {
      if (value->is_bool())
        x = value->get_bool();
      else
        wrong(name, *value, "must be true or false");
    }
  }

  void number(std::string_view name, uint32_t low, uint32_t high, uint32_t& x) {
    if (const auto* value = find(name)) {
      json::error_code error;
      auto number = value->is_number() ? value->to_number<int64_t>(error) : -1;
      if (value->is_number() && !error && number >= low && number <= high)
        x = static_cast<uint32_t>(number);
      else
        wrong(name, *value, "must be an integer from " + std::to_string(low) + " to " + std::to_string(high));
    }
  }

  /// The value of a field that is read in another way.
  const json::value* find(std::string_view name) {
    known_.insert(name);
    return error_.empty() ? fields_.if_contains({name.data(), name.size()}) : nullptr;
  }

  void wrong(std::string_view name, const json::value& value, const std::string& allowed) {
    if (error_.empty())
      error_ = prefix_ + std::string{name} + " is " + json_text(value).substr(0, shown_bytes) + ": it " + allowed;
  }

  /// The first error, also of a field that was never asked for.
  std::string error() const {
    if (!error_.empty())
      return error_;
    const auto names = strings::join(known_, ", ");
    for (const auto& field : fields_)
      if (known_.count({field.key().data(), field.key().size()}) == 0)
        return prefix_ + std::string{field.key()} + " is unknown; valid fields: " + names;
    return {};
  }

private:
  const json::object& fields_;
  std::string prefix_;
  std::set<std::string_view> known_;
  std::string error_;
};

/// It becomes an argument of pg_dump: nothing that would be more than a name there.
bool is_plain(std::string_view text) {
  constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.:/-";
  return text.find_first_not_of(letters) == std::string_view::npos && (text.empty() || text.front() != '-');
}

std::string read_postgres(const json::value& value, std::vector<postgres_source>& result) {
  const std::string what = "payload.postgresql";
  if (!value.is_array() || value.get_array().size() > max_listed)
    return what + " must be a list of databases: names, or objects with database, host, port, user, system_user";
  result.clear();
  for (const auto& one : value.get_array()) {
    postgres_source x;
    if (one.is_string()) {
      x.database = one.get_string();
    } else if (one.is_object()) {
      field_reader in{one.get_object(), what + "[]."};
      in.text("database", x.database);
      in.text("host", x.host);
      in.text("user", x.user);
      in.text("system_user", x.system_user);
      in.number("port", 1, 65535, x.port);
      if (auto error = in.error(); !error.empty())
        return error;
    }
    for (const auto& text : {x.database, x.host, x.user, x.system_user})
      if (!is_plain(text))
        return what + " has '" + split_postgres_secrets(text).target.substr(0, shown_bytes) +
               "': only letters, digits and _ . : / - are allowed";
    if (x.database.empty() || x.database.find('/') != std::string::npos)
      return what + " has " + json_text(one).substr(0, shown_bytes) + ": each entry must name a database";
    result.push_back(std::move(x));
  }
  return {};
}

std::string read_keep(const json::value& value, keep_rules& keep) {
  if (!value.is_object())
    return "payload.keep is " + json_text(value).substr(0, shown_bytes) +
           ": it must be an object with last, daily, weekly, monthly";
  keep = {};
  field_reader in{value.get_object(), "payload.keep."};
  in.number("last", 0, max_kept, keep.last);
  in.number("daily", 0, max_kept, keep.daily);
  in.number("weekly", 0, max_kept, keep.weekly);
  in.number("monthly", 0, max_kept, keep.monthly);
  return in.error();
}

void fill_from(const settings& config, backup_request& x) {
  const auto& from = config.backup;
  x.sources = from.sources;
  x.exclude = from.exclude;
  x.destination = from.destination;
  x.level = from.level;
  x.keep = {from.keep_last, from.keep_daily, from.keep_weekly, from.keep_monthly};
  for (const auto& database : from.postgresql)
    x.postgresql.push_back({database, {}, {}, {}, 0});
}

std::string missing_of(const backup_request& x) {
  if (x.dry_run && x.what != action::restore && x.what != action::prune)
    return "payload.dry_run is true, but only restore and prune support a dry run: remove it";
  if (x.destination.empty())
    return "payload.destination is missing, and backup.destination is not configured: set one of them to the "
           "repository directory, for example `overwatch start --backup-sources /etc --backup-destination "
           "/var/backups/overwatch`, or for a schedule `--payload '{\"sources\": [\"/srv/site\"], \"destination\": "
           "\"/mnt/backup/site\"}'`";
  if (x.what == action::create && x.sources.empty() && x.postgresql.empty())
    return "payload.sources is missing, and backup.sources is not configured: set one of them to the paths to back up, "
           "for example `overwatch start --backup-sources /etc --backup-destination /var/backups/overwatch`";
  if (x.what == action::restore && x.target.empty())
    return "payload.target is missing: set it to the directory to restore into";
  return {};
}

} // namespace

std::string parse_request(std::string_view payload, const settings& config, backup_request& request) {
  json::object fields;
  if (auto error = parse_payload(payload, fields); !error.empty())
    return error;
  fill_from(config, request);
  field_reader in{fields};
  std::string what{name_of(action::create)};
  in.text("action", what);
  auto found = std::find(action_names.begin(), action_names.end(), what);
  if (found == action_names.end())
    in.wrong("action", *fields.if_contains("action"), "must be create, list, verify, restore or prune");
  else
    request.what = static_cast<action>(found - action_names.begin());
  // Sources of its own leave nothing of the configured ones.
  auto own_sources = in.find("sources") != nullptr || in.find("postgresql") != nullptr;
  if (own_sources) {
    request.sources.clear();
    request.exclude.clear();
    request.postgresql.clear();
  }
  request.configured_sources = !own_sources;
  in.texts("sources", request.sources, true);
  in.texts("exclude", request.exclude, false);
  in.path("destination", request.destination);
  auto configured_place = request.destination == config.backup.destination;
  in.path("key_file", request.key_file);
  in.number("level", 1, 19, request.level);
  if (!configured_place || own_sources || (request.what == action::prune && in.find("remove") != nullptr))
    request.keep = {};
  if (const auto* keep = in.find("keep"))
    if (auto error = read_keep(*keep, request.keep); !error.empty())
      return error;
  if (const auto* databases = in.find("postgresql"))
    if (auto error = read_postgres(*databases, request.postgresql); !error.empty())
      return error;
  in.flag("one_file_system", request.one_file_system);
  in.flag("sqlite", request.sqlite);
  in.flag("check_space", request.check_space);
  in.texts("accept_unmounted", request.accept_unmounted, true);
  request.backup = request.what == action::restore ? latest_id : "";
  in.text("backup", request.backup);
  in.path("target", request.target);
  in.texts("paths", request.paths, false);
  in.flag("overwrite", request.overwrite);
  in.texts("remove", request.remove, false);
  in.flag("dry_run", request.dry_run);
  in.flag("mend", request.mend);
  in.number("limit", 1, max_listed, request.limit);
  auto error = in.error();
  for (const auto* patterns : {&request.sources, &request.exclude, &request.paths})
    for (const auto& x : *patterns)
      if (auto wrong = error.empty() ? wrong_pattern(x) : std::string{}; !wrong.empty())
        error = "a pattern " + wrong;
  return error.empty() ? missing_of(request) : error;
}

std::string read_accepted_mounts(const json::value& value, std::vector<std::string>& points) {
  json::object fields;
  fields["accept_unmounted"] = value;
  field_reader in{fields};
  in.texts("accept_unmounted", points, true);
  return in.error();
}

place_guard::place_guard(const settings& config) {
  for (const auto& root : config.backup.roots) {
    std::unique_ptr<char, decltype(&std::free)> resolved{::realpath(root.c_str(), nullptr), &std::free};
    if (resolved)
      roots_.emplace_back(resolved.get());
    else
      note_unusable(root, errno);
  }
}

void place_guard::note_unusable(const std::string& root, int error) {
  unusable_ += "; the root '" + root +
               (error == ENOENT ? "' does not exist, so create or mount it" : "' is not accessible to the node's user");
}

std::string place_guard::resolve(const std::string& path, std::string_view field) {
  std::unique_ptr<char, decltype(&std::free)> whole{::realpath(path.c_str(), nullptr), &std::free};
  auto result = whole ? std::string{whole.get()} : resolved_parent(path);
  auto name = snapshots::name_of(result);
  if (result.empty() || name == "." || name == "..")
    throw backup_failed{std::string{field} + " is '" + path +
                        "': its parent directory does not exist; create or mount it"};
  return result;
}

void place_guard::check(const std::string& path, std::string_view field, const std::vector<std::string>& always) const {
  auto under = [&](const std::string& root) { return is_within(path, root); };
  if (std::any_of(roots_.begin(), roots_.end(), under) || std::any_of(always.begin(), always.end(), under))
    return;
  if (!unusable_.empty())
    throw backup_failed{std::string{field} + " resolves to '" + path + "', which is in no usable root of backup.roots" +
                        unusable_};
  const auto allowed = strings::join(roots_, ", ");
  throw backup_failed{std::string{field} + " resolves to '" + path +
                      "', which is outside backup.roots (allowed: " + (allowed.empty() ? "nothing" : allowed) +
                      "): add the directory to backup.roots, for example `overwatch start --backup-roots /srv`"};
}

std::string read_key_file(const std::string& path) {
  owned_fd file{::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)};
  struct stat st {};
  if (!file || ::fstat(file.get(), &st) != 0)
    fail("read the key file", path);
  if (!S_ISREG(st.st_mode) || st.st_size < static_cast<off_t>(min_key_bytes) ||
      st.st_size > static_cast<off_t>(max_key_bytes))
    throw backup_failed{"the key file '" + path + "' must be a file of " + std::to_string(min_key_bytes) +
                        " bytes to 64 KiB: head -c 32 /dev/urandom > " + path};
  if (!is_private_file(st))
    throw backup_failed{"the key file '" + path + "' is accessible to other users: chmod 600 " + path};
  std::string secret(static_cast<size_t>(st.st_size), '\0');
  if (!read_exactly(file.get(), secret.data(), secret.size(), 0, path))
    fail("read the key file", path, EIO);
  return secret;
}

} // namespace overwatch::backup
