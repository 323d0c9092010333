// CAF 0.17.6 keeps a socket subscribed to write events while it has bytes to send, even if the TLS handshake needs to
// read. Its transport is private, so this file assembles another one from CAF's session, stream and middleman actor.

#include "messages/tls_transport.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/openssl/manager.hpp>

#if __has_include(<openssl/ssl.h>)

#include <caf/detail/socket_guard.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/middleman_actor_impl.hpp>
#include <caf/io/network/doorman_impl.hpp>
#include <caf/io/network/stream.hpp>
#include <caf/io/scribe.hpp>
#include <caf/openssl/session.hpp>
#include <caf/send.hpp>

#include <sys/socket.h>

#include <stdexcept>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

namespace caf_net = caf::io::network;

/// A TLS connection in CAF's event loop. Until the handshake is complete, it holds back what its owner writes, and
/// subscribes to write events only while OpenSSL asks for them. Used only on the loop's thread.
class handshaking_stream final : public caf_net::stream {
public:
  handshaking_stream(caf_net::default_multiplexer& loop, caf_net::native_socket socket,
                     caf::openssl::session_ptr session, caf_net::stream_manager& owner)
    : stream{loop, socket}, session_{std::move(session)}, owner_{owner} {}

  std::vector<char>& output() { return phase_ == phase::established ? wr_buf() : held_; }

  void handle_event(caf_net::operation event) override {
    if (phase_ == phase::handshake && event != caf_net::operation::propagate_error && handshake_wants_write())
      force_empty_write(&owner_);
    else
      handle_event_impl(event, *this);
  }

  // An unfinished handshake has nothing to deliver, and must not wait for its peer to read.
  void graceful_shutdown() override {
    if (phase_ == phase::handshake) {
      phase_ = phase::failed;
      ::shutdown(fd(), SHUT_RDWR);
    }
    stream::graceful_shutdown();
  }

  // The policy of `handle_event_impl`. `indeterminate` ends a read, and unsubscribes from write events.
  caf_net::rw_state read_some(size_t& size, caf_net::native_socket socket, void* bytes, size_t capacity) {
    return phase_ == phase::established ? session_->read_some(size, socket, bytes, capacity) : no_transfer(size);
  }
  caf_net::rw_state write_some(size_t& size, caf_net::native_socket socket, const void* bytes, size_t count) {
    return phase_ == phase::established ? session_->write_some(size, socket, bytes, count) : no_transfer(size);
  }
  bool must_read_more(caf_net::native_socket socket, size_t threshold) {
    return phase_ == phase::established && session_->must_read_more(socket, threshold);
  }

private:
  enum class phase : uint8_t { handshake, established, failed };

  caf_net::rw_state no_transfer(size_t& size) const {
    size = 0;
    return phase_ == phase::failed ? caf_net::rw_state::failure : caf_net::rw_state::indeterminate;
  }

  // Advances the handshake. The session reveals its state only through empty transfers: a write returns `success` if
  // OpenSSL wants to write, and a read returns `indeterminate` once the handshake is complete.
  bool handshake_wants_write() {
    size_t size = 0;
    const auto written = session_->write_some(size, fd(), nullptr, 0);
    if (written == caf_net::rw_state::success)
      return true;
    const auto read = written == caf_net::rw_state::failure ? written : session_->read_some(size, fd(), nullptr, 0);
    if (read == caf_net::rw_state::failure) {
      phase_ = phase::failed;
    } else if (read == caf_net::rw_state::indeterminate) {
      phase_ = phase::established;
      wr_buf().swap(held_);
      flush(&owner_);
    }
    return false;
  }

  caf::openssl::session_ptr session_;
  caf_net::stream_manager& owner_;
  std::vector<char> held_;
  phase phase_ = phase::handshake;
};

class tls_scribe final : public caf::io::scribe {
public:
  tls_scribe(caf_net::default_multiplexer& loop, caf_net::native_socket socket, caf::openssl::session_ptr session)
    : scribe{caf_net::conn_hdl_from_socket(socket)}, stream_{loop, socket, std::move(session), *this} {}

  void configure_read(caf::io::receive_policy::config config) override {
    stream_.configure_read(config);
    if (std::exchange(is_started_, true))
      return;
    stream_.start(this);
    stream_.force_empty_write(this); // the first event continues the handshake that the session has begun
  }

  void graceful_shutdown() override {
    stream_.graceful_shutdown();
    detach(&stream_.backend(), false);
  }

  std::string addr() const override {
    const auto address = caf_net::remote_addr_of_fd(stream_.fd());
    return address ? *address : std::string{};
  }

