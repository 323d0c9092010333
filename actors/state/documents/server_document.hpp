#pragma once

#include "messages/inspect_std.hpp"
#include "messages/time.hpp"

#include <map>
#include <string>
#include <string_view>

namespace overwatch {

/// Among the documents of the kind `edge`, next to those of edge nodes. The server's name follows.
inline constexpr std::string_view server_document_prefix = "member/";

/// What a server records about itself after each start, once it has caught up in all partitions. Since `fleet_format`.
struct server_document {
  std::map<std::string, std::string> labels;
  std::string instance; ///< as in its handshakes; changes with every start
  timestamp started_at; ///< of its process, by its own clock
  std::string version;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, server_document& x) {
  return f(x.labels, x.instance, x.started_at, x.version);
}

} // namespace overwatch
