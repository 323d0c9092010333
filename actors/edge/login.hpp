#pragma once

#include "actors/edge/protocol.hpp"
#include "actors/state/documents/edge_documents.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace overwatch {

/// After this time a login brings the node its next credential.
inline constexpr std::chrono::hours credential_lifetime{24 * 7};

/// The seam to OpenSSL.
struct edge_crypto {
  std::function<std::string(std::string_view)> digest; ///< SHA-256, in hexadecimal
  std::function<std::string()> random;                 ///< a new secret
  std::function<edge_certificate()> make_certificate;
};

/// The documents of the kind `edge`, as a replica has them.
struct edge_registry {
  template <class T>
  struct versioned {
    T value;
    uint64_t version = 0;
  };

  std::map<std::string, versioned<edge_node_document>> nodes;
  std::map<std::string, versioned<edge_token_document>> tokens; ///< by hash
  std::map<std::string, std::string> servers;                   ///< their addresses
  std::optional<edge_certificate> certificate;

  /// Takes a document; `value` is null if it was removed. An older version than the known one is ignored.
  void set(const std::string& name, const std::string* value, uint64_t version);
};

/// The next write of a login. Each is conditional, so a replica that lags behind can refuse a node but never admit one.
struct login_step {
  failure refusal;
  put_edge_document_request put;
  std::optional<edge_node_document> admitted; ///< once `put` is committed; none: it uses up a token, plan again then
  std::optional<edge_credential> renewed;
};

/// Decides about a node that connects to `server`. Without I/O.
login_step plan_login(const edge_registry& known, const edge_hello& hello, const std::string& server, timestamp now,
                      const edge_crypto& crypto);

} // namespace overwatch
