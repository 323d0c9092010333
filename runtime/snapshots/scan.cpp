#include "runtime/snapshots/scan.hpp"

#include "config/fs/directory_walker.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <unordered_map>

namespace overwatch::snapshots {

namespace {

class scanner : directory_walker {
public:
  scanner(const root_set& roots, const snapshot_limits& limits, const std::string& store,
          const std::function<bool()>& stop)
    : directory_walker{{max_scope_depth, true}}, roots_{roots}, limits_{limits}, store_{store}, stop_{stop} {
    struct stat st {};
    if (::lstat(store.c_str(), &st) == 0) {
      store_device_ = st.st_dev;
      store_inode_ = st.st_ino;
    }
    result_.started = now();
  }

  manifest run(const std::vector<std::string>& paths) {
    for (const auto& path : with_companions(outermost(paths)))
      add_scope(path);
    for (const auto& [entry, missing] : links_missing_)
      if (missing > 0)
        note(result_, "'" + result_.path_of(entry) + "' has " + std::to_string(missing) +
                        " hard links outside the scope; after a restore they may be separate files");
    return std::move(result_);
  }

  manifest run_again(const std::vector<std::string>& scopes) {
    is_rescan_ = true;
    for (const auto& path : scopes) {
      roots_.check(path);
      add_scope(path);
    }
    return std::move(result_);
  }

private:
  /// A task that writes to a named link changes its target, which may be a link too or may not exist yet. A link to a
  /// directory is usually named in order to redirect it, while a service still writes in the old target. So that target
  /// is captured only if `names_directory`.
  void add_link_targets(std::string path, bool names_directory, std::vector<std::string>& paths) {
    namespace fs = std::filesystem;
    for (std::error_code failed;;) {
      const auto link = fs::read_symlink(path, failed);
      if (failed)
        return;
      const auto note_left_out = [&](const std::string& why) {
        note(result_, "'" + path + "' is a link to '" + link.string() + "', " + why);
      };
      if (!names_directory && fs::is_directory(path, failed))
        return note_left_out("a directory whose changes are not rolled back; to capture it too, name '" + path + "/'");
      auto place = fs::path{directory_of(path)} / link;
      if (!place.has_filename())
        place = place.parent_path();
      const auto is_dots = place.filename() == "." || place.filename() == "..";
      auto target = is_dots ? fs::weakly_canonical(place, failed).string()
                            : (fs::weakly_canonical(place.parent_path(), failed) / place.filename()).string();
      if (failed || target == "/" || roots_.root_of(target).empty())
        return note_left_out("which is outside snapshots.roots; changes there are not rolled back");
      if (std::find(paths.begin(), paths.end(), target) != paths.end())
        return;
      paths.push_back(path = std::move(target));
    }
  }

  /// A path inside another one adds nothing.
  std::vector<std::string> outermost(const std::vector<std::string>& paths) {
    std::vector<std::string> resolved;
    for (const auto& path : paths) {
      std::vector<std::string> chain{roots_.resolve(path)};
      add_link_targets(chain.front(), path.back() == '/', chain);
      resolved.insert(resolved.end(), chain.begin(), chain.end());
    }
    std::vector<std::string> result;
    for (const auto& x : resolved)
      if (std::none_of(resolved.begin(), resolved.end(), [&](const auto& y) { return x != y && is_within(x, y); }) &&
          std::find(result.begin(), result.end(), x) == result.end())
        result.push_back(x);
    return result;
  }

  /// To a database that is named alone belongs what SQLite keeps beside it, also what is not there yet.
  std::vector<std::string> with_companions(std::vector<std::string> paths) const {
    for (size_t i = 0, named = paths.size(); i < named; ++i) {
      auto directory = open_directory(directory_of(paths[i]), O_PATH);
      auto file = directory ? open_file(directory.get(), name_of(paths[i])) : owned_fd{};
      if (!file || !is_sqlite_database(file.get()))
        continue;
      for (auto ending : sqlite_companions)
        if (auto path = paths[i] + std::string{ending}; std::find(paths.begin(), paths.end(), path) == paths.end())
          paths.push_back(std::move(path));
    }
    return paths;
  }

  void add_scope(const std::string& path) {
    if (is_within(path, store_) || is_within(store_, path))
      refuse_store(path);
    saved_scope scope;
    scope.path = path;
    add_ancestors(scope);
    scope.top = static_cast<uint32_t>(result_.entries.size());
    result_.scopes.push_back(scope);
    auto gone = !scope.ancestors.empty() && scope.ancestors.back().absent;
    auto directory = gone ? owned_fd{} : open_directory(directory_of(path), O_PATH);
    if (!directory && !gone)
      fail_to_open_directory(path, errno);
    if (gone || !look_at(directory.get(), name_of(path), path)) {
      add_entry(name_of(path), no_entry);
      return;
    }
    walk(directory.get(), name_of(path), path);
  }

  [[noreturn]] void refuse_store(const std::string& path) const {
    throw trouble{ec::invalid, "'" + path + "' cannot be captured: snapshots are stored in '" + store_ + "'", false};
  }

