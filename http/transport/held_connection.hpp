#pragma once

#include "http/transport/channel.hpp"
#include "http/transport/head_reader.hpp"
#include "http/transport/mailbox.hpp"
#include "http/transport/waiting_client.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace overwatch::http {

class held_connection;
struct exchange;

/// What a response needs to know of its request.
struct waiting_request {
  bool head_only = false;
  bool keep = false;    ///< further requests may follow
  bool drained = false; ///< the request was read to its end, and nothing has arrived after it
};

/// Who holds connections, and is told what to do for them.
class connection_holder {
public:
  virtual ~connection_holder() = default;
  virtual void flush(held_connection& x) = 0; ///< it has something to send
  virtual void end(held_connection& x) = 0;
  virtual bool keeps_connections() const = 0;         ///< false: each response ends its connection
  virtual void failed(const std::string& reason) = 0; ///< an answer could not be made
};

/// A connection in `connection_loop`: what is known of it while it waits, and its client's side when an answer comes
/// later.
class held_connection : public waiting_client, public std::enable_shared_from_this<held_connection> {
public:
  using clock = std::chrono::steady_clock;

  enum class stage {
    fresh,     ///< the first byte has yet to show whether the client uses TLS
    handshake, ///< of TLS
    request,   ///< idle, or receiving a request line and headers
    body,      ///< receiving a body
    working,   ///< a worker thread has the request
    answer,    ///< it waits for its answer, or reads a stream
    draining   ///< the last response was sent; what the client still sends is dropped
  };
  static constexpr clock::time_point never = clock::time_point::max();

  /// `max_idle`: how long the client may take none of a response.
  held_connection(connection_holder& owner, std::shared_ptr<mailbox> calls, channel x, milliseconds max_idle)
    : connection{std::move(x)}, owner_{owner}, calls_{std::move(calls)}, max_idle_{max_idle} {}

  void answer(response x) override;
  void open(response head) override;
  void write(std::string text, std::function<void()> taken) override;
  void end(std::string last) override;
  void upgrade(std::string headers, std::function<void(std::string_view)> received) override;
  size_t unsent() const override { return outbox_.size() - sent_; }
  void tell_end(std::function<void()> then) override;
  void remind(milliseconds limit, std::function<void()> then) override;
  void post(std::function<void()> then) override;

  /// From now on the client waits for `answer`, which `ask` begins to make. `answered` is told the status.
  void expect_answer(const waiting_request& x, response answer, std::function<void(int)> answered);
  void ask();
  void call_reminder();

  /// Sends what it can of what was written.
  progress send();

  /// The client has ended its side. It has either closed the connection or still reads, and only a write tells which:
  /// so the first bytes of the response are sent ahead, to which a closed socket responds with a reset.
  void probe();
  bool wants_probe() const { return answer_.ends_with_connection && !probed_; }

  /// Sends `100 Continue`.
  void send_continue();

  /// When the deadline of a response has passed: extends it if the client has taken bytes from the kernel's buffer. A
  /// slow reader may need minutes to make that buffer writable again.
  bool extend_if_reading();

  /// Passes on what the client has sent, when it speaks another protocol. `failed`: it has ended the connection.
  progress receive();

  /// After `send`: asks for more of a stream.
  void go_on();

  /// After the end of a response: drops its callbacks.
  void forget();

  void close();

  bool ended() const { return last_; }                     ///< the end of the answer was written
  bool keeps() const { return keep_; }                     ///< then further requests may follow
  bool drained() const { return drained_; }                ///< see `waiting_request`
  size_t buffered() const { return outbox_.size(); }       ///< bytes of the response in memory
  bool speaks() const { return received_ != nullptr; }     ///< another protocol than HTTP
  bool heeds_end() const { return streams_ || told_end_; } ///< who ends its own side wants nothing more

  channel connection;
  connection_ends ends;
  stage at = stage::fresh;
  std::string inbox; ///< received and not yet parsed
  head_scanner scanner;
  std::shared_ptr<exchange> request;          ///< from its headers until its handler has returned
  size_t discarded = 0;                       ///< bytes dropped while draining
  clock::time_point active_at = clock::now(); ///< when the client last sent or took something
  clock::time_point deadline = never;         ///< for the client to do its part
  clock::time_point remind_at = never;
  bool is_reused = false; ///< it has carried an earlier request
  bool watched = false;   ///< the system tells of `interest`
  uint32_t interest = 0;  ///< events of epoll

private:
  bool is_open() const { return connection.fd() >= 0 && at == stage::answer && !last_; }
  void add_head(std::string text);
  void tell(int status);
  void call(const std::function<void()>& x);

  connection_holder& owner_;
  const std::shared_ptr<mailbox> calls_;
  const milliseconds max_idle_;
  bool head_only_ = false;
  bool keep_ = false;
  bool drained_ = false;
  bool streams_ = false;
  bool last_ = false;
  bool probed_ = false;
  std::string outbox_;
  size_t sent_ = 0;           // of the outbox
  size_t unacknowledged_ = 0; // when the deadline was last set
  response answer_;           // its function also holds the client's place among the long requests
  std::function<void(int)> answered_;
  std::function<void()> taken_;
  std::function<void()> reminder_;
  std::shared_ptr<const std::function<void(std::string_view)>> received_;
  std::function<void()> told_end_;
};

} // namespace overwatch::http
