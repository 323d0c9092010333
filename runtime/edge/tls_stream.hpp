#pragma once

#include "actors/state/documents/edge_documents.hpp"

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <string_view>

namespace overwatch {

/// A new self-signed certificate. Throws `certificate_failure`.
edge_certificate make_edge_certificate();

using tls_context = std::shared_ptr<SSL_CTX>;

/// Null if the certificate is unreadable.
tls_context make_server_context(const edge_certificate& x);
tls_context make_client_context();

/// One end of a TLS 1.3 connection, without a socket: bytes go in and come out. Not thread-safe.
///
/// A client trusts exactly one certificate, whatever its dates and names say, because the clock of an edge node may be
/// wrong. It sends no data before it has verified the server.
class tls_stream {
public:
  /// `fingerprint`: of the server's certificate; empty: this is the server.
  tls_stream(const tls_context& context, std::string fingerprint);

  /// Takes bytes from the peer, and appends what they decrypt to. Returns the reason if the connection is unusable.
  std::string receive(std::string_view bytes, std::string& plain);

  /// Waits for the handshake if necessary.
  void send(std::string_view plain);

  /// What has to go to the peer.
  std::string take_output();

  /// The server has another certificate than the expected one.
  bool is_impostor() const { return !established_ && SSL_is_init_finished(ssl_.get()) == 1; }

private:
  std::string handshake();
  void collect_output();

  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  std::string fingerprint_;
  bool established_ = false;
  std::string early_;
  std::string output_;
};

} // namespace overwatch
