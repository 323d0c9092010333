#include "config/fs/owned_fd.hpp"
#include "config/text/glob.hpp"
#include "config/text/strings.hpp"
#include "runtime/monitoring/monitors/file_content.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/path_probe.hpp"
#include "runtime/monitoring/monitors/paths.hpp"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <ranges>
#include <sstream>

namespace overwatch::monitors {

namespace {

// A line appears once, but its alert must outlast the confirming checks and a receiver's `group-wait`.
constexpr std::chrono::minutes forbidden_line_counts_for{5};
constexpr size_t account_entry_bytes = 256 * 1024; // a group lists its members

/// The options of a monitor. Empty members require nothing.
struct file_expectations {
  std::optional<mode_t> mode;
  std::string owner;
  std::string group;
  std::string sha256;
  std::string absent_text;
  int64_t least_bad_checks = 2; ///< after a forbidden line
};

/// What the checks of one path keep.
struct file_memory {
  file_checksum checksum;
  std::optional<appended_text_search> search;
  std::chrono::steady_clock::time_point bad_until;
  int64_t bad_checks_left = 0;
  time_t new_since = 0; ///< a file that was created since then is searched from its start; 0: none is
};

std::string octal_file_mode(mode_t mode) {
  std::ostringstream out;
  out << std::oct << '0' << mode;
  return out.str();
}

// Empty if `wanted` is empty, the id or its name. Otherwise the name, or the id if it has none.
template <class Entry, class Id, class Find>
std::string other_file_account(const std::string& wanted, Id id, Find find, char* Entry::*name) {
  if (wanted.empty() || wanted == std::to_string(id))
    return {};
  std::string buffer(account_entry_bytes, '\0');
  Entry entry{};
  Entry* found = nullptr;
  find(id, &entry, buffer.data(), buffer.size(), &found);
  const auto actual = found == nullptr ? std::to_string(id) : std::string{entry.*name};
  return actual == wanted ? std::string{} : actual;
}

std::vector<std::string> wrong_file_attributes(const file_expectations& expected, const struct stat& status) {
  std::vector<std::string> result;
  if (const mode_t mode = status.st_mode & ALLPERMS; expected.mode && mode != *expected.mode)
    result.push_back("has the mode " + octal_file_mode(mode) + ", expected " + octal_file_mode(*expected.mode));
  if (auto owner = other_file_account(expected.owner, status.st_uid, ::getpwuid_r, &passwd::pw_name); !owner.empty())
    result.push_back("has the owner " + owner + ", expected " + expected.owner);
  if (auto name = other_file_account(expected.group, status.st_gid, ::getgrgid_r, &group::gr_name); !name.empty())
    result.push_back("has the group " + name + ", expected " + expected.group);
  return result;
}

// A rotated log that begins to match a pattern is not new.
bool was_file_created_since(int fd, time_t since) {
  struct statx status {};
  return since != 0 && (::statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &status) != 0 ||
                        (status.stx_mask & STATX_BTIME) == 0 || status.stx_btime.tv_sec >= since);
}

/// One check of one path.
struct file_check {
  std::string path;
  std::shared_ptr<const file_expectations> expected;
  std::shared_ptr<file_memory> memory;
  std::chrono::steady_clock::time_point deadline;
  bool is_match = false;

  std::optional<probe_finding> operator()() const {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0)
      return missing(errno);
    constexpr double bytes_per_mb = 1024 * 1024;
    const auto age_s = std::max(0.0, std::difftime(std::time(nullptr), status.st_mtime));
    probe_finding result{path,
                         {measured(monitor_kind::file, "exists", 1), measured(monitor_kind::file, "age_s", age_s),
                          measured(monitor_kind::file, "size_mb", static_cast<double>(status.st_size) / bytes_per_mb)},
                         {}};
    auto faults = wrong_file_attributes(*expected, status);
    std::string unknown;
    if (!expected->sha256.empty() || !expected->absent_text.empty()) {
      if (S_ISREG(status.st_mode))
        unknown = check_content(faults);
      else if (!is_match || !S_ISDIR(status.st_mode))
        faults.emplace_back("is not a regular file");
    }
    result.unreachable = faults.empty() && !unknown.empty();
    result.problem = faults.empty() ? unknown : path + ' ' + strings::join(faults, "; ");
    return result;
  }

  std::optional<probe_finding> missing(int error) const {
    if (error == EACCES)
      return probe_finding{path, {}, "the node's user has no permission to search the directories above " + path, true};
    if (is_match && error == ENOENT)
      return std::nullopt;
    if (error == ENOENT && !memory->search && !expected->absent_text.empty())
      memory->search.emplace(expected->absent_text, true);
    return probe_finding{path,
                         {measured(monitor_kind::file, "exists", 0)},
                         path + (error == ENOENT ? " does not exist" : std::string{": "} + std::strerror(error))};
  }

