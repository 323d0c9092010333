#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Paths of PEM files.
struct certificate_files {
  std::string certificate; ///< intermediate CAs may follow it in the file
  std::string key;
  std::string ca; ///< the trusted CAs; empty: whoever looks at the certificate knows the authority
};

/// What is wrong with one of them.
struct certificate_finding {
  std::string file; ///< `certificate`, `key` or `ca`
  std::string message;
  bool fatal = true; ///< false: a warning
};

/// A certificate that ends within this time is worth a warning.
inline constexpr std::chrono::hours certificate_notice{24 * 30};

/// Reads the files: can they be read, do they belong together, was the one issued by the other, and when do they end?
std::vector<certificate_finding> check_certificates(const certificate_files& files,
                                                    std::chrono::system_clock::time_point now);

/// Loads the files as a TLS connection does, and returns why that fails, or an empty string. Leaves the thread's queue
/// of OpenSSL errors empty.
std::string why_not_loadable(const certificate_files& files);

struct chain_expiry {
  std::chrono::system_clock::time_point end;
  std::string subject; ///< the common name
  std::string path;
};

/// The first to expire among the certificate and the CAs that it depends on. Nothing if a file is unreadable, or the
/// private key does not match.
std::optional<chain_expiry> first_expiry(const certificate_files& files, std::chrono::system_clock::time_point now);

/// What a certificate says of itself.
struct certificate_content {
  std::vector<std::string> hosts; ///< names and IP addresses that it is for
  std::chrono::system_clock::time_point end;
};

/// Of the first certificate in a PEM file; nothing when there is none.
std::optional<certificate_content> read_certificate_content(const std::string& path);

/// Whether a client that goes to `host`, a name or an IP address, takes it.
bool is_certificate_for(const std::string& path, const std::string& host);

} // namespace overwatch
