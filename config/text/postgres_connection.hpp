#pragma once

#include <string>
#include <string_view>

namespace overwatch {

/// What libpq takes as a database, with its secrets separated: a name, a URI (`postgresql://app:secret@host/shop`) or
/// `keyword=value` pairs (`dbname=shop password=secret`).
struct postgres_connection {
  std::string target;       ///< may be shown and passed as an argument; unchanged when it had no secret
  std::string password;     ///< decoded; empty: none
  std::string ssl_password; ///< of the client's private key; likewise
};

postgres_connection split_postgres_secrets(std::string_view text);

} // namespace overwatch
