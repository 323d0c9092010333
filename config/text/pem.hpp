#pragma once

#include <string>

namespace overwatch {

/// Why OpenSSL cannot use all of a PEM file as it was saved: the rest of a sentence that starts with the file's name,
/// with the fix. Empty if its encoding and framing are valid; the certificates and keys in it are not validated.
/// OpenSSL, curl and CAF open these files themselves, so their bytes are not changed. Thread-safe.
std::string pem_file_error(const std::string& path);

} // namespace overwatch
