#include "http/transport/connection_loop.hpp"

#include "config/fs/thread_name.hpp"
#include "http/transport/client_socket.hpp"
#include "http/transport/held_connection.hpp"
#include "http/transport/loop_calls.hpp"
#include "http/transport/response_backlog.hpp"
#include "messages/inline_actors.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <thread>
#include <unordered_map>

namespace overwatch::http {

namespace {

using clock = std::chrono::steady_clock;

constexpr char first_byte_of_tls = 0x16;  // no method of HTTP begins with it
constexpr int accepted_in_a_row = 128;    // then the others have their turn
constexpr int reads_in_a_row = 16;        // likewise
constexpr milliseconds stop_interval{5};  // between checks whether the last responses are sent
constexpr milliseconds max_drain{10'000}; // of a request that was refused before its end
constexpr size_t max_drained_bytes = 256 * 1024 * 1024;
constexpr int max_inline_events = 4; // with more at once, this thread is too busy to run actors

// Longer than announced, so that a request sent at the last moment still finds the connection open.
constexpr milliseconds idle_limit = keep_alive_timeout + std::chrono::seconds{5};

void set_up(int fd) {
  int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on)); // finds out that a silent client's machine is gone
}

// In a burst, the responses to slow readers would far exceed their limit between two timed checks.
constexpr size_t checks_per_unsent_limit = 16;

} // namespace

class connection_loop::state : public connection_holder {
public:
  state(std::vector<listener> listeners, std::unique_ptr<tls_identity> identity, request_handler& requests,
        civetweb_workers& workers, http_metrics& metrics, options x)
    : options_{std::move(x)}, requests_{requests}, workers_{workers}, metrics_{metrics}, identity_{std::move(identity)},
      listeners_{std::move(listeners)}, epoll_{::epoll_create1(EPOLL_CLOEXEC)} {
    watch(mailbox_->fd(), EPOLLIN);
  }

  void start() {
    for (const auto& x : listeners_)
      watch(x.socket.get(), EPOLLIN);
    thread_ = std::thread{[this] {
      name_this_thread("http-loop");
      run();
    }};
  }

  std::shared_ptr<connection_thread> thread() const { return calls_; }

  void end_keep_alive() {
    mailbox_->put([this] {
      keeps_connections_ = false;
      end_each([](const held& x) { return x.at == stage::request && x.is_reused && x.inbox.empty(); });
    });
  }

  void stop(milliseconds farewell) {
    if (thread_.joinable()) {
      mailbox_->put([this, farewell] { take_leave(farewell); });
      thread_.join();
    }
    mailbox_->close();
  }

private:
  using held = held_connection;
  using stage = held_connection::stage;
  using held_ptr = std::shared_ptr<held>;

  void failed(const std::string& reason) override {
    if (options_.log)
      options_.log(log_level::error, "http: a response failed: " + reason);
  }

  bool keeps_connections() const override { return keeps_connections_; }

  void watch(int fd, uint32_t events) { control(EPOLL_CTL_ADD, fd, events); }

  void control(int operation, int fd, uint32_t events) const {
    epoll_event x{};
    x.events = events;
    x.data.fd = fd;
    ::epoll_ctl(epoll_.get(), operation, fd, &x);
  }

  void watch(held& x, uint32_t events) {
    if (x.watched && x.interest == events)
      return;
    control(x.watched ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, x.connection.fd(), events);
    x.watched = true;
    x.interest = events;
  }

  void watch(held& x, progress needed) { watch(x, needed == progress::wants_write ? EPOLLOUT : EPOLLIN); }

