#pragma once

#include "http/api/route.hpp"
#include "http/auth/door_caller.hpp"
#include "http/json/query.hpp"
#include "http/transport/response.hpp"
#include "http/api/trace_context.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// A request whose route is known and whose body has arrived.
struct request {
  std::string_view path;
  query parameters;                ///< of the URL; only those that the route allows
  std::vector<std::string> values; ///< of the `{...}` segments, decoded
  std::string body;
  std::string_view content_type;
  std::string_view last_event_id; ///< where an event stream that reconnects was
  std::string_view if_match;
  std::string_view accept;
  std::string_view accept_encoding;
  std::string_view if_none_match;
  std::string_view mcp_version;       ///< in which an agent speaks; empty: it does not say
  std::string_view mcp_method;        ///< what stands in its message, likewise
  std::string_view mcp_name;          ///< likewise
  std::string_view websocket_key;     ///< of a client that wants to speak WebSocket; empty: it does not
  std::string_view websocket_version; ///< likewise
  trace_headers trace;
  caller who;
  bool is_own_reply = false; ///< the body is a response of this route that the client has sent back
};

/// Finds routes. Paths are compared segment by segment, case-sensitively; HEAD is answered by GET.
class router {
public:
  explicit router(const std::vector<route>& routes);

  static constexpr size_t none = static_cast<size_t>(-1);
  static constexpr size_t max_segments = 8;

  struct result {
    size_t position = none;          ///< in the list of routes; none: no such path, or not with this method
    std::vector<std::string> values; ///< of the `{...}` segments
    std::string allow;               ///< methods of this path; empty: there is no such path
    bool damaged = false;            ///< the path is not percent-encoded UTF-8
  };

  result find(std::string_view method, std::string_view path) const;

private:
  struct entry {
    std::string_view method;
    std::vector<std::string_view> segments;
    bool takes_rest = false;
  };
  std::vector<entry> entries_;
};

} // namespace overwatch::http
