#include "runtime/platform/system/curl_setup.hpp"

#include "config/settings/url_host.hpp"
#include "config/text/strings.hpp"

#include <openssl/crypto.h>
#include <unistd.h>

#include <clocale>
#include <cstdlib>

namespace overwatch {

namespace {

// Nothing joins the thread of a detached actor, so it may still be ending when the process exits. OpenSSL must not be
// torn down under it. Only the first initialization decides that, so this one precedes `main`.
[[maybe_unused]] const auto keeps_openssl_at_exit = OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

} // namespace

curl_ptr make_curl_handle() {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  return {initialized == CURLE_OK ? curl_easy_init() : nullptr, curl_easy_cleanup};
}

void configure_curl(CURL* handle, const curl_options& x) {
  auto or_null = [](const std::string& text) { return text.empty() ? nullptr : text.c_str(); };
  curl_easy_setopt(handle, CURLOPT_URL, x.url.c_str());
  curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, x.protocols);
  curl_easy_setopt(handle, CURLOPT_USERAGENT, x.user_agent);
  curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(x.connect_timeout.count()));
  curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(x.timeout.count()));
  auto direct = !x.use_proxy || is_local_url(x.url);
  curl_easy_setopt(handle, CURLOPT_PROXY, direct ? "" : nullptr); // null: the environment's
  auto cas = system_ca_locations(handle);
  curl_easy_setopt(handle, CURLOPT_CAINFO, or_null(x.ca_file.empty() ? cas.file : x.ca_file));
  curl_easy_setopt(handle, CURLOPT_CAPATH, x.ca_file.empty() ? or_null(cas.directory) : nullptr);
  curl_easy_setopt(handle, CURLOPT_PROXY_CAINFO, or_null(cas.file));
  curl_easy_setopt(handle, CURLOPT_PROXY_CAPATH, or_null(cas.directory));
}

CURLcode perform_transfer(CURL* handle) {
  static auto* const utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr); // if null, the thread keeps its locale
  auto* const before = ::uselocale(utf8);
  const auto result = curl_easy_perform(handle);
  ::uselocale(before);
  return result;
}

void set_progress_callback(CURL* handle, curl_xferinfo_callback callback, const void* context) {
  curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, callback);
  curl_easy_setopt(handle, CURLOPT_XFERINFODATA, context);
  curl_easy_setopt(handle, CURLOPT_NOPROGRESS, 0L);
}

void set_request_body(CURL* handle, const std::string& body) {
  curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
  curl_easy_setopt(handle, CURLOPT_POSTFIELDS, body.data());
}

curl_list make_curl_list(const std::vector<std::string>& lines) {
  curl_list result{nullptr, curl_slist_free_all};
  for (const auto& line : lines)
    if (auto* head = curl_slist_append(result.get(), line.c_str()); !result)
      result.reset(head);
  return result;
}

std::pair<std::string, std::string> parse_header_line(std::string_view line) {
  auto colon = line.find(':');
  if (colon == std::string_view::npos)
    return {};
  return {strings::lower(line.substr(0, colon)), std::string{strings::trim(line.substr(colon + 1), " \t\r\n")}};
}

ca_locations system_ca_locations(CURL* handle, const std::string& root) {
  auto text = [](const char* x) { return std::string{x != nullptr ? x : ""}; };
  const char* default_file = nullptr;
  const char* default_directory = nullptr;
  curl_easy_getinfo(handle, CURLINFO_CAINFO, &default_file);
  curl_easy_getinfo(handle, CURLINFO_CAPATH, &default_directory);
  auto directory = text(::secure_getenv("SSL_CERT_DIR"));
  if (directory.empty())
    directory = text(default_directory);
  for (const auto& file : {text(::secure_getenv("SSL_CERT_FILE")), default_file != nullptr ? root + default_file : "",
                           root + "/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Arch
                           root + "/etc/pki/tls/certs/ca-bundle.crt",                  // Fedora, RHEL
                           root + "/etc/ssl/ca-bundle.pem",                            // openSUSE
                           root + "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Fedora, RHEL 7 and later
                           root + "/etc/ssl/cert.pem"})                                // Alpine
    if (::access(file.c_str(), R_OK) == 0)
      return {file, directory};
  return {{}, directory};
}

} // namespace overwatch
