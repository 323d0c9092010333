#pragma once

#include "messages/access.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::http {

/// What a route asks of who calls it. Each row of the route table says it: without it, what follows would not fit.
enum class needs : uint8_t {
  nothing,  ///< strangers may, too: to sign in
  any_role, ///< whoever may come in at all
  viewer,
  worker,
  task_operator, ///< an operator; the route looks at the tasks when the key is limited to some (`door_limits.hpp`)
  operator_,     ///< an operator whose key is not limited to some tasks
  admin
};

/// The role that opens a route: `any`, `viewer`, ...; empty: none is needed.
std::string_view name_of(needs x);

bool permits(access_role has, needs needed);

enum class intent : uint8_t { read, change };

/// Of a request with this HTTP method.
inline intent intent_of(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS" ? intent::read : intent::change;
}

/// Who sent a request, once the door has looked at it.
struct caller {
  std::string address;             ///< of the client itself when a trusted proxy passes it on
  std::optional<access_role> role; ///< none: a stranger
  std::optional<access_key> key;   ///< none: a program on this machine, or anybody in an open cluster
  std::string session;             ///< the secret of its cookie; empty: none
  std::string cookie;              ///< name of the cookie that a session has here
  bool encrypted = false;          ///< what it gets travels under TLS to the client
  bool by_open_mode = false;       ///< it has its role only because the cluster is open
  bool unconfirmed = false;        ///< its key was not accepted at a time when the node's keys were not current
  bool confined = false;           ///< it lost the role admin because it runs as the `user` of a command
};

/// True when `x` can lose its role: with its key, or when the cluster is closed.
inline bool is_revocable(const caller& x) { return x.key || x.by_open_mode; }

/// True when the key of `x` may have to do with some tasks only.
inline bool is_limited(const caller& x) {
  return x.key && (!x.key->limits.task_types.empty() || !x.key->limits.subsystem.empty());
}

/// True when a route is about more than the tasks to which the key of `x` is limited.
inline bool exceeds_limits(const caller& x, needs needed) {
  return is_limited(x) && (needed == needs::operator_ || needed == needs::admin);
}

/// True when `x` may act for workers that others registered.
inline bool manages_all_workers(const caller& x) {
  return x.role && permits(*x.role, needs::operator_) && !is_limited(x);
}

/// Who a history names: the key that was used, else who the request says it is.
inline std::string author(const caller& x, std::string said) {
  if (x.key)
    return x.key->name;
  return said;
}

/// A reason that names the key that was used, for histories without a place for it.
std::string signed_reason(const caller& x, std::string reason);

} // namespace overwatch::http
