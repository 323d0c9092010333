#pragma once

#include "messages/time.hpp"

#include <boost/json.hpp>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

/// Servers of the Model Context Protocol whose tools run tasks.
namespace overwatch::mcp {

namespace json = boost::json;

/// What a server answered, or why it did not.
struct reply {
  enum class fate : uint8_t {
    answered,
    refused,    ///< the server says why: `problem`, and `code` of JSON-RPC
    unreadable, ///< the server responded, but the response cannot be used: `problem`
    stopped,    ///< nobody wants the answer any more; the server was told
    lost        ///< whether it was done is unknown: `problem`
  };

  fate what = fate::lost;
  json::value result;
  int64_t code = 0;
  std::string problem;
};

/// One request, and what is heard while it is under way.
struct question {
  std::string_view method;
  json::object parameters;
  std::vector<std::string> headers;                                 ///< whole lines, which go with it over HTTP
  milliseconds limit{0};                                            ///< 0: until it is stopped
  std::function<bool()> stop;                                       ///< asked several times a second; may be empty
  std::function<void(std::string_view, const json::object&)> heard; ///< notifications: method and parameters. On any
                                                                    ///< thread, and quick; may be empty
};

/// Carries messages to one server and back. Thread-safe.
class link {
public:
  virtual ~link() = default;

  /// Blocks until the fate of the question is known.
  virtual reply ask(question x) = 0;

  /// Sends a notification; nothing when it cannot.
  virtual void tell(std::string_view method, json::object parameters) = 0;

  /// What both sides have agreed upon.
  virtual void use_version(std::string version) = 0;

  /// False when nothing will be answered any more: make a new one.
  virtual bool alive() const = 0;

  /// True once after the server said that its tools have changed, or an answer was lost: look which it has now.
  virtual bool take_change() = 0;
};

} // namespace overwatch::mcp
