#include "runtime/local_accounts.hpp"

#include "config/settings/settings.hpp"
#include "runtime/platform/system/process_launch.hpp"

#include <grp.h>
#include <pwd.h>

#include <algorithm>
#include <cerrno>
#include <format>
#include <fstream>
#include <limits>

namespace overwatch {

namespace {

constexpr size_t max_cached_accounts = 1'024;
constexpr size_t usual_account_entry_bytes = size_t{16} << 10;
constexpr size_t max_account_entry_bytes = size_t{16} << 20; // that of a group lists its members

// Nothing if the user database lacks the id, as is common in containers.
template <class Entry, class Id>
std::optional<std::string> account_name(Id id, int (*look_up)(Id, Entry*, char*, size_t, Entry**), char* Entry::*name) {
  for (auto size = usual_account_entry_bytes; size <= max_account_entry_bytes; size *= 2) {
    std::vector<char> buffer(size);
    Entry entry{};
    Entry* found = nullptr;
    if (look_up(id, &entry, buffer.data(), buffer.size(), &found) != ERANGE)
      return found != nullptr ? std::optional<std::string>{entry.*name} : std::nullopt;
  }
  return std::nullopt;
}

std::optional<std::string> name_of_local_user(uid_t user) { return account_name(user, ::getpwuid_r, &passwd::pw_name); }

// See user_namespaces(7). A kernel without them has no map.
std::optional<uid_t> read_overflow_id() {
  constexpr uid_t usual = 65'534;
  uid_t inside = 0;
  uid_t outside = 0;
  uid_t count = 0;
  std::ifstream map{"/proc/self/uid_map"};
  if (!map || (map >> inside >> outside >> count && count == std::numeric_limits<uid_t>::max()))
    return std::nullopt;
  uid_t id = 0;
  return std::ifstream{"/proc/sys/kernel/overflowuid"} >> id ? id : usual;
}

} // namespace

local_accounts::local_accounts(const settings& config, identity node)
  : node_{node}, overflow_id_{read_overflow_id()}, listed_{config.http.trusted_users} {
  confine_users_of(config);
}

void local_accounts::confine_users_of(const settings& config) {
  if (node_.user != 0)
    return; // only root can start a program as another user
  const std::scoped_lock lock{mutex_};
  for (const auto& [name, command] : config.commands)
    confined_.insert(command.user);
  for (const auto& [name, server] : config.mcp)
    confined_.insert(server.user);
  confined_.erase("");
  cache_.clear();
}

std::optional<http::account_rights> local_accounts::cached_rights_of(std::optional<uid_t> user) {
  user = unless_shared(user);
  if (user == uid_t{0} || user == node_.user)
    return http::account_rights{.is_trusted = true};
  const std::scoped_lock lock{mutex_};
  const auto found = cache_.find(user);
  if (found == cache_.end() || found->second.until <= std::chrono::steady_clock::now())
    return std::nullopt;
  return found->second.rights;
}

http::account_rights local_accounts::rights_of(std::optional<uid_t> user) {
  user = unless_shared(user);
  if (const auto cached = cached_rights_of(user))
    return *cached;
  std::unique_lock lock{mutex_};
  const auto confined = confined_;
  lock.unlock();
  http::account_rights rights;
  rights.is_confined = std::ranges::any_of(confined, [&](const std::string& name) {
    const auto found = find_user(name);
    return found && found->user != node_.user && (!user || found->user == *user);
  });
  rights.is_trusted = (user && rights.is_confined) || is_listed_or_member(user);
  lock.lock();
  if (cache_.size() >= max_cached_accounts)
    cache_.clear();
  if (rights.is_trusted && confined == confined_) // a reload may have confined the user meanwhile
    cache_[user] = {.rights = rights, .until = std::chrono::steady_clock::now() + cache_time};
  return rights;
}

std::optional<std::string> local_accounts::own_group() const {
  const auto name = account_name(node_.group, ::getgrgid_r, &group::gr_name);
  return name == name_of_local_user(node_.user) && node_.user != overflow_id_ ? name : std::nullopt;
}

bool local_accounts::is_listed_or_member(std::optional<uid_t> user) const {
  if (std::ranges::contains(listed_, "*"))
    return true;
  if (!user)
    return false;
  const auto is_user = [&](const std::string& entry) {
    const auto found = entry.empty() ? std::nullopt : find_user(entry);
    return found ? found->user == *user : entry == std::to_string(*user);
  };
  if (std::ranges::any_of(listed_, is_user))
    return true;
  const auto account = name_of_local_user(*user).and_then(find_user);
  return account && std::ranges::contains(account->groups, node_.group) && own_group();
}

std::string local_accounts::refusal_of(std::optional<uid_t> user) const {
  constexpr std::string_view key_fix = "create one as root or as the node's user with `overwatch access create NAME "
                                       "--role ROLE`, and send it as `Authorization: Bearer KEY` or in OVERWATCH_KEY";
  if (!user)
    return std::format("the node cannot determine which local user opened this connection. Use an access key: {}. To "
                       "trust every local connection, set http.trusted-users to [\"*\"]",
                       key_fix);
  if (user == overflow_id_)
    return std::format("the node's user namespace shows every account that it does not map as the id {}, so this id "
                       "cannot be trusted. Run the node and this client under another id that is mapped there, or use "
                       "an access key: {}",
                       *user, key_fix);
  const auto node_group = own_group();
  const auto name = name_of_local_user(*user);
  const auto user_text = name.value_or(std::to_string(*user));
  // The group of root gives access to much more than the node.
  const auto fix =
    name && node_group && node_.group != 0
      ? std::format("to the node's group (`sudo usermod -aG {} {}`) or to http.trusted-users", *node_group, user_text)
      : "to http.trusted-users";
  return std::format("the local user {} is not trusted. Add it {}, or use an access key: {}", user_text, fix, key_fix);
}

} // namespace overwatch
