#pragma once

#include <optional>
#include <string>
#include <sys/types.h>

namespace overwatch::cli::doctor {

/// A user of this machine.
struct account {
  uid_t user = 0;
  gid_t group = 0;
  std::string name;
};

/// `user 123` when he has no name.
account account_of(uid_t user, gid_t group);

std::optional<account> account_named(const char* name);

/// Of a file; nothing when it is not there.
std::optional<account> owner_of(const std::string& path);

/// Gives this process his rights, for good. Needs root.
bool become(const account& who);

} // namespace overwatch::cli::doctor
