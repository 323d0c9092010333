#include "runtime/edge/port.hpp"

#include "config/log/log.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "http/auth/sessions.hpp"
#include "runtime/cluster/tcp_probe.hpp"
#include "runtime/edge/tls_stream.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/rand.h>
#include <sys/socket.h>

#include <array>
#include <map>
#include <set>
#include <stdexcept>
#include <utility>

namespace overwatch {

/// From the thread that dials: a connected socket, or the reason why there is none.
struct edge_dialled {
  uint64_t connection = 0;
  std::shared_ptr<owned_fd> socket;
  std::string problem;
};

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::edge_dialled)

namespace overwatch {

namespace {

constexpr std::chrono::seconds keepalive{10};
constexpr std::chrono::seconds longest_silence{22};
constexpr std::chrono::seconds longest_login{30};
constexpr std::chrono::seconds port_tick{2};
constexpr milliseconds connect_timeout{5'000};
constexpr size_t length_bytes = 4;
constexpr size_t read_bytes = 16 << 10;
constexpr size_t max_unauthenticated = 2'048; // connections; the oldest is closed first

// At most 500 handshakes a second: they run on the thread that also carries the cluster's messages.
constexpr unsigned accepts_at_once = 25;
constexpr milliseconds accept_pause{50};

class port_broker : public caf::io::broker {
public:
  port_broker(caf::actor_config& config, std::shared_ptr<owned_fd> listener)
    : caf::io::broker{config}, listener_{std::move(listener)} {}

  const char* name() const override { return "edge_port"; }

  void on_exit() override {
    connections_.clear();
    host_ = nullptr;
  }

protected:
  caf::behavior make_behavior() override {
    set_down_handler([this](const caf::down_msg& x) { receiver_down(x.source); });
    send(this, caf::tick_atom::value);
    return {
      [this](const edge_listen& x) { listen(x); },
      [this](const edge_dial& x) { dial(x); },
      [this](const edge_dialled& x) { dialled(x); },
      [this](const edge_frame& x) { write_frame(x.connection, x.bytes); },
      [this](const edge_ready& x) { resume_reading(x); },
      [this](const edge_hangup& x) { drop(x.connection); },
      [this](const caf::io::new_connection_msg& x) { accept(x); },
      [this](const caf::io::new_data_msg& x) { read(x); },
      [this](const caf::io::connection_closed_msg& x) {
        if (auto found = numbers_.find(x.handle.id()); found != numbers_.end())
          fail(uint64_t{found->second}, "the connection was closed");
      },
      [](const caf::io::acceptor_closed_msg&) { log_line(severity::error, "edge", "the listening socket failed"); },
      [this](caf::open_atom) { trigger(acceptor_); },
      [this](caf::tick_atom) { tick(); },
    };
  }

private:
  using time_point = caf::actor_clock::time_point;

  struct connection {
    tls_stream tls;
    caf::actor receiver;
    time_point opened_at;
    time_point heard_at;
    time_point wrote_at;
    std::optional<caf::io::connection_handle> handle{}; // none: it is being dialled
    std::string input{};
    size_t limit = max_hello_bytes; // of the next frame
    bool ready = false;             // its receiver takes it
  };

  connection& add(uint64_t number, tls_stream tls, caf::actor receiver) {
    auto now = clock().now();
    return connections_.emplace(number, connection{std::move(tls), std::move(receiver), now, now, now}).first->second;
  }

  void watch(const caf::actor& receiver) {
    if (watched_.insert(receiver.address()).second)
      monitor(receiver);
  }

  void use_socket(uint64_t number, connection& x, caf::io::connection_handle handle) {
    auto limit = static_cast<unsigned>(milliseconds{longest_login}.count()); // for a peer that does not read
    ::setsockopt(static_cast<int>(handle.id()), IPPROTO_TCP, TCP_USER_TIMEOUT, &limit, sizeof(limit));
    x.handle = handle;
    numbers_[handle.id()] = number;
    configure_read(handle, caf::io::receive_policy::at_most(read_bytes));
    flush_output(x);
  }

  // -- opening

  void listen(const edge_listen& x) {
    context_ = make_server_context(x.certificate);
    if (!context_) {
      log_line(severity::error, "edge", "the cluster's certificate for edge nodes is unreadable");
      return;
    }
    host_ = caf::actor_cast<caf::actor>(current_sender());
    watch(host_);
    if (*listener_)
      acceptor_ = add_doorman(listener_->release());
  }

  void accept(const caf::io::new_connection_msg& x) {
    if (++last_number_ % accepts_at_once == 0) {
      halt(acceptor_);
      delayed_send(this, accept_pause, caf::open_atom::value);
    }
    if (!host_) {
      close_socket(x.handle);
      return;
    }
    if (unauthenticated_.size() >= max_unauthenticated)
      drop(uint64_t{*unauthenticated_.begin()});
    unauthenticated_.insert(last_number_);
    auto& added = add(last_number_, {context_, {}}, host_);
    added.ready = true;
    use_socket(last_number_, added, x.handle);
  }

  void dial(const edge_dial& x) {
    if (!context_)
      context_ = make_client_context();
    drop(x.connection); // of an earlier agent
    watch(add(x.connection, {context_, x.fingerprint}, caf::actor_cast<caf::actor>(current_sender())).receiver);
    system().spawn<caf::detached + caf::hidden>([x, port = caf::actor_cast<caf::actor>(this)] {
      edge_dialled result{x.connection, {}, "the address is not host:port"};
      if (auto address = read_node_address(x.address)) {
        if (auto made = connect_tcp(address->host, address->port, connect_timeout))
          result.socket = std::make_shared<owned_fd>(std::move(made->socket));
        else
          result.problem = describe(made.error()).message;
      }
      caf::anon_send(port, std::move(result));
    });
  }

  void dialled(const edge_dialled& x) {
    auto found = connections_.find(x.connection);
    if (found == connections_.end() || found->second.handle)
      return;
    if (x.socket)
      use_socket(x.connection, found->second, add_scribe(x.socket->release()));
    else
      fail(x.connection, x.problem);
  }

  // -- frames

  void flush_output(connection& x) {
    if (!x.handle)
      return;
    auto bytes = x.tls.take_output();
    if (bytes.empty())
      return;
    write(*x.handle, bytes.size(), bytes.data());
    flush(*x.handle);
    x.wrote_at = clock().now();
  }

  void write_frame(uint64_t number, const std::string& bytes) {
    auto found = connections_.find(number);
    if (found == connections_.end())
      return;
    auto& x = found->second;
    if (x.handle && wr_buf(*x.handle).size() > max_orders_bytes) {
      fail(number, "the peer does not read");
      return;
    }
    std::string frame;
    for (size_t i = length_bytes; i-- > 0;)
      frame += static_cast<char>(bytes.size() >> (8 * i));
    x.tls.send(frame + bytes);
    flush_output(x);
  }

  void read(const caf::io::new_data_msg& data) {
    auto found = numbers_.find(data.handle.id());
    if (found == numbers_.end())
      return;
    auto number = found->second;
    auto& x = connections_.at(number);
    x.heard_at = clock().now();
    auto fault = x.tls.receive({data.buf.data(), data.buf.size()}, x.input);
    flush_output(x);
    if (!fault.empty())
      fail(number, fault);
    else if (x.input.size() > 2 * std::max(x.limit, x.receiver == host_ ? read_bytes : max_report_bytes))
      fail(number, "the peer sends faster than its messages are processed");
    else
      pass_on(number, x);
  }

  void pass_on(uint64_t number, connection& x) {
    std::string_view rest{x.input};
    while (rest.size() >= length_bytes) {
      size_t size = 0;
      for (auto byte : rest.substr(0, length_bytes))
        size = size << 8 | static_cast<uint8_t>(byte);
      if (x.ready && size > x.limit) {
        fail(number, "the peer sent a message of " + std::to_string(size) + " bytes, which is too large");
        return;
      }
      if (size > 0 && (!x.ready || rest.size() < length_bytes + size))
        break;
      if (size > 0) {
        x.ready = false;
        send(x.receiver, edge_frame{number, std::string{rest.substr(length_bytes, size)}});
      }
      rest.remove_prefix(length_bytes + size);
    }
    x.input.erase(0, x.input.size() - rest.size());
    if (x.input.empty())
      x.input.shrink_to_fit();
  }

  void resume_reading(const edge_ready& x) {
    auto sender = caf::actor_cast<caf::actor>(current_sender());
    auto found = connections_.find(x.connection);
    if (found == connections_.end()) {
      send(sender, edge_hangup{x.connection, "the connection was closed"});
      return;
    }
    auto& own = found->second;
    unauthenticated_.erase(x.connection);
    watch(sender);
    own.receiver = std::move(sender);
    own.limit = x.limit;
    own.ready = true;
    pass_on(x.connection, own);
  }

  // -- closing

  // CAF would wait for the peer to close its side.
  void close_socket(caf::io::connection_handle handle) {
    if (!valid(handle))
      return;
    ::shutdown(static_cast<int>(handle.id()), SHUT_RD);
    close(handle);
  }

  void drop(uint64_t number) {
    unauthenticated_.erase(number);
    if (auto gone = connections_.extract(number); gone && gone.mapped().handle) {
      numbers_.erase(gone.mapped().handle->id());
      close_socket(*gone.mapped().handle);
    }
  }

  void fail(uint64_t number, const std::string& reason) {
    const auto& x = connections_.at(number);
    send(x.receiver, edge_hangup{number, reason, x.tls.is_impostor()});
    drop(number);
  }

  void receiver_down(const caf::actor_addr& receiver) {
    watched_.erase(receiver);
    if (host_ && host_.address() == receiver)
      host_ = nullptr;
    for (auto i = connections_.begin(); i != connections_.end();)
      if (const auto& [number, x] = *i++; x.receiver.address() == receiver)
        drop(uint64_t{number});
  }

  void tick() {
    delayed_send(this, port_tick, caf::tick_atom::value);
    const auto now = clock().now();
    for (auto i = connections_.begin(); i != connections_.end();) {
      const auto number = i->first;
      const auto& x = (i++)->second;
      if (now - x.heard_at > longest_silence ||
          (unauthenticated_.contains(number) && now - x.opened_at > longest_login))
        fail(number, "the peer does not respond");
      else if (now - x.wrote_at > keepalive - port_tick)
        write_frame(number, {});
    }
  }

  std::shared_ptr<owned_fd> listener_;
  caf::io::accept_handle acceptor_;
  tls_context context_;
  caf::actor host_;
  std::map<uint64_t, connection> connections_;
  std::map<int64_t, uint64_t> numbers_; // by the id of their handle
  std::set<uint64_t> unauthenticated_;
  std::set<caf::actor_addr> watched_;
  uint64_t last_number_ = 0;
};

} // namespace

caf::actor start_edge_port(caf::actor_system& system, owned_fd listener) {
  caf::actor_config config{&system.middleman().backend()};
  return system.spawn_class<port_broker, caf::no_spawn_options>(config,
                                                                std::make_shared<owned_fd>(std::move(listener)));
}

edge_crypto make_edge_crypto() {
  auto random = [] {
    std::array<unsigned char, 32> bytes{};
    if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
      throw std::runtime_error{"the system has no source of randomness"};
    return http::hash_of_secret(std::string{bytes.begin(), bytes.end()});
  };
  return {http::hash_of_secret, random, make_edge_certificate};
}

} // namespace overwatch
