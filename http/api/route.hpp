#pragma once

#include "http/auth/door_caller.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// A row of the route table. It tells the dispatcher how to serve an operation, and it is the operation's entry in the
/// OpenAPI document.
///
/// A `schema` is the name of one in `http/openapi`, a JSON type such as `string`, either of them followed by `[]` for
/// an array, or else the JSON text of a schema. Examples and defaults are JSON text. A row keeps views of its strings.
namespace overwatch::http {

struct request;
struct response;
struct service;

using handler = response (*)(service&, const request&);

/// `session`: the limit depends on whether the client's session is authenticated (`dispatch_hooks`).
enum class body_size : uint8_t { usual, batch, session };

/// A parameter of a request, or a header of a response.
struct parameter {
  std::string_view location; ///< `path`, `query` or `header`
  std::string_view name;     ///< `context.*` stands for all query parameters with that prefix, and `*` for any
  std::string_view schema;
  std::string_view text;
  std::optional<int64_t> min{};
  std::optional<int64_t> max{}; ///< of an integer, or the length of a string
  std::string_view usual{};
  std::string_view sample{};
  bool is_required = false;
  std::string_view group = "others"; ///< of `*`: the name of the object that has the parameters as its members

  parameter between(int64_t low, int64_t high) const { return at_least(low).at_most(high); }
  parameter at_least(int64_t low) const;
  parameter at_most(int64_t high) const;
  parameter by_default(std::string_view json) const;
  parameter example(std::string_view json) const;
  parameter required() const;
  parameter grouped_as(std::string_view object) const;
};

parameter in_path(std::string_view name, std::string_view schema, std::string_view text);
parameter in_query(std::string_view name, std::string_view schema, std::string_view text = {});
parameter in_header(std::string_view name, std::string_view schema, std::string_view text = {});

/// A body in one media type.
struct body_format {
  std::string_view media_type;
  std::string_view schema;
  std::vector<std::pair<std::string_view, std::string_view>> examples{}; ///< by name; a single one may have none
};

/// The request body or a response of an operation.
struct described_message {
  int status = 0; ///< 0: the request
  std::string_view text{};
  std::vector<body_format> formats{};
  std::vector<parameter> headers{};
};

/// What only the OpenAPI document needs of a route.
struct operation {
  std::string_view id;
  std::string_view tag;
  std::string_view summary;
  std::string_view details;
  std::vector<parameter> parameters;
  std::vector<described_message> messages;
  bool needs_body = false;
  std::vector<int> errors;            ///< statuses beyond those that every operation can return
  std::vector<int> impossible_errors; ///< those of the latter that this one never returns
  bool has_heady_errors = false;
};

struct route {
  std::string_view method;
  std::string_view pattern; ///< segments are exact; `{name}` takes one segment
  needs role;
  handler handle;
  std::string query{}; ///< the names of the query parameters, separated by blanks
  body_size body = body_size::usual;
  bool takes_rest = false;  ///< the last segment takes all that follows, slashes included
  bool is_audited = true;   ///< `false` for the work itself, which the tasks record
  handler prompt = nullptr; ///< does the same and never waits, for the fast path; only with an exact pattern
  bool is_timed = true;     ///< `false`: the client chooses how long `prompt` takes
  operation described{};
  bool takes_own_reply = false; ///< see `http/reply_fields.hpp`

  // -- how it is served

  route& with_body_size(body_size size);
  route& with_slashes();
  route& unaudited();
  route& with_fast_path(handler fast);
  route& untimed();
  route& ignores_reply_fields();

  // -- what it takes and returns

  route& named(std::string_view id, std::string_view summary);
  route& tagged(std::string_view tag);
  route& details(std::string_view text);

  /// A path parameter is described once, by any route with that pattern. The dispatcher rejects query parameters that
  /// the route does not take.
  route& takes(const parameter& x);
  route& takes(const std::vector<parameter>& xs);
  route& ignores_unknown_parameters();

  /// A JSON body.
  route& needs_body(std::string_view schema);
  route& allows_body(std::string_view schema);

  /// A response without a body, and one with a JSON body.
  route& returns(int status, std::string_view text);
  route& returns(int status, std::string_view schema, std::string_view text);

  /// These add to the body or response before them.
  route& as(std::string_view media_type, std::string_view schema);
  route& example(std::string_view json) { return example({}, json); }
  route& example(std::string_view name, std::string_view json);
  route& with_header(const parameter& header);

  route& fails_with(std::vector<int> statuses);
  route& never_returns(std::vector<int> statuses);
};

/// Puts the rows that have no tag of their own under `tag`.
std::vector<route> tagged(std::string_view tag, std::vector<route> rows);

} // namespace overwatch::http
