#include "runtime/tasks/maintenance/rotation.hpp"

#include "config/text/glob.hpp"
#include "config/text/path_text.hpp"
#include "runtime/tasks/maintenance/compression.hpp"
#include "runtime/tasks/maintenance/details_file.hpp"
#include "runtime/tasks/maintenance/log_content.hpp"
#include "runtime/tasks/maintenance/own_rotations.hpp"
#include "runtime/tasks/maintenance/places.hpp"
#include "runtime/tasks/maintenance/rotation_marks.hpp"
#include "runtime/tasks/maintenance/rotation_names.hpp"
#include "runtime/tasks/maintenance/rule_places.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

namespace overwatch::maintenance {

namespace {

// How often a copy is continued because its writer went on meanwhile; then what is still missing is said.
constexpr int max_continuations = 100;

// Whoever may write to a directory of logs may give any file of its file system a name there.
constexpr const char* another_name = "it has another hard link, which would be truncated too";

uint64_t space_of(const struct stat& st) { return static_cast<uint64_t>(st.st_blocks) * 512; }

/// Gives a file the owner, mode and times of another. Only root may give files away: the others keep their own.
void take_metadata(int fd, const struct stat& from) {
  if (::fchown(fd, from.st_uid, from.st_gid) != 0)
    errno = 0;
  ::fchmod(fd, from.st_mode & 07777);
  const struct timespec times[2] = {from.st_atim, from.st_mtim};
  ::futimens(fd, times);
}

/// One rule at work in its directory. A dry run takes the same decisions.
class rotator {
public:
  rotator(const std::string& name, const rotation_rule& rule, int directory, const action_environment& environment,
          action_result& result)
    : name_{name}, rule_{rule}, pattern_{rule.glob}, directory_{directory}, environment_{environment}, result_{result},
      how_{packing_of(rule.compress)}, names_{snapshots::names_in(directory, rule.path)},
      own_{directory, names_, {rule.path, rule.max_files, environment.lines.directory(), !environment.dry_run}} {}

  void run() {
    for (const auto& file : names_) {
      if (environment_.stopping())
        throw stopped{};
      if (!is_archive(file) && !is_partial(file) && pattern_.matches_name(file))
        look_at(file);
    }
    if (how_ != packing::none)
      pack_old_ones();
  }

  boost::json::object to_json() const {
    return {{"rule", name_}, {"path", rule_.path}, {"seen", seen_}, {"rotated", rotated_}, {"packed", packed_}};
  }

private:
  static std::string partial(const std::string& file) { return "." + file + ".partial"; }
  static bool is_partial(const std::string& file) { return file.front() == '.' && file.find(".partial") != file.npos; }

  // -- rotating ---------------------------------------------------------------------

  void look_at(const std::string& file) {
    struct stat st {};
    if (::fstatat(directory_, file.c_str(), &st, AT_SYMLINK_NOFOLLOW) != 0 || S_ISDIR(st.st_mode))
      return;
    if (!S_ISREG(st.st_mode))
      return leave(file, S_ISLNK(st.st_mode) ? "a symbolic link: links are not followed" : "not a regular file");
    ++seen_;
    if (st.st_nlink > 1)
      return leave(file, another_name);
    if (!is_due(file, st))
      return;
    environment_.progress(0.5, name_ + ": " + file);
    const auto& taken = own_.taken_by_others(file);
    for (auto number : taken)
      if (number <= rule_.max_files)
        leave(file + "." + std::to_string(number), "not created by rotation: its number is skipped");
    auto target = rotated_name{file, first_place(taken), rule_.method == "copytruncate" ? ending_of(how_) : ""};
    int error =
      rule_.method == "copytruncate" ? copy_and_cut(file, st, target, taken) : rename(file, st, target, taken);
    if (error == ECANCELED)
      throw stopped{};
    if (error != 0)
      return leave(file, reason_of(error));
    ++rotated_;
    own_.files()[file].push_back({environment_.dry_run ? file : target.text(), target});
    tell(file, environment_.dry_run ? "would rotate" : "rotated", static_cast<uint64_t>(st.st_size), target.text());
  }

