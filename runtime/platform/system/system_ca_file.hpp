#pragma once

#include <unistd.h>

#include <initializer_list>

namespace overwatch {

/// The file of the CAs that this system trusts: `built_in` (libcurl's default, may be null) if it is readable, or else
/// that of another distribution, because the tarball brings Debian's libcurl everywhere. Null if there is none.
/// Thread-safe.
inline const char* system_ca_file(const char* built_in) {
  for (const char* file : {built_in,
                           "/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Arch
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Fedora, RHEL
                           "/etc/pki/tls/certs/ca-bundle.crt",                  // their older name
                           "/etc/ssl/ca-bundle.pem",                            // openSUSE
                           "/etc/ssl/cert.pem"})
    if (file != nullptr && ::access(file, R_OK) == 0)
      return file;
  return nullptr;
}

} // namespace overwatch