  // Returns why the content is not fully known, or nothing. No text reveals the content, because viewers see it.
  std::string check_content(std::vector<std::string>& faults) const {
    const owned_fd fd{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)};
    struct stat status {};
    if (!fd || ::fstat(fd.get(), &status) != 0)
      return errno == EACCES ? "the node's user has no permission to read " + path : unread({errno});
    std::string unknown;
    if (const auto& text = expected->absent_text; !text.empty()) {
      if (!memory->search)
        memory->search.emplace(text, was_file_created_since(fd.get(), memory->new_since));
      unknown = unread(memory->search->read(path, fd.get(), status, deadline));
      if (has_forbidden_line())
        faults.push_back("has a new line that contains \"" + text + '"');
    }
    if (expected->sha256.empty())
      return unknown;
    const auto progress = memory->checksum.read(fd.get(), status, deadline);
    if (progress.is_complete && memory->checksum.digest() != expected->sha256)
      faults.emplace_back("does not have the expected SHA-256 checksum");
    return progress.is_complete ? unknown : unread(progress);
  }

  bool has_forbidden_line() const {
    const auto now = std::chrono::steady_clock::now();
    if (memory->search->take_match()) {
      memory->bad_until = now + forbidden_line_counts_for;
      memory->bad_checks_left = expected->least_bad_checks;
    }
    return std::exchange(memory->bad_checks_left, std::max<int64_t>(memory->bad_checks_left - 1, 0)) > 0 ||
           now < memory->bad_until;
  }

  std::string unread(const content_progress& x) const {
    if (x.is_complete)
      return {};
    return path + (x.error != 0 ? std::string{" cannot be read: "} + std::strerror(x.error)
                                : " was not read to its end in time; the next check continues, or raise the timeout");
  }
};

class file_paths_probe : public path_probe {
public:
  file_paths_probe(std::string target, file_expectations expected)
    : target_{std::move(target)}, expected_{std::make_shared<const file_expectations>(std::move(expected))} {}

private:
  std::vector<place> prepare(milliseconds limit) override {
    deadline_ = std::chrono::steady_clock::now() + limit / 2;
    previous_check_ = std::exchange(this_check_, std::time(nullptr) - 1); // file times lag behind the clock
    return places_of(target_);
  }

  path_check check_of(const std::string& path, std::any& memory) override {
    if (!memory.has_value())
      memory.emplace<std::shared_ptr<file_memory>>(std::make_shared<file_memory>())->new_since = previous_check_;
    return file_check{path, expected_, std::any_cast<std::shared_ptr<file_memory>>(memory), deadline_,
                      is_pattern(target_)};
  }

  probe_finding unresponsive(const std::string& path, std::string problem) const override {
    return {path, {}, std::move(problem)};
  }

  const std::string target_;
  const std::shared_ptr<const file_expectations> expected_;
  std::chrono::steady_clock::time_point deadline_; // for reading content
  time_t previous_check_ = 0;
  time_t this_check_ = 0;
};

/// The finding of the file that was modified last, under the name of the pattern. `all` is not empty.
probe_finding newest_file_finding(const std::vector<probe_finding>& all, const std::string& pattern) {
  if (all.size() > max_resources_of_monitor) // the others were not checked
    return {pattern,
            {},
            "more than " + std::to_string(max_resources_of_monitor) + " files match; use a narrower pattern",
            true};
  // A file whose age is unknown may be the newest, so its problem is reported.
  const auto age_of = [](const probe_finding& x) {
    const auto age = std::ranges::find_if(x.values, [](const auto& y) { return y.metric == "age_s"; });
    return age == x.values.end() ? std::nullopt : age->number;
  };
  auto result = *std::ranges::min_element(std::views::reverse(all),
                                          [&](const auto& x, const auto& y) { return age_of(x) < age_of(y); });
  for (auto& value : result.values)
    value.note = result.resource_id;
  result.resource_id = pattern;
  return result;
}

/// Checks a file, or each one that matches a pattern. A pattern without a match is a failure, like a missing file.
class file_probe : public probe {
public:
  file_probe(const std::string& target, file_expectations expected, bool only_newest)
    : target_{target}, only_newest_{only_newest}, paths_{target, std::move(expected)} {}

  std::vector<probe_finding> look(milliseconds limit) override { return look_with(limit, {}); }

  std::vector<probe_finding> look_with(milliseconds limit, const early_findings& early) override {
    auto result = paths_.look_with(limit, only_newest_ ? early_findings{} : early);
    if (only_newest_ && !result.empty())
      return {newest_file_finding(result, target_)};
    if (result.empty())
      result.push_back({target_,
                        {measured(monitor_kind::file, "exists", 0)},
                        "no file that the node's user can list matches " + target_});
    return result;
  }

private:
  const std::string target_;
  const bool only_newest_;
  file_paths_probe paths_;
};

} // namespace

made_probe make_file_probe(const monitor_definition& x) {
  if (x.target.empty() || x.target.front() != '/')
    return wrong_target(x, "an absolute path, or a pattern for some: /var/backups/db.tar, /etc/ssh/*_key");
  if (auto fault = wrong_pattern(x.target); !fault.empty())
    return wrong_target(x, "a simpler pattern: " + fault);
  file_expectations expected;
  if (const auto mode = text_option(x, "mode"); !mode.empty()) {
    if (mode.size() < 3 || mode.size() > 4 || mode.find_first_not_of("01234567") != std::string::npos)
      return wrong_option(x, "mode", "three or four octal digits, such as 0640");
    expected.mode = static_cast<mode_t>(std::stoul(mode, nullptr, 8));
  }
  expected.owner = text_option(x, "owner");
  expected.group = text_option(x, "group");
  expected.sha256 = strings::lower(text_option(x, "sha256"));
  if (x.options.contains("sha256") &&
      (expected.sha256.size() != 64 || expected.sha256.find_first_not_of("0123456789abcdef") != std::string::npos))
    return wrong_option(x, "sha256", "64 hexadecimal digits, as sha256sum prints them");
  expected.absent_text = text_option(x, "absent-text");
  expected.least_bad_checks = std::max(expected.least_bad_checks, number_option(x, "failures"));
  return std::unique_ptr<probe>{
    std::make_unique<file_probe>(x.target, std::move(expected), text_option(x, "match") == "newest")};
}

} // namespace overwatch::monitors
