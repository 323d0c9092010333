#pragma once

#include <string>
#include <string_view>

/// Who an attached worker is. Its id carries that, and the Raft log records the id with the start of each attempt. So
/// every node knows it, also after a failover and after the worker has gone.
namespace overwatch {

struct worker_identity {
  std::string name{};
  std::string host{};
  std::string version{};      ///< empty: it has none
  std::string declarations{}; ///< see `messages/declarations.hpp`; empty: it states none, and names no app

  bool operator==(const worker_identity&) const = default;
};

/// What a valid version consists of, for error messages.
inline constexpr std::string_view worker_version_rule =
  "1 to 64 characters of A-Z, a-z, 0-9, '.', '_', '+' and '-', beginning with a letter or a digit";

bool is_worker_version(std::string_view x);

/// The part of a worker's id that `identity_of` reads. It stands between the random part and the `key_marker`.
std::string identity_marker(const worker_identity& x);

/// Empty for a worker inside a node, for one that registered at a node of 0.8.0, and for any other string.
worker_identity identity_of(std::string_view worker);

/// For people, such as "mailer on web-3, version v2". Empty if the id has no identity.
std::string describe_worker(std::string_view worker);

/// The `register_worker_request::address` of a CAF program. That message is released, so the version travels in this
/// text, which a node of 0.8.0 only displays.
std::string program_address(const std::string& host, long process, const std::string& version);

/// The host and the version in such an address.
worker_identity identity_in_address(std::string_view address);

} // namespace overwatch
