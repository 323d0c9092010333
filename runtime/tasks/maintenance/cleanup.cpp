#include "runtime/tasks/maintenance/cleanup.hpp"

#include "config/fs/directory_walker.hpp"
#include "config/text/path_text.hpp"
#include "runtime/tasks/maintenance/cleanup_choice.hpp"
#include "runtime/tasks/maintenance/details_file.hpp"
#include "runtime/tasks/maintenance/rule_places.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>

namespace overwatch::maintenance {

namespace {

constexpr uint64_t entries_per_report = 2000;
constexpr double half_way_entries = 50'000; // nobody knows how many there are: the share only comes close to all

timestamp time_of(const struct timespec& x) {
  return timestamp{std::chrono::seconds{x.tv_sec} + std::chrono::microseconds{x.tv_nsec / 1000}};
}

struct counts {
  uint64_t seen = 0;
  uint64_t matched = 0;
  uint64_t removed = 0;
  uint64_t freed_bytes = 0;
  uint64_t too_young = 0;
  uint64_t too_small = 0;
  uint64_t among_newest = 0;
  uint64_t vanished = 0;
};

/// One rule at work. Walks twice when it keeps the newest files: first it learns which those are.
class cleaner : directory_walker {
public:
  cleaner(const std::string& name, const cleanup_rule& rule, const identity& spared,
          const action_environment& environment, action_result& result)
    : directory_walker{{max_depth + 1, false, mount_points::refuse}}, name_{name}, rule_{rule}, pattern_{rule.glob},
      spared_{spared}, environment_{environment}, result_{result}, newest_{rule.keep_newest} {}

  void run(const owned_fd& top) {
    if (rule_.keep_newest > 0) {
      looking_ = true;
      walk(top.get(), ".", "");
      looking_ = false;
    }
    walk(top.get(), ".", "");
  }

  boost::json::object to_json() const {
    return {
      {"rule", name_},
      {"path", rule_.path},
      {"seen", counts_.seen},
      {"matched", counts_.matched},
      {"removed", counts_.removed},
      {"freed_bytes", counts_.freed_bytes},
      {"kept",
       {{"too_young", counts_.too_young}, {"too_small", counts_.too_small}, {"among_newest", counts_.among_newest}}},
      {"vanished", counts_.vanished}};
  }

private:
  /// The tag of a directory counts the entries that stay in it.
  bool skip(node& x) override {
    if (x.parent == nullptr)
      return false;
    if (environment_.stopping())
      throw stopped{};
    ++x.parent->tag;
    return false;
  }

  bool visit(node& x) override {
    const auto& st = x.status;
    if (identity{st.st_dev, st.st_ino} == spared_) {
      leave(x.path, own_data);
      return false;
    }
    if (S_ISDIR(st.st_mode))
      return true;
    report();
    if (!matches(rule_, pattern_, x.path))
      return false;
    if (!S_ISREG(st.st_mode))
      leave(x.path, S_ISLNK(st.st_mode) ? "a symbolic link: only regular files are removed"
                                        : "a socket, pipe or device: only regular files are removed");
    else if (visit_file(x.directory, x.name, {x.path, static_cast<uint64_t>(st.st_size), time_of(st.st_mtim), came(st)},
                        st))
      --x.parent->tag;
    return false;
  }

  void finished(node& x) override {
    if (x.parent != nullptr && x.tag == 0 && remove_empty(x))
      --x.parent->tag;
  }

  void failed(node& x, step at, int error) override {
    if (at == step::depth)
      leave(x.path, "deeper than " + std::to_string(max_depth) + " levels");
    else if (give_up(x.path, error) && x.parent != nullptr)
      --x.parent->tag;
  }

  /// True when the file is gone, or would be.
  bool visit_file(int directory, const std::string& name, const seen_file& file, const struct stat& st) {
    if (looking_) {
      newest_.add(file);
      return false;
    }
    ++counts_.matched;
    switch (choose(rule_, file, newest_, environment_.time)) {
    case choice::too_young:
      ++counts_.too_young;
      return false;
    case choice::too_small:
      ++counts_.too_small;
      return false;
    case choice::among_newest:
      ++counts_.among_newest;
      return false;
    case choice::remove:
      break;
    }
    if (!environment_.dry_run && ::unlinkat(directory, name.c_str(), 0) != 0)
      return give_up(file.path, errno);
    // Another name of the same file keeps its space.
    count(file.path, st.st_nlink == 1 ? static_cast<uint64_t>(st.st_blocks) * 512 : 0);
    return true;
  }

  bool remove_empty(const node& x) {
    // Its time was read before its entries were removed.
    if (looking_ || rule_.directories != "remove-empty" || came(x.status) > environment_.time - rule_.older_than)
      return false;
    if (!environment_.dry_run && ::unlinkat(x.directory, x.name.c_str(), AT_REMOVEDIR) != 0)
      return errno == ENOTEMPTY ? false : give_up(x.path, errno);
    count(x.path + "/", 0);
    return true;
  }

  timestamp came(const struct stat& st) const {
    return came_at(time_of(st.st_mtim), time_of(st.st_ctim), environment_.time);
  }

  void count(const std::string& path, uint64_t bytes) {
    ++counts_.removed;
    ++result_.removed;
    counts_.freed_bytes += bytes;
    result_.freed_bytes += bytes;
    environment_.lines.add({{"action", "cleanup"},
                            {"rule", name_},
                            {"path", path_to_text(rule_.path + "/" + path)},
                            {"did", environment_.dry_run ? "would remove" : "removed"},
                            {"bytes", bytes}});
  }

  /// True when it was not there any more.
  bool give_up(const std::string& path, int error) {
    if (error == ENOENT) {
      ++counts_.vanished;
      return true;
    }
    leave(path, reason_of(error));
    return false;
  }

  void leave(const std::string& path, const std::string& why) {
    if (looking_)
      return; // the second walk finds it again
    auto whole = path.empty() ? rule_.path : rule_.path + "/" + path;
    result_.leave(whole, why);
    environment_.lines.add(
      {{"action", "cleanup"}, {"rule", name_}, {"path", path_to_text(whole)}, {"did", "left"}, {"why", why}});
  }

  void report() {
    if (!looking_)
      ++counts_.seen;
    if (++steps_ % entries_per_report == 0)
      environment_.progress(1 - half_way_entries / (half_way_entries + static_cast<double>(steps_)),
                            name_ + ": " + std::to_string(steps_) + " files scanned, " +
                              std::to_string(counts_.removed) +
                              (environment_.dry_run ? " would be removed" : " removed"));
  }

  const std::string& name_;
  const cleanup_rule& rule_;
  const glob_pattern pattern_;
  const identity& spared_;
  const action_environment& environment_;
  action_result& result_;
  newest_files newest_;
  bool looking_ = false;
  uint64_t steps_ = 0;
  counts counts_;
};

} // namespace

void clean_up(const std::map<std::string, cleanup_rule>& rules, const std::vector<std::string>& roots,
              const identity& spared, const action_environment& environment, action_result& result) {
  if (rules.empty())
    return result.skip("files", "no rule is configured under maintenance.cleanup");
  auto& all = result.details["rules"].emplace_array();
  work_in_places(rules, roots, spared, result, [&](const auto& name, const auto& rule, auto& directory) {
    cleaner one{name, rule, spared, environment, result};
    try {
      one.run(directory);
    } catch (const stopped&) {
      all.push_back(one.to_json());
      throw;
    }
    all.push_back(one.to_json());
  });
}

} // namespace overwatch::maintenance