  // Connections first, then what adds new ones: a number that was closed meanwhile cannot be mistaken for another.
  void run() {
    std::array<epoll_event, 256> events{};
    auto looked = clock::now();
    calls_->begin();
    while (!stopping_ || (answering_ > 0 && clock::now() < stop_at_)) {
      auto count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), time_to_sleep());
      inline_actors woken;
      bool knocks = false;
      for (int i = 0; i < count; ++i) {
        const auto& [what, about] = events[static_cast<size_t>(i)];
        if (auto found = clients_.find(about.fd); found != clients_.end())
          guarded(found->second, [this, flags = what](const held_ptr& x) { go_on(x, flags); });
        else
          knocks = knocks || about.fd != mailbox_->fd();
      }
      for (const auto& call : mailbox_->take()) {
        attempt(call);
        if (newly_unsent_ > options_.max_unsent_bytes / checks_per_unsent_limit)
          limit_slow_readers();
      }
      while (auto call = calls_->take_due())
        attempt(call);
      if (knocks)
        accept_all();
      if (auto now = clock::now(); now - looked >= precision) {
        looked = now;
        look_at_clocks(now);
      }
      // Last: else what new connections ask for would wait for the next round.
      requests_.send_gathered();
      if (count <= max_inline_events)
        woken.run();
    }
    for (auto& [fd, x] : std::exchange(clients_, {}))
      close(*x);
    calls_->clear();
  }

  // No exception may end the loop.
  void attempt(const std::function<void()>& call) {
    try {
      call();
    } catch (const std::exception& e) {
      failed(e.what());
    }
  }

  // An exception, such as a failed allocation, ends only the connection that caused it.
  template <class Step>
  void guarded(held_ptr x, Step step) {
    try {
      step(x);
    } catch (const std::exception& e) {
      failed(e.what());
      end(*x);
    }
  }

  int time_to_sleep() const {
    if (stopping_)
      return static_cast<int>(stop_interval.count());
    auto next = calls_->next();
    if (clients_.empty() && !full_ && next == clock::time_point::max())
      return -1;
    auto left = next - std::min(next, clock::now());
    return static_cast<int>(std::min(std::chrono::ceil<milliseconds>(left), precision).count());
  }

  void go_on(const held_ptr& x, uint32_t events) {
    switch (x->at) {
    case stage::fresh:
      choose_protocol(x);
      return;
    case stage::handshake:
      shake_hands(x);
      return;
    case stage::request:
    case stage::body:
      read_request(x);
      return;
    case stage::working: // the event comes again when the handler has returned
      x->watched = false;
      control(EPOLL_CTL_DEL, x->connection.fd(), 0);
      return;
    case stage::draining:
      drain(*x);
      return;
    case stage::answer:
      // Who only ended its own side may still wait for one answer, but not for a stream.
      if (x->speaks() && !x->ended())
        listen(*x, events);
      else if ((events & (EPOLLERR | EPOLLHUP)) != 0 || (x->heeds_end() && (events & EPOLLRDHUP) != 0))
        end(*x);
      else
        probe_and_flush(*x, events);
      return;
    }
  }

  void probe_and_flush(held& x, uint32_t events) {
    if ((events & EPOLLRDHUP) != 0)
      x.probe();
    flush(x);
  }

  void listen(held& x, uint32_t events) {
    if ((events & ~uint32_t{EPOLLOUT}) != 0 && x.receive() == progress::failed)
      end(x);
    else if (x.connection.fd() >= 0 && x.unsent() > 0)
      flush(x);
  }

  void accept_all() {
    if (full_)
      return;
    for (const auto& x : listeners_)
      for (int i = 0; i < accepted_in_a_row; ++i) {
        owned_fd fresh{::accept4(x.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
        if (!fresh) {
          if (errno != EMFILE && errno != ENFILE && errno != ENOBUFS && errno != ENOMEM)
            break;
          if (end_most_silent(true))
            continue;
          pause_accepting();
          break;
        }
        set_up(fresh.get());
        metrics_.connection_opened();
        if (clients_.size() - answering_ >= options_.max_silent)
          end_most_silent(false);
        auto client = std::make_shared<held>(*this, mailbox_, channel{std::move(fresh)}, options_.timeout);
        const auto ends = ends_of_accepted(client->connection.fd());
        client->ends.address = ends.client.address_text();
        client->ends.port = ends.server.port;
        client->ends.socket = std::make_shared<client_socket>(ends, sockets_);
        client->deadline = clock::now() + idle_limit;
        clients_.emplace(client->connection.fd(), client);
        guarded(client, [this](const held_ptr& one) { choose_protocol(one); });
      }
  }

  // Out of file descriptors: until the next look at the clocks the system keeps those that knock.
  void pause_accepting() {
    full_ = true;
    for (const auto& x : listeners_)
      control(EPOLL_CTL_MOD, x.socket.get(), 0);
  }

  // Only a connection that waits for its client has a deadline.
  bool end_most_silent(bool readers_too) {
    held_ptr oldest;
    for (const auto& [fd, x] : clients_)
      if (x->deadline != held::never && (readers_too || x->at != stage::answer) &&
          (!oldest || x->active_at < oldest->active_at))
        oldest = x;
    if (oldest)
      end(*oldest);
    return oldest != nullptr;
  }

  void choose_protocol(const held_ptr& x) {
    char first = 0;
    auto result = identity_ ? x->connection.peek(first) : progress::done;
    if (result == progress::failed) {
      end(*x);
    } else if (result != progress::done) {
      watch(*x, result);
    } else if (first == first_byte_of_tls) {
      encrypt(x);
    } else if (identity_ && !x->connection.is_local()) {
      refuse(*x, error_response(400, "malformed", "this address requires HTTPS: use https:// instead of http://"));
    } else {
      x->at = stage::request;
      read_request(x);
    }
  }

  void encrypt(const held_ptr& x) {
    x->connection.encrypt(identity_->accept(x->connection.fd()));
    x->ends.encrypted = true;
    x->at = stage::handshake;
    x->deadline = clock::now() + options_.timeout;
    if (x->connection.encrypted())
      shake_hands(x);
    else
      end(*x);
  }

  void shake_hands(const held_ptr& x) {
    auto result = x->connection.shake_hands();
    if (result == progress::failed) {
      end(*x);
    } else if (result != progress::done) {
      watch(*x, result);
    } else {
      x->at = stage::request;
      x->deadline = clock::now() + idle_limit;
      read_request(x);
    }
  }

  // Reads only when the inbox does not suffice, so at most one read of a body arrives before its client is authorized.
  void read_request(const held_ptr& x) {
    static_assert(channel::record_bytes <= small_body_bytes);
    for (int i = 0; !parse_inbox(x); ++i) {
      size_t size = 0;
      auto result =
        i < reads_in_a_row ? x->connection.read(buffer_.data(), buffer_.size(), size) : progress::wants_read;
      if (result == progress::failed && x->at == stage::body) {
        x->request->body.fail(error_response(400, "malformed", "the connection closed before the body was complete"));
      } else if (result == progress::failed) {
        end(*x);
        return;
      } else if (result != progress::done) {
        watch(*x, result);
        return;
      }
      x->active_at = clock::now();
      x->inbox.append(buffer_.data(), size);
    }
  }

  // False if more bytes are needed.
  bool parse_inbox(const held_ptr& x) {
    if (x->at == stage::request) {
      auto size = x->scanner.scan(x->inbox);
      if (size == 0) {
        if (!x->inbox.empty())
          x->deadline = std::min(x->deadline, clock::now() + options_.timeout);
        return false;
      }
      x->request = requests_.begin(std::string_view{x->inbox}.substr(0, size), x->ends);
      x->inbox.erase(0, size);
    }
    auto& request = *x->request;
    request.body.read(x->inbox);
    if (x->at == stage::request && request.has_admission() && request.body.wants_more())
      expect_body(*x);
    if (request.has_admission() && request.body.wants_more())
      return false;
    dispatch(x);
    return true;
  }

  void expect_body(held& x) {
    x.request->expect_body();
    if (x.request->body.wants_more() && x.request->head.fields().expects_continue())
      x.send_continue();
    x.at = stage::body;
    x.deadline = clock::now() + options_.timeout;
  }

  void dispatch(const held_ptr& x) {
    x->at = stage::working;
    x->deadline = held::never;
    ++answering_;
    if (x->request->fast) {
      resume(x, x->request->run());
      return;
    }
    workers_.serve(x->request->head.text(), [this, x, request = x->request] {
      backlog_.wait_for_room();
      auto result = request->run();
      auto share = backlog_.add(result ? result->body.size() : 0);
      mailbox_->put([this, x, answer = std::move(result), share = std::move(share)]() mutable {
        guarded(x, [&](const held_ptr& one) { resume(one, std::move(answer)); });
        share.reset();
      });
    });
  }

  // With the result of `exchange::run`.
  void resume(const held_ptr& x, std::optional<response> answer) {
    if (!answer) {
      x->at = stage::body;
      --answering_;
      expect_body(*x);
      if (stopping_)
        end(*x);
      else
        read_request(x);
      return;
    }
    auto request = std::move(x->request);
    waiting_request client;
    client.head_only = request->head.fields().method() == "HEAD";
    if (!request->head.error() && request->body.complete()) {
      client.keep = request->head.fields().keeps_alive();
      client.drained = x->inbox.empty();
    }
    auto record = request->recorder(*answer);
    if (answer->later) {
      x->expect_answer(client, std::move(*answer), std::move(record));
      if (!x->watched)
        watch(*x, x->wants_probe() ? uint32_t{EPOLLRDHUP} : 0u);
      x->ask();
    } else {
      x->expect_answer(client, {}, std::move(record));
      x->answer(std::move(*answer));
    }
  }

  // For a client whose headers were not read.
  void refuse(held& x, response answer) {
    x.expect_answer({}, {}, [this](int status) { metrics_.finished(http_metrics::no_route, status, {}, false); });
    ++answering_;
    x.answer(std::move(answer));
  }

  void flush(held& x) override {
    const bool was_waiting = x.deadline != held::never;
    auto result = x.send();
    if (result == progress::failed) {
      end(x);
    } else if (result != progress::done) {
      newly_unsent_ += was_waiting ? 0 : x.buffered();
      if (x.speaks() && !x.ended())
        watch(x, uint32_t{EPOLLIN} | uint32_t{EPOLLOUT});
      else
        watch(x, result);
    } else if (!x.ended()) {
      watch(x, x.speaks() ? uint32_t{EPOLLIN} : x.heeds_end() || x.wants_probe() ? uint32_t{EPOLLRDHUP} : 0u);
      x.go_on();
    } else if (x.keeps() && !stopping_) {
      --answering_;
      await_next(x);
    } else if (!x.drained() && !x.heeds_end() && !stopping_) {
      --answering_;
      begin_drain(x);
    } else {
      end(x);
    }
  }

  // The next request gets its own object, so a handler that still holds the old one cannot write into its response.
  void await_next(held& x) {
    auto next = std::make_shared<held>(*this, mailbox_, std::move(x.connection), options_.timeout);
    next->ends = std::move(x.ends);
    next->inbox = x.inbox;
    next->watched = x.watched;
    next->interest = x.interest;
    next->at = stage::request;
    next->is_reused = true;
    next->deadline = clock::now() + idle_limit;
    auto previous = std::exchange(clients_.at(next->connection.fd()), next);
    previous->forget();
    watch(*next, EPOLLIN);
    // Not at once: a client that has asked for much in a row would keep the others waiting.
    if (!next->inbox.empty())
      mailbox_->put([this, next] {
        if (next->at == stage::request && next->connection.fd() >= 0)
          guarded(next, [this](const held_ptr& one) { read_request(one); });
      });
  }

  // Closing a connection on which the client still sends would reset it and could destroy the response.
  void begin_drain(held& x) {
    x.forget();
    x.at = stage::draining;
    x.deadline = clock::now() + max_drain;
    x.connection.stop_sending();
    watch(x, EPOLLIN);
  }

  void drain(held& x) {
    size_t size = 0;
    if (x.connection.discard(size) == progress::failed || (x.discarded += size) > max_drained_bytes)
      end(x);
  }

  static bool is_answering(const held& x) { return x.at == stage::working || x.at == stage::answer; }

  void end(held& x) override {
    auto found = clients_.find(x.connection.fd());
    if (found == clients_.end() || found->second.get() != &x)
      return;
    auto keeps_it = std::move(found->second);
    clients_.erase(found);
    if (is_answering(x))
      --answering_;
    close(x);
  }

  void close(held& x) {
    x.close();
    metrics_.connection_closed();
  }

  void look_at_clocks(clock::time_point now) {
    if (std::exchange(full_, false))
      for (const auto& x : listeners_)
        control(EPOLL_CTL_MOD, x.socket.get(), EPOLLIN);
    std::vector<held_ptr> due;
    for (const auto& [fd, x] : clients_)
      if (x->deadline <= now || x->remind_at <= now)
        due.push_back(x);
    limit_slow_readers();
    for (const auto& x : due) {
      if (x->connection.fd() < 0)
        continue;
      if (x->deadline <= now)
        guarded(x, [this](const held_ptr& one) { time_out(one); });
      else if (x->remind_at <= now)
        x->call_reminder();
    }
  }

  void time_out(const held_ptr& x) {
    auto too_slow = [this](const std::string& what) {
      return error_response(408, "timed_out",
                            what + " did not arrive within " + std::to_string(options_.timeout.count()) + " ms");
    };
    if (x->at == stage::body) {
      x->request->body.fail(too_slow("the body"));
      dispatch(x);
    } else if (x->at == stage::request && !x->inbox.empty()) {
      refuse(*x, too_slow("the headers"));
    } else if (x->at != stage::answer || !x->extend_if_reading()) {
      end(*x);
    }
  }

  // The most recently active reader is spared, so that a single response of any size can be delivered.
  void limit_slow_readers() {
    newly_unsent_ = 0;
    std::vector<held_ptr> readers;
    for (const auto& [fd, x] : clients_)
      if (x->at == stage::answer && x->deadline != held::never)
        readers.push_back(x);
    std::sort(readers.begin(), readers.end(), [](const auto& a, const auto& b) { return a->active_at > b->active_at; });
    size_t bytes = 0;
    for (size_t i = 0; i < readers.size(); ++i) {
      bytes += readers[i]->buffered();
      if (i > 0 && (i >= options_.max_silent || bytes > options_.max_unsent_bytes))
        end(*readers[i]);
    }
  }

  void take_leave(milliseconds farewell) {
    stopping_ = true;
    keeps_connections_ = false;
    stop_at_ = clock::now() + farewell;
    listeners_.clear();
    end_each([](const held& x) { return !is_answering(x); });
  }

  void end_each(bool (*is_chosen)(const held&)) {
    std::vector<held_ptr> chosen;
    for (const auto& [fd, x] : clients_)
      if (is_chosen(*x))
        chosen.push_back(x);
    for (const auto& x : chosen)
      end(*x);
  }

  const options options_;
  request_handler& requests_;
  civetweb_workers& workers_;
  http_metrics& metrics_;
  std::unique_ptr<tls_identity> identity_;
  std::vector<listener> listeners_;
  owned_fd epoll_;
  response_backlog backlog_{options_.max_unsent_bytes / checks_per_unsent_limit};
  std::shared_ptr<mailbox> mailbox_ = std::make_shared<mailbox>();
  std::shared_ptr<loop_calls> calls_ = std::make_shared<loop_calls>(mailbox_);
  std::thread thread_;

  // Of the thread.
  socket_diagnostics sockets_;
  std::unordered_map<int, held_ptr> clients_;        // by file descriptor
  std::array<char, channel::record_bytes> buffer_{}; // for one read
  size_t answering_ = 0;                             // clients in the stages `working` and `answer`
  size_t newly_unsent_ = 0; // bytes of the responses that have stalled since `limit_slow_readers`
  bool full_ = false;       // no file descriptors are left
  bool keeps_connections_ = true;
  bool stopping_ = false;
  clock::time_point stop_at_;
};

connection_loop::connection_loop(std::vector<listener> listeners, std::unique_ptr<tls_identity> identity,
                                 request_handler& requests, civetweb_workers& workers, http_metrics& metrics, options x)
  : state_{
      std::make_unique<state>(std::move(listeners), std::move(identity), requests, workers, metrics, std::move(x))} {}

connection_loop::~connection_loop() { stop(milliseconds{0}); }

void connection_loop::start() { state_->start(); }

std::shared_ptr<connection_thread> connection_loop::thread() const { return state_->thread(); }

void connection_loop::end_keep_alive() { state_->end_keep_alive(); }

void connection_loop::stop(milliseconds farewell) { state_->stop(farewell); }

} // namespace overwatch::http