  void add_ancestors(saved_scope& scope) {
    auto root = roots_.root_of(scope.path);
    std::vector<std::string> paths;
    for (auto at = directory_of(scope.path); at.size() > root.size() && is_within(at, root); at = directory_of(at))
      paths.insert(paths.begin(), at);
    for (const auto& path : paths) {
      saved_ancestor x;
      x.path = path;
      auto opened = open_directory(path, O_RDONLY);
      auto readable = static_cast<bool>(opened);
      if (!opened && errno == EACCES)
        opened = open_directory(path, O_PATH);
      x.absent = !opened && errno == ENOENT;
      if (!opened && !x.absent)
        fail_to_open_directory(scope.path, errno);
      struct stat st {};
      if (opened && ::fstat(opened.get(), &st) == 0) {
        saved_entry seen;
        describe(st, seen);
        x.metadata = seen.metadata;
        if (readable)
          x.metadata.attributes = read_attributes(opened.get(), path);
      }
      scope.ancestors.push_back(std::move(x));
    }
  }

  saved_entry& add_entry(const std::string& name, uint32_t parent) {
    check_stopped(stop_);
    if (result_.entries.size() >= limits_.max_entries)
      throw trouble{ec::too_large,
                    "the scope has more than " + std::to_string(limits_.max_entries) + " files and directories ('" +
                      result_.scopes.back().path + "' has at least " +
                      std::to_string(result_.entries.size() - result_.scopes.back().top) +
                      "); reduce the scope or raise snapshots.max-files",
                    false};
    auto& x = result_.entries.emplace_back();
    x.name = name;
    x.parent = parent;
    return x;
  }

  /// A node's tag is the number of its entry.
  bool skip(node& at) override {
    at.tag = result_.entries.size();
    add_entry(at.name, at.parent != nullptr ? static_cast<uint32_t>(at.parent->tag) : no_entry);
    return false;
  }

  bool visit(node& at) override {
    const auto& path = at.path;
    auto& x = result_.entries[at.tag];
    describe(at.status, x);
    switch (x.kind) {
    case captured_kind::directory:
      if (x.device == store_device_ && x.inode == store_inode_)
        refuse_store(path);
      return true;
    case captured_kind::symlink:
      try {
        x.target = read_target(at.directory, at.name, path);
      } catch (const trouble&) {
        if (!is_rescan_) // there, the empty target shows that the link has changed
          throw;
      }
      break;
    case captured_kind::socket:
      note(result_, "'" + path + "' is a socket: skipped");
      break;
    case captured_kind::device:
      if (::geteuid() != 0 && !is_rescan_)
        throw trouble{ec::invalid, "'" + path + "' is a device: only a node that runs as root can capture it", false};
      break;
    default:
      break;
    }
    if (!is_further_link(static_cast<uint32_t>(at.tag), at.status) && x.kind == captured_kind::file)
      add_bytes(at.status, path);
    return false;
  }

  void failed(node& x, step at, int error) override {
    const auto& path = x.path;
    if (at == step::depth)
      throw trouble{ec::too_large,
                    "'" + path + "' is nested too deeply: a scope may have " + std::to_string(max_scope_depth) +
                      " levels of directories",
                    false};
    const auto has_vanished = error == ENOENT || error == ENOTDIR || error == ELOOP;
    if (has_vanished && is_rescan_)
      return;
    if (has_vanished)
      throw tree_changed{path};
    fail(at == step::stat ? "stat" : at == step::open ? "open" : "list", path, error);
  }

  bool is_further_link(uint32_t number, const struct stat& st) {
    if (st.st_nlink < 2)
      return false;
    auto [found, is_first] = links_.try_emplace({st.st_dev, st.st_ino}, number);
    if (is_first) {
      links_missing_[number] = static_cast<int64_t>(st.st_nlink) - 1;
      return false;
    }
    result_.entries[number].link_of = found->second;
    --links_missing_[found->second];
    return true;
  }

  void add_bytes(const struct stat& st, const std::string& path) {
    result_.bytes += std::min<uint64_t>(static_cast<uint64_t>(st.st_size), static_cast<uint64_t>(st.st_blocks) * 512);
    if (result_.bytes > limits_.max_bytes)
      throw trouble{ec::too_large,
                    "the scope has more than " + std::to_string(limits_.max_bytes >> 20) + " MB of content (at least " +
                      std::to_string((result_.bytes + (1 << 20) - 1) >> 20) + " MB up to '" + path +
                      "'); reduce the scope or raise snapshots.max-mb",
                    false};
  }

  struct identity_hash {
    size_t operator()(const std::pair<uint64_t, uint64_t>& x) const {
      return x.first * 0x9E3779B97F4A7C15ULL ^ x.second;
    }
  };

  const root_set& roots_;
  const snapshot_limits& limits_;
  const std::string& store_;
  const std::function<bool()>& stop_;
  bool is_rescan_ = false;
  uint64_t store_device_ = 0;
  uint64_t store_inode_ = 0;
  manifest result_;
  std::unordered_map<std::pair<uint64_t, uint64_t>, uint32_t, identity_hash> links_; // the first entry of an inode
  std::map<uint32_t, int64_t> links_missing_;
};

} // namespace

void note(manifest& x, const std::string& sentence) {
  if (x.notes.size() < max_notes)
    x.notes.push_back(sentence);
}

manifest scan(const root_set& roots, const std::vector<std::string>& paths, const snapshot_limits& limits,
              const std::string& store, const std::function<bool()>& stop) {
  return scanner{roots, limits, store, stop}.run(paths);
}

manifest rescan(const root_set& roots, const std::vector<std::string>& scopes, snapshot_limits limits,
                const std::string& store) {
  constexpr uint64_t growth = 10;
  const std::function<bool()> never = [] { return false; };
  limits.max_bytes = UINT64_MAX;
  limits.max_entries *= growth;
  return scanner{roots, limits, store, never}.run_again(scopes);
}

} // namespace overwatch::snapshots