  uint16_t port() const override {
    const auto number = caf_net::remote_port_of_fd(stream_.fd());
    return number ? *number : uint16_t{0};
  }

  void ack_writes(bool enable) override { stream_.ack_writes(enable); }
  std::vector<char>& wr_buf() override { return stream_.output(); }
  std::vector<char>& rd_buf() override { return stream_.rd_buf(); }
  void flush() override { stream_.flush(this); }
  void add_to_loop() override { stream_.activate(this); }
  void remove_from_loop() override { stream_.passivate(); }

private:
  handshaking_stream stream_;
  bool is_started_ = false;
};

caf_net::default_multiplexer& loop_of(caf::actor_system& system) {
  return static_cast<caf_net::default_multiplexer&>(system.middleman().backend());
}

/// Takes over the socket. Returns null if the files cannot be loaded, or the handshake has failed already.
caf::io::scribe_ptr make_tls_scribe(caf::actor_system& system, caf_net::native_socket socket, bool is_accepted,
                                    const tls_files_check& can_load) {
  caf::detail::socket_guard guard{socket};
  if (can_load && !can_load())
    return nullptr;
  caf_net::nonblocking(socket, true);
  caf::openssl::session_ptr session;
  try {
    session = caf::openssl::make_session(system, socket, is_accepted);
  } catch (const std::runtime_error&) {
    if (can_load)
      can_load(); // the files have just changed, and CAF's errors would end the thread's next connection
  }
  if (!session)
    return nullptr;
  return caf::make_counted<tls_scribe>(loop_of(system), guard.release(), std::move(session));
}

class tls_doorman final : public caf_net::doorman_impl {
public:
  tls_doorman(caf_net::default_multiplexer& loop, caf_net::native_socket socket, tls_files_check can_load)
    : doorman_impl{loop, socket}, can_load_{std::move(can_load)} {}

  bool new_connection() override {
    if (detached())
      return false;
    auto accepted = make_tls_scribe(parent()->system(), acceptor_.accepted_socket(), true, can_load_);
    if (!accepted)
      return false;
    const auto connection = accepted->hdl();
    parent()->add_scribe(std::move(accepted));
    return doorman::new_connection(&acceptor_.backend(), connection);
  }

private:
  tls_files_check can_load_;
};

class tls_middleman final : public caf::io::middleman_actor_impl {
public:
  tls_middleman(caf::actor_config& config, caf::actor broker, tls_files_check can_load)
    : middleman_actor_impl{config, std::move(broker)}, can_load_{std::move(can_load)} {}

protected:
  caf::expected<caf::io::scribe_ptr> connect(const std::string& host, uint16_t port) override {
    const auto socket = caf_net::new_tcp_connection(host, port);
    if (!socket)
      return socket.error();
    if (auto connected = make_tls_scribe(system(), *socket, false, can_load_))
      return connected;
    return caf::sec::cannot_connect_to_node;
  }

  caf::expected<caf::io::doorman_ptr> open(uint16_t port, const char* address, bool reuse) override {
    const auto socket = caf_net::new_tcp_acceptor_impl(port, address, reuse);
    if (!socket)
      return socket.error();
    return caf::io::doorman_ptr{caf::make_counted<tls_doorman>(loop_of(system()), *socket, can_load_)};
  }

private:
  tls_files_check can_load_;
};

/// Takes the slot of a module that nobody loads and that starts after CAF's OpenSSL module. It replaces that module's
/// actor before anything has used it; that module stops the replacement.
class tls_supplement final : public caf::actor_system::module {
public:
  tls_supplement(caf::actor_system& system, tls_files_check can_load)
    : system_{system}, can_load_{std::move(can_load)} {}

  void start() override {
    auto& handle = const_cast<caf::io::middleman_actor&>(system_.openssl_manager().actor_handle());
    caf::anon_send_exit(handle, caf::exit_reason::kill);
    handle = system_.spawn<tls_middleman, caf::detached + caf::hidden>(
      system_.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP")), can_load_);
  }

  void init(caf::actor_system_config&) override {}
  void stop() override {}
  id_t id() const override { return network_manager; }
  void* subtype_ptr() override { return this; }

private:
  caf::actor_system& system_;
  tls_files_check can_load_;
};

} // namespace

void load_tls_network(caf::actor_system_config& config, const tls_files_check& can_load) {
  config.load<caf::openssl::manager>();
  config.module_factories.emplace_back([can_load](caf::actor_system& system) -> caf::actor_system::module* {
    return new tls_supplement{system, can_load};
  });
}

} // namespace overwatch

#else

void overwatch::load_tls_network(caf::actor_system_config& config, const tls_files_check&) {
  config.load<caf::openssl::manager>();
}

#endif
