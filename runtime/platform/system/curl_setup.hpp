#pragma once

#include "messages/time.hpp"

#include <curl/curl.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The TLS, proxy, protocol and timeout policy of all libcurl transfers. The functions are thread-safe; a handle is
/// not.
namespace overwatch {

using curl_ptr = std::unique_ptr<CURL, void (*)(CURL*)>;
using curl_list = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

struct curl_options {
  std::string url;
  milliseconds connect_timeout{};
  milliseconds timeout{}; ///< of the whole transfer; 0: none
  std::string ca_file{};  ///< replaces the system's CA file, but not its CA directory
  bool use_proxy = true;  ///< the proxy of the environment; never used for a loopback host
  const char* protocols = "http,https";
  const char* user_agent = "overwatch/" OVERWATCH_VERSION;
};

/// Initializes libcurl on first use. Null if that fails.
curl_ptr make_curl_handle();

/// Prepares the next transfer. libcurl's defaults stay: it verifies certificates and follows no redirects.
void configure_curl(CURL* handle, const curl_options& x);

/// `curl_easy_perform`, which reads an international host name as UTF-8 whatever the locale is.
CURLcode perform_transfer(CURL* handle);

/// libcurl calls `callback` at least once a second, and aborts the transfer if it returns nonzero.
void set_progress_callback(CURL* handle, curl_xferinfo_callback callback, const void* context);

/// `body` must outlive the transfer.
void set_request_body(CURL* handle, const std::string& body);

curl_list make_curl_list(const std::vector<std::string>& lines);

/// The name in lower case and the trimmed value. Both are empty if the line has no colon.
std::pair<std::string, std::string> parse_header_line(std::string_view line);

struct ca_locations {
  std::string file;      ///< empty if there is none
  std::string directory; ///< hashed certificates; may be empty, or a list with colons
};

/// SSL_CERT_FILE and SSL_CERT_DIR, else libcurl's defaults, else the CA file of a known distribution below `root`.
/// Unreadable files are skipped.
ca_locations system_ca_locations(CURL* handle, const std::string& root = {});

} // namespace overwatch