  bool is_due(const std::string& file, const struct stat& st) const {
    auto size = static_cast<uint64_t>(st.st_size);
    auto wanted = std::max<uint64_t>(1, uint64_t{rule_.max_mb} << 20);
    if (size < wanted)
      return false;
    owned_fd log{::openat(directory_, file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
    return !log || content_of(log.get(), start_of(log.get(), size), size, wanted) >= wanted;
  }

  int rename(const std::string& file, const struct stat& st, const rotated_name& target,
             const std::set<unsigned>& taken) {
    if (int error = shift(file, taken); error != 0 || environment_.dry_run)
      return error;
    if (can_be_marked(directory_, file))
      if (int error = mark(directory_, file); error != 0)
        return error;
    if (int error = move(file, target.text()); error != 0)
      return error;
    // For writers that open their file without making it. Who was faster has made one already.
    owned_fd fresh{::openat(directory_, file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600)};
    if (!fresh)
      return errno == EEXIST ? 0 : errno;
    if (::fchown(fresh.get(), st.st_uid, st.st_gid) != 0)
      errno = 0;
    return ::fchmod(fresh.get(), st.st_mode & 07777) == 0 ? 0 : errno;
  }

  int copy_and_cut(const std::string& file, const struct stat& st, const rotated_name& target,
                   const std::set<unsigned>& taken) {
    if (environment_.dry_run)
      return shift(file, taken);
    owned_fd log{::openat(directory_, file.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
    struct stat opened {};
    if (!log || ::fstat(log.get(), &opened) != 0)
      return errno;
    if (opened.st_ino != st.st_ino || opened.st_nlink > 1)
      return EBUSY; // something else has taken its place meanwhile
    auto copy = partial(file);
    owned_fd out;
    if (int error = make_copy(log.get(), copy_of::live_log, copy, st, out); error != 0)
      return error;
    int error = shift(file, taken);
    if (error == 0)
      error = move(copy, target.text());
    if (error == 0 && ::fsync(directory_) != 0) // the copy has its name for good before the original is cut
      error = errno;
    if (error == 0)
      error = cut(file, log.get(), out.get());
    else
      ::unlinkat(directory_, copy.c_str(), 0);
    struct stat packed {};
    if (error == 0 && ::fstat(out.get(), &packed) == 0 && space_of(st) > space_of(packed))
      result_.freed_bytes += space_of(st) - space_of(packed);
    return error;
  }

  enum class copy_of : uint8_t { live_log, rotated_file };

  /// Packs what a log has, from its first line on, into the new file `copy`. Of a live log only whole lines.
  int make_copy(int log, copy_of source, const std::string& copy, const struct stat& st, owned_fd& out) {
    ::unlinkat(directory_, copy.c_str(), 0); // of a run that was killed
    out = owned_fd{::openat(directory_, copy.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600)};
    if (!out)
      return errno;
    const auto start = start_of(log, static_cast<uint64_t>(st.st_size));
    ::lseek(log, static_cast<off_t>(start), SEEK_SET);
    const auto end = source == copy_of::live_log ? end_of_lines(log, start) : std::optional<uint64_t>{UINT64_MAX};
    int error = end ? pack(log, *end, out.get(), how_, [this] { return !environment_.stopping(); }) : errno;
    if (error == 0) {
      mark(out.get()); // where there are no marks, names have to do
      take_metadata(out.get(), st);
    } else {
      ::unlinkat(directory_, copy.c_str(), 0);
    }
    return error;
  }

  /// Empties the log once the copy has all of it. What was written since the copy ended becomes one more packed part
  /// behind it: readers of both formats take several for one.
  int cut(const std::string& file, int log, int out) {
    for (int i = 0;; ++i) {
      const auto copied = static_cast<uint64_t>(::lseek(log, 0, SEEK_CUR));
      const auto end = end_of_lines(log, copied);
      if (!end)
        return errno;
      if (*end == copied || i == max_continuations) {
        if (*end != copied)
          leave(file, "written faster than it could be copied: the last lines before truncation may be missing");
        return ::ftruncate(log, 0) == 0 ? 0 : errno;
      }
      if (int error = pack(log, *end, out, how_, [this] { return !environment_.stopping(); }); error != 0)
        return error;
    }
  }

  int shift(const std::string& file, const std::set<unsigned>& taken) {
    auto& own = own_.files()[file];
    std::vector<rotated_name> places;
    for (const auto& x : own)
      places.push_back(x.place);
    for (const auto& step : make_room(places, taken, rule_.max_files)) {
      auto moved = std::find_if(own.begin(), own.end(), [&](const auto& x) { return x.place.text() == step.from; });
      struct stat st {};
      if (::fstatat(directory_, step.from.c_str(), &st, AT_SYMLINK_NOFOLLOW) != 0 || S_ISDIR(st.st_mode))
        continue;
      if (!step.to.empty()) {
        if (int error = environment_.dry_run ? 0 : move(step.from, step.to); error != 0)
          return error;
        tell(step.from, environment_.dry_run ? "would rename" : "renamed", static_cast<uint64_t>(st.st_size), step.to);
        moved->place = *parse_rotated(step.to);
        moved->name = environment_.dry_run ? step.from : step.to;
        continue;
      }
      if (!environment_.dry_run && ::unlinkat(directory_, step.from.c_str(), 0) != 0)
        return errno;
      own.erase(moved);
      ++result_.removed;
      result_.freed_bytes += st.st_nlink == 1 ? space_of(st) : 0;
      tell(step.from, environment_.dry_run ? "would remove" : "removed", static_cast<uint64_t>(st.st_size));
    }
    return 0;
  }

  /// A rename that replaces nothing, whoever makes files here at the same time.
  int move(const std::string& from, const std::string& to) {
    if (::renameat2(directory_, from.c_str(), directory_, to.c_str(), RENAME_NOREPLACE) == 0)
      return 0;
    if (errno != EINVAL && errno != ENOSYS)
      return errno;
    struct stat st {}; // a file system without that
    if (::fstatat(directory_, to.c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0)
      return EEXIST;
    return ::renameat(directory_, from.c_str(), directory_, to.c_str()) == 0 ? 0 : errno;
  }

  // -- packing ----------------------------------------------------------------------

  /// Packs rotated files but the newest of each, which a writer may still have open.
  void pack_old_ones() {
    for (const auto& [log, files] : own_.files()) {
      if (!pattern_.matches_name(log))
        continue;
      auto newest = first_place(own_.taken_by_others(log));
      for (const auto& x : files) {
        if (x.place.number == newest || !x.place.ending.empty())
          continue;
        environment_.progress(0.8, name_ + ": compressing " + x.name);
        int error = pack_one(x);
        if (error == ECANCELED)
          throw stopped{};
        if (error != 0)
          leave(x.name, "compression failed: " + reason_of(error));
      }
    }
  }

  int pack_one(const own_file& file) {
    struct stat st {};
    owned_fd in{::openat(directory_, file.name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
    if (!in && errno == ENOENT)
      return 0; // somebody was faster
    if (!in || ::fstat(in.get(), &st) != 0)
      return errno;
    if (!S_ISREG(st.st_mode))
      return 0;
    auto target = file.place.text() + ending_of(how_);
    if (environment_.dry_run) {
      ++packed_;
      tell(file.name, "would pack", static_cast<uint64_t>(st.st_size), target);
      return 0;
    }
    auto copy = partial(target);
    owned_fd out;
    if (int error = make_copy(in.get(), copy_of::rotated_file, copy, st, out); error != 0)
      return error;
    int error = move(copy, target);
    if (error == 0 && ::fsync(directory_) != 0)
      error = errno;
    if (error != 0) {
      ::unlinkat(directory_, copy.c_str(), 0);
      return error;
    }
    struct stat packed {};
    if (::unlinkat(directory_, file.name.c_str(), 0) == 0 && ::fstat(out.get(), &packed) == 0) {
      ++packed_;
      result_.freed_bytes += space_of(st) > space_of(packed) ? space_of(st) - space_of(packed) : 0;
      tell(file.name, "packed", static_cast<uint64_t>(packed.st_size), target);
    }
    return 0;
  }

  /// `to`: the name that it has now, or would have.
  void tell(const std::string& file, const char* did, uint64_t bytes, const std::string& to = {}) {
    boost::json::object line{{"action", "rotate_logs"},
                             {"rule", name_},
                             {"path", path_to_text(rule_.path + "/" + file)},
                             {"did", did},
                             {"bytes", bytes}};
    if (!to.empty())
      line["to"] = path_to_text(rule_.path + "/" + to);
    environment_.lines.add(line);
  }

  void leave(const std::string& file, const std::string& why) {
    result_.leave(rule_.path + "/" + file, why);
    environment_.lines.add({{"action", "rotate_logs"},
                            {"rule", name_},
                            {"path", path_to_text(rule_.path + "/" + file)},
                            {"did", "left"},
                            {"why", why}});
  }

  const std::string& name_;
  const rotation_rule& rule_;
  const glob_pattern pattern_;
  int directory_;
  const action_environment& environment_;
  action_result& result_;
  packing how_;
  std::vector<std::string> names_; // in the directory when the rule began, sorted
  own_rotations own_;
  uint64_t seen_ = 0;
  uint64_t rotated_ = 0;
  uint64_t packed_ = 0;
};

} // namespace

void rotate_logs(const std::map<std::string, rotation_rule>& rules, const std::vector<std::string>& roots,
                 const identity& spared, const action_environment& environment, action_result& result) {
  if (rules.empty())
    return result.skip("log files", "no rule is configured under maintenance.rotate");
  auto& all = result.details["rules"].emplace_array();
  work_in_places(rules, roots, spared, result, [&](const auto& name, const auto& rule, auto& directory) {
    rotator one{name, rule, directory.get(), environment, result};
    try {
      one.run();
    } catch (const snapshots::trouble& problem) {
      result.leave(rule.path, problem.what());
    }
    all.push_back(one.to_json());
  });
}

} // namespace overwatch::maintenance
