#pragma once

#include "messages/task.hpp"

#include <caf/expected.hpp>

#include <openssl/ssl.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace overwatch::http {

struct ssl_free {
  void operator()(SSL* x) const { SSL_free(x); }
  void operator()(SSL_CTX* x) const { SSL_CTX_free(x); }
};
using ssl_ptr = std::unique_ptr<SSL, ssl_free>;
using ssl_context_ptr = std::unique_ptr<SSL_CTX, ssl_free>;

/// The certificate that clients see, with the rules of TLS 1.2 and 1.3. When its files change they are read again for
/// the connections that come after; files that do not fit together leave the old certificate in force. Used by one
/// thread.
class tls_identity {
public:
  using log_function = std::function<void(log_level, std::string)>;

  /// How often the files are looked at, at most.
  static constexpr std::chrono::seconds look_interval{1};

  /// Paths of PEM files; behind the certificate its file may have those between it and the authority. Fails with
  /// `ec::invalid`, and says which file is wrong.
  static caf::expected<std::unique_ptr<tls_identity>> load(std::string certificate, std::string key, log_function log);

  /// Our end of a connection whose handshake is still to come; empty: out of memory.
  ssl_ptr accept(int fd);

private:
  tls_identity(std::string certificate, std::string key, log_function log);

  std::string versions() const;
  void look();

  std::string certificate_;
  std::string key_;
  log_function log_;
  std::string versions_; // of the files when they were last read
  ssl_context_ptr context_;
  std::chrono::steady_clock::time_point looked_;
};

} // namespace overwatch::http
