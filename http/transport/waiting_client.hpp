#pragma once

#include "http/transport/response.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace overwatch::http {

/// A client whose answer takes long, such as an event stream. It is served by the thread of `connection_loop`, together
/// with all others, and costs no thread of its own. All calls but `post` are that thread's, and so are all callbacks;
/// none comes any more when the client is gone.
class waiting_client {
public:
  virtual ~waiting_client() = default;

  /// The whole answer.
  virtual void answer(response x) = 0;

  /// Or the head of an answer without length, pieces of its body, and its end. `taken` is called when the client has
  /// taken a piece: time for the next. Empty: who wrote before is told.
  virtual void open(response head) = 0;
  virtual void write(std::string text, std::function<void()> taken) = 0;
  virtual void end(std::string last) = 0;

  /// Or another protocol than HTTP, from now on: `headers` of the 101 are whole lines, what the client sends comes to
  /// `received`, and `write` and `end` send what they are given. The other protocol finds out who takes nothing.
  virtual void upgrade(std::string headers, std::function<void(std::string_view)> received) = 0;

  /// Bytes that the client has not taken yet.
  virtual size_t unsent() const = 0;

  /// Calls `then`, once, when the connection ends before its next request. Without it who only ends its own side still
  /// gets its answer.
  virtual void tell_end(std::function<void()> then) = 0;

  /// Calls `then` after `limit`, with the precision of `connection_loop`; takes the place of the one before.
  virtual void remind(std::chrono::milliseconds limit, std::function<void()> then) = 0;

  /// From any thread: calls `then` on the right one.
  virtual void post(std::function<void()> then) = 0;
};

using client_ptr = std::shared_ptr<waiting_client>;

} // namespace overwatch::http
