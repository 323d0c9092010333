#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

namespace overwatch::http {

/// What an account of the node's machine may do without an access key.
struct account_rights {
  bool is_trusted = false;  ///< it gets `http.loopback-role`; otherwise it counts as a remote client
  bool is_confined = false; ///< it is never admin
};

/// Decides the rights of local accounts. A `user` of none stands for a connection whose owner is unknown. It is
/// confined if any account is. Thread-safe.
class account_policy {
public:
  virtual ~account_policy() = default;

  /// May block, because it reads the user database.
  virtual account_rights rights_of(std::optional<uid_t> user) = 0;

  /// Never blocks. Nothing: call `rights_of`.
  virtual std::optional<account_rights> cached_rights_of(std::optional<uid_t> user) = 0;

  /// Tells an account that is not trusted how to get access. May block.
  virtual std::string refusal_of(std::optional<uid_t> user) const = 0;
};

} // namespace overwatch::http
