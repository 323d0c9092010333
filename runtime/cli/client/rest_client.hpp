#pragma once

#include "messages/time.hpp"
#include "runtime/cli/client/node_addresses.hpp"
#include "runtime/cli/render/console.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace overwatch::cli {

struct rest_reply {
  long status = 0;
  std::map<std::string, std::string> headers; ///< names in lower case
  std::string body;
  bool was_cut = false; ///< of a stream: the node has stopped or fallen silent

  bool good() const { return status >= 200 && status < 300; }
};

/// Speaks to the REST API of one node, or of the first of several that responds. Connections are kept between requests.
/// Not thread-safe.
///
/// A request tries each node at most once. One that changes something moves on only if it certainly had no effect.
///
/// All members throw `command_failure`: `unreachable` when nothing answers, `server` when the answer takes
/// too long, `usage` when the URL is none.
class rest_client {
public:
  static constexpr milliseconds connect_timeout{3000};
  static constexpr milliseconds longest_silence{45'000}; ///< of a stream: the node says something every 15 s
  static constexpr const char* json_type = "application/json";
  static constexpr const char* bytes_type = "application/octet-stream";
  static constexpr size_t max_reply_bytes = 256 * 1024 * 1024;

  /// `url` is `http://host:port`; without a scheme it means http. `timeout` bounds each request. `key`: an access key
  /// that goes with each request; may be empty. `ca_file`: who vouches for the node's certificate; empty: those that
  /// this machine trusts.
  rest_client(std::string url, milliseconds timeout, std::string key = {}, std::string ca_file = {});
  rest_client(std::shared_ptr<node_addresses> nodes, milliseconds timeout, std::string key, std::string ca_file);

  /// Sends a request for `path` under `/api/overwatch` and returns any answer, good or bad. `longer` is added
  /// to the timeout, for requests that the node holds back on purpose. `header`: a further line; null: none.
  rest_reply send(const std::string& method, const std::string& path, const std::string& body = {},
                  milliseconds longer = {}, const char* media_type = json_type, const char* header = nullptr) const;

  /// `send`, but an answer that is not good is thrown as `failure_of`.
  rest_reply request(const std::string& method, const std::string& path, const std::string& body = {},
                     milliseconds longer = {}, const char* media_type = json_type) const;

  /// Reads an endless answer piece by piece until the node ends it or says nothing for `silence`, `on_data` returns
  /// false or `stop` becomes true (checked at least each second). The timeout bounds only the connect.
  rest_reply stream(const std::string& path, const std::function<bool(std::string_view)>& on_data,
                    const std::atomic<bool>& stop, milliseconds silence = longest_silence) const;

  /// Sends `body` and reads the answer in the same way: for routes that answer some requests with a stream.
  rest_reply post_and_stream(const std::string& path, const std::string& body,
                             const std::function<bool(std::string_view)>& on_data, const std::atomic<bool>& stop,
                             milliseconds silence = longest_silence) const;

  /// Of the node that gets the next request.
  std::string url() const;

private:
  struct handle_closer {
    void operator()(void* handle) const;
  };

  /// Sends a request to the node at `url_`, with this timeout.
  using exchange = std::function<rest_reply(milliseconds)>;

  rest_reply try_in_turn(bool is_read, const exchange& send_once) const;
  rest_reply transfer(const std::string& method, const std::string& path, const std::string& body, milliseconds timeout,
                      const char* media_type, const char* header) const;
  void prepare(const std::string& method, const std::string& path) const;
  rest_reply read_stream(const std::function<bool(std::string_view)>& on_data, const std::atomic<bool>& stop,
                         milliseconds silence) const;

  std::shared_ptr<node_addresses> nodes_;
  mutable std::string url_; // of the current try
  milliseconds timeout_;
  std::string key_;
  std::string ca_file_;
  std::unique_ptr<void, handle_closer> handle_;
};

/// What an answer that is not good means for the command: the node's message, the fields at fault, and when
/// to try again; 4xx is `refused`, the rest `server`.
command_failure failure_of(const rest_reply& reply);

} // namespace overwatch::cli
