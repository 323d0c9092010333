#pragma once

#include "http/transport/head_reader.hpp"
#include "http/transport/request_body.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

/// The interface between `connection_loop` and the code that handles its requests.
namespace overwatch::http {

/// One request, from its headers to its response. Used by one thread at a time.
struct exchange {
  exchange(std::string_view received, const connection_ends& ends, body_budget& budget)
    : head{received, ends}, body{head.fields(), budget} {}
  virtual ~exchange() = default;

  /// Authorizes the request and, once its body has arrived, handles it. Returns nothing if the client may send the
  /// rest of its body: call `expect_body`, read the body, and call this again. An exception in a handler becomes a 500.
  virtual std::optional<response> run() = 0;

  /// False until the client is authorized or refused.
  virtual bool has_admission() const = 0;

  /// Applies the size limit to a body that has yet to arrive. Only for the thread of `connection_loop`.
  virtual void expect_body() = 0;

  /// Records the request in the metrics when it is called with the final status.
  virtual std::function<void(int status)> recorder(const response& answer) const = 0;

  parsed_head head;
  body_reader body;
  bool fast = false; ///< takes the fast path: `run` does not block
};

/// Called on the thread of `connection_loop`, so it never blocks.
class request_handler {
public:
  virtual ~request_handler() = default;

  /// Starts a request from the bytes that `head_scanner` delimited.
  virtual std::shared_ptr<exchange> begin(std::string_view head, const connection_ends& ends) = 0;

  /// Sends the submits of the fast path that have accumulated since the last call.
  virtual void send_gathered() = 0;
};

} // namespace overwatch::http
