#include "config/fs/owned_fd.hpp"
#include "messages/network.hpp"

#include <caf/actor_registry.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/io/basp/header.hpp>
#include <caf/io/basp/version.hpp>
#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <vector>

namespace overwatch {

namespace {

struct network_config : caf::actor_system_config {
  network_config() { load_network(*this); }
};

struct plain_config : caf::actor_system_config {
  plain_config() { load<caf::io::middleman>(); }
};

caf::behavior echo() {
  return {[](int32_t x) { return x; }};
}

/// A connection that sends only what the test writes.
class raw_peer {
public:
  explicit raw_peer(uint16_t port) {
    sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    EXPECT_EQ(::connect(socket_.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  }

  void handshake(caf::actor_system& system, caf::node_id id) const {
    auto payload = bytes_of(system, id);
    begin(system, caf::io::basp::message_type::client_handshake, static_cast<uint32_t>(payload.size()), 0);
    write(payload);
  }

  void begin(caf::actor_system& system, caf::io::basp::message_type type, uint32_t bytes, caf::actor_id to) const {
    write(bytes_of(system, caf::io::basp::header{type, 0, bytes, caf::io::basp::version, 0, to}));
  }

  void write(const std::vector<char>& bytes) const {
    EXPECT_EQ(::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  }

  bool closes_within(int milliseconds) const {
    pollfd wanted{socket_.get(), POLLRDHUP, 0};
    return ::poll(&wanted, 1, milliseconds) > 0;
  }

private:
  template <class T>
  static std::vector<char> bytes_of(caf::actor_system& system, T x) {
    std::vector<char> bytes;
    caf::binary_serializer sink{system, bytes};
    EXPECT_FALSE(sink(x));
    return bytes;
  }

  owned_fd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
};

/// The id of an actor system with this configuration.
template <class Config>
caf::node_id id_with() {
  Config config;
  return caf::actor_system{config}.node();
}

} // namespace

TEST(NetworkTest, EachSystemHasAnIdOfItsOwn) {
  network_config config;
  network_config other_config;
  caf::actor_system system{config};
  caf::actor_system other{other_config};
  EXPECT_TRUE(system.node());
  EXPECT_NE(system.node(), other.node());
  EXPECT_EQ(system.spawn([] {}).node(), system.node());
}

TEST(NetworkTest, OnlySilentPeersThatOweHeartbeatsAreDisconnected) {
  const auto plain_id = id_with<plain_config>();
  const auto slow_id = id_with<network_config>();
  const auto silent_id = id_with<network_config>();
  network_config config;
  caf::actor_system system{config};
  const auto port = system.middleman().open(0, "127.0.0.1");
  ASSERT_TRUE(port);
  const raw_peer plain{*port};
  plain.handshake(system, plain_id);
  const raw_peer slow{*port};
  slow.handshake(system, slow_id);
  slow.begin(system, caf::io::basp::message_type::direct_message, 1'000, 1);
  const raw_peer without_handshake{*port}; // CAF times a connection from its first complete header
  without_handshake.begin(system, caf::io::basp::message_type::client_handshake, 1'000, 0);
  const raw_peer silent{*port};
  silent.handshake(system, silent_id);

  bool was_receiving = false;
  for (int i = 0; i < 300 && !silent.closes_within(100); ++i) {
    slow.write({'x'});
    was_receiving = was_receiving || is_receiving(system, slow_id);
  }
  ASSERT_TRUE(silent.closes_within(0));
  EXPECT_TRUE(without_handshake.closes_within(30'000));
  EXPECT_FALSE(plain.closes_within(100)); // both are older than `silent`
  EXPECT_FALSE(slow.closes_within(0));
  EXPECT_TRUE(was_receiving);
  EXPECT_FALSE(is_receiving(system, plain_id));
}

TEST(NetworkTest, APlainProgramFindsThePublishedActorAndARegisteredOne) {
  network_config config;
  caf::actor_system system{config};
  const auto published = system.spawn(echo);
  const auto registered = system.spawn(echo);
  system.registry().put(caf::atom("known"), registered);
  const auto port = system.middleman().publish(published, 0, "127.0.0.1");
  ASSERT_TRUE(port);

  plain_config other_config;
  caf::actor_system other{other_config};
  const auto remote = other.middleman().remote_actor("127.0.0.1", *port);
  ASSERT_TRUE(remote);
  EXPECT_EQ(remote->id(), published.id());
  const caf::scoped_actor self{other};
  auto look_up = [&](caf::atom_value name) {
    auto [broker, request] = registry_request(other, system.node(), name);
    caf::actor_id found = 0;
    self->request(broker, std::chrono::seconds{30}, std::move(request))
      .receive([&](const caf::strong_actor_ptr& x) { found = x ? x->id() : 0; },
               [&](const caf::error& why) { ADD_FAILURE() << other.render(why); });
    return found;
  };
  EXPECT_EQ(look_up(caf::atom("known")), registered.id());
  EXPECT_EQ(look_up(caf::atom("unknown")), 0U);
  caf::anon_send_exit(published, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(registered, caf::exit_reason::user_shutdown);
}

} // namespace overwatch
