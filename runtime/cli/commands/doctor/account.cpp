#include "runtime/cli/commands/doctor/account.hpp"

#include <array>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace overwatch::cli::doctor {

namespace {

constexpr size_t entry_bytes = 16 * 1024; // of a line in the list of users

} // namespace

account account_of(uid_t user, gid_t group) {
  std::array<char, entry_bytes> buffer{};
  passwd entry{};
  passwd* found = nullptr;
  const auto known = getpwuid_r(user, &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr;
  return {user, group, known ? found->pw_name : "user " + std::to_string(user)};
}

std::optional<account> account_named(const char* name) {
  std::array<char, entry_bytes> buffer{};
  passwd entry{};
  passwd* found = nullptr;
  if (getpwnam_r(name, &entry, buffer.data(), buffer.size(), &found) != 0 || found == nullptr)
    return std::nullopt;
  return account{found->pw_uid, found->pw_gid, name};
}

std::optional<account> owner_of(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? std::optional{account_of(status.st_uid, status.st_gid)} : std::nullopt;
}

bool become(const account& who) {
  return ::initgroups(who.name.c_str(), who.group) == 0 && ::setgid(who.group) == 0 && ::setuid(who.user) == 0;
}

} // namespace overwatch::cli::doctor
