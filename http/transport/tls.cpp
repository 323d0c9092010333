#include "http/transport/tls.hpp"

#include "messages/error_code.hpp"

#include <openssl/err.h>

#include <sys/stat.h>

#include <array>

namespace overwatch::http {

namespace {

// Those of TLS 1.2 with forward secrecy and authenticated encryption; TLS 1.3 has no others.
constexpr const char* modern_ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

// Who asked for one on a terminal would hold up all connections.
int refuse_passphrase(char*, int, int, void*) { return -1; }

std::string last_ssl_error() {
  std::array<char, 256> text{};
  auto code = ERR_peek_last_error();
  ERR_clear_error();
  if (code == 0)
    return "unknown reason";
  ERR_error_string_n(code, text.data(), text.size());
  return text.data();
}

caf::error refused_file(const char* option, const std::string& path) {
  return make_error(ec::invalid, std::string{"http."} + option + " " + path + " cannot be used: " + last_ssl_error(),
                    std::string{"/http/"} + option);
}

caf::expected<ssl_context_ptr> make_context(const std::string& certificate, const std::string& key) {
  ERR_clear_error();
  ssl_context_ptr out{SSL_CTX_new(TLS_server_method())};
  if (!out || SSL_CTX_set_min_proto_version(out.get(), TLS1_2_VERSION) != 1 ||
      SSL_CTX_set_cipher_list(out.get(), modern_ciphers) != 1)
    return make_error(ec::internal, "cannot set up TLS: " + last_ssl_error());
  SSL_CTX_set_options(out.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(out.get(),
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_default_passwd_cb(out.get(), refuse_passphrase);
  SSL_CTX_set_session_cache_mode(out.get(), SSL_SESS_CACHE_OFF); // tickets do without memory of ours
  if (SSL_CTX_use_certificate_chain_file(out.get(), certificate.c_str()) != 1)
    return refused_file("certificate", certificate);
  if (SSL_CTX_use_PrivateKey_file(out.get(), key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(out.get()) != 1)
    return refused_file("key", key);
  return out;
}

std::string version_of(const std::string& path) {
  struct stat x {};
  if (::stat(path.c_str(), &x) != 0)
    return "none";
  return std::to_string(x.st_ino) + ' ' + std::to_string(x.st_size) + ' ' + std::to_string(x.st_mtim.tv_sec) + ' ' +
         std::to_string(x.st_mtim.tv_nsec);
}

} // namespace

tls_identity::tls_identity(std::string certificate, std::string key, log_function log)
  : certificate_{std::move(certificate)}, key_{std::move(key)}, log_{std::move(log)}, versions_{versions()},
    looked_{std::chrono::steady_clock::now()} {}

caf::expected<std::unique_ptr<tls_identity>> tls_identity::load(std::string certificate, std::string key,
                                                                log_function log) {
  std::unique_ptr<tls_identity> out{new tls_identity{std::move(certificate), std::move(key), std::move(log)}};
  auto context = make_context(out->certificate_, out->key_);
  if (!context)
    return std::move(context.error());
  out->context_ = std::move(*context);
  return out;
}

ssl_ptr tls_identity::accept(int fd) {
  look();
  ssl_ptr out{SSL_new(context_.get())};
  if (!out || SSL_set_fd(out.get(), fd) != 1)
    return nullptr;
  SSL_set_accept_state(out.get());
  return out;
}

std::string tls_identity::versions() const { return version_of(certificate_) + ' ' + version_of(key_); }

void tls_identity::look() {
  auto now = std::chrono::steady_clock::now();
  if (now - looked_ < look_interval)
    return;
  looked_ = now;
  auto found = versions();
  if (found == versions_)
    return;
  versions_ = std::move(found);
  auto context = make_context(certificate_, key_);
  if (context)
    context_ = std::move(*context);
  if (!log_)
    return;
  if (context)
    log_(log_level::info, "http: loaded the new certificate from " + certificate_);
  else
    log_(log_level::warning, "http: keeping the old certificate: " + describe(context.error()).message);
}

} // namespace overwatch::http
