#pragma once

#include "http/auth/account_policy.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

struct settings;

/// The accounts of this machine that need no access key: root, the node's user, the members of its own group, and those
/// in `http.trusted-users`. The `user` of a command or MCP server is trusted too, but confined.
///
/// No id that unrelated accounts share is trusted: a group that is not named after the node's user, or the id under
/// which a user namespace shows all accounts that it does not map.
///
/// Only trust is cached, so an account that joins the group has access with its next request.
class local_accounts final : public http::account_policy {
public:
  /// For how long an account stays trusted after it has left the group.
  static constexpr std::chrono::seconds cache_time{2};

  /// The user and the group that a node runs as.
  struct identity {
    uid_t user = 0;
    gid_t group = 0;
  };

  local_accounts(const settings& config, identity node);

  /// Confines the users of a configuration. None is released: a command may outlive the configuration that started it.
  void confine_users_of(const settings& config);

  http::account_rights rights_of(std::optional<uid_t> user) override;
  std::optional<http::account_rights> cached_rights_of(std::optional<uid_t> user) override;
  std::string refusal_of(std::optional<uid_t> user) const override;

private:
  struct cached_rights {
    http::account_rights rights;
    std::chrono::steady_clock::time_point until;
  };

  std::optional<uid_t> unless_shared(std::optional<uid_t> user) const {
    return user == overflow_id_ ? std::nullopt : user;
  }
  std::optional<std::string> own_group() const;
  bool is_listed_or_member(std::optional<uid_t> user) const;

  const identity node_;
  const std::optional<uid_t> overflow_id_; // nothing if every account has an id of its own
  const std::vector<std::string> listed_;

  std::mutex mutex_; // guards the members below, and is never held while the user database is read
  std::set<std::string> confined_;
  std::map<std::optional<uid_t>, cached_rights> cache_;
};

} // namespace overwatch
