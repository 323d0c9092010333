#pragma once

#include "http/json/json_reader.hpp"
#include "messages/error_code.hpp"

#include <caf/error.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

class waiting_client; // http/transport/waiting_client.hpp
using client_ptr = std::shared_ptr<waiting_client>;
struct problem;

/// How long clients are told that an idle connection stays open. It exceeds the 60 s of common proxies and load
/// balancers, so that they close first.
inline constexpr std::chrono::seconds keep_alive_timeout{75};

struct response {
  using interruption = std::function<void(waiting_client&, const problem&)>;

  int status = 200;
  std::string body;
  std::string_view content_type = "application/json";
  std::string_view cache = "no-store";          ///< Cache-Control: who may keep it
  std::string headers;                          ///< further lines, each ends with CRLF
  bool close = false;                           ///< end the connection after this answer
  std::function<void(const client_ptr&)> later; ///< when set, the answer comes later, from here, and no thread waits
                                                ///< for it; of the others only `headers` count
  interruption interrupt; ///< ends a `later` response whose caller lost access; empty: it ends with that error
  bool ends_with_connection = false; ///< a `later` response that does no work is given up when its client has closed
  std::string audit;                 ///< a JSON object that the audit log stores as `details`; it is not sent

  response& header(std::string_view name, std::string_view value);
};

response json_response(std::string body, int status = 200);

/// The last answer of its connection. A body that nobody reads would be taken for the next request.
response closed(response x);

/// What is said about a failed request. Every error body has this one shape:
/// `{"error": {code, message, errors: [{field, message, value, allowed}]}, "detail": ...}`.
/// `detail` is for clients of FastAPI: the list of errors with 422, the message otherwise.
struct problem {
  int status = 500;
  std::string code; ///< a word for programs
  std::string message;
  std::vector<field_error> errors;
  uint32_t retry_after = 1; ///< seconds; said with 429 and 503
};

problem to_problem(const failure& x);
problem to_problem(const error_list& errors);  ///< 422
problem to_problem(const syntax_error& error); ///< 400

response error_response(const problem& x);
response error_response(const caf::error& error);
response error_response(int status, std::string code, std::string message);
response error_response(const error_list& errors);

/// Only the object under `error`, for the entries of a batch.
void append_problem(std::string& out, const problem& x);

/// The answer as it is sent. `keep`: the connection stays for further requests; `head_only`: it answers HEAD.
std::string text_of(const response& x, bool keep, bool head_only);

/// The head of an answer that has no length and ends with its connection.
std::string open_head_of(const response& x);

/// The words of a status line: `Not Found`.
std::string_view reason_phrase(int status);

} // namespace overwatch::http
