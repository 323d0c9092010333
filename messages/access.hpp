#pragma once

#include "messages/codec.hpp"
#include "messages/inspect_std.hpp"
#include "messages/time.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Access: who may ask a node for what. A key is a secret that a program or a person sends with each request; the
/// cluster keeps its hash, and what it permits.
namespace overwatch {

enum class access_role : uint8_t {
  viewer,    ///< reads
  worker,    ///< registers as a worker, claims and finishes tasks
  operator_, ///< tasks, gates, approvals, schedules, rules, monitors; and what a viewer and a worker may
  admin      ///< everything: settings, nodes, keys
};
inline constexpr std::array<std::string_view, 4> access_role_names{"viewer", "worker", "operator", "admin"};
inline std::string_view name_of(access_role x) { return access_role_names[static_cast<size_t>(x)]; }

/// Whether who has one role may do what needs another.
constexpr bool permits(access_role has, access_role needed) {
  return has == needed || has == access_role::admin || (has == access_role::operator_ && needed != access_role::admin);
}

/// What tasks a key may submit, change, claim and finish; empty: any.
struct access_limits {
  std::vector<std::string> task_types;
  std::string subsystem;
  std::string fairness_key; ///< tasks that are submitted with the key get it
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, access_limits& x) {
  return f(x.task_types, x.subsystem, x.fairness_key);
}

struct access_key {
  std::string name; ///< unique; what the histories show as `by`
  access_role role = access_role::viewer;
  access_limits limits;
  uint32_t requests_per_minute = 0; ///< 0: as the node says (`http.rate-limit`)
  std::string hash;                 ///< SHA-256 of the secret, in hex; empty in answers
  std::string by;                   ///< who made it
  timestamp created_at;
  std::optional<timestamp> expires_at; ///< none: never
  /// Whether the unique, cache and rate keys of its tasks get a prefix, if it is limited. The node decides that. It is
  /// stored, but does not travel between programs.
  bool has_prefix = true;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, access_key& x) {
  if constexpr (std::is_same_v<Inspector, encoder> || std::is_same_v<Inspector, decoder>)
    return f(x.name, x.role, x.limits, x.requests_per_minute, x.hash, x.by, x.created_at, x.expires_at, x.has_prefix);
  else
    return f(x.name, x.role, x.limits, x.requests_per_minute, x.hash, x.by, x.created_at, x.expires_at);
}

/// Whether who comes from another machine needs a key. A cluster that was made before there were keys is open until its
/// first one exists.
enum class access_mode : uint8_t { closed, open };
inline constexpr std::array<std::string_view, 2> access_mode_names{"closed", "open"};
inline std::string_view name_of(access_mode x) { return access_mode_names[static_cast<size_t>(x)]; }

inline constexpr size_t max_access_keys = 10'000;

// -- requests ------------------------------------------------------------------

/// All keys, by name, without their hashes.
struct access_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, access_request&) {
  return f();
}

struct access_reply {
  access_mode mode = access_mode::closed;
  std::vector<access_key> keys;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, access_reply& x) {
  return f(x.mode, x.keys);
}

/// Makes a key; `conflict` when there is one of this name. The secret stays with who asks: only its hash is sent. The
/// first key closes an open cluster.
struct create_access_key_request {
  access_key key;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, create_access_key_request& x) {
  return f(x.key);
}

/// The key counts nowhere any more, within a second. Answers with what it was.
struct revoke_access_key_request {
  std::string name;
  std::string by;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, revoke_access_key_request& x) {
  return f(x.name, x.by);
}

/// Opens or closes the cluster for strangers.
struct set_access_mode_request {
  access_mode mode = access_mode::closed;
  std::string by;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, set_access_mode_request& x) {
  return f(x.mode, x.by);
}

} // namespace overwatch
