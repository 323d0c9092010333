// This code relies on how CAF 0.17.6 works at run time: its module slots, node ids and BASP broker. CAF has no public
// API for any of it. `tests/messages/network_test.cpp` fails when one of these assumptions breaks.

#include "messages/network.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/node_id.hpp>
#include <caf/scoped_actor.hpp>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <random>
#include <set>
#include <utility>

namespace overwatch {

namespace {

constexpr std::chrono::milliseconds heartbeat{500};
constexpr std::chrono::seconds longest_silence{2};   // then a connection ends
constexpr std::chrono::seconds longest_handshake{5}; // TLS and CAF's own together
constexpr std::chrono::milliseconds listen_interval{200};
constexpr uint32_t pid_limit = 1U << 22; // PID_MAX_LIMIT of Linux

caf::actor basp_broker_of(caf::actor_system& system) {
  return system.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
}

caf::node_id random_id() {
  std::random_device random;
  caf::node_id::default_data::host_id_type host;
  std::generate(host.begin(), host.end(), [&] { return static_cast<uint8_t>(random()); });
  return caf::make_node_id(random() | pid_limit, host);
}

/// Whether the peer has completed its handshake with CAF's default id, which holds a real process id. Such a program
/// did not call `load_network`, and by default CAF sends no heartbeats.
bool is_plain_program(const caf::node_id& peer) {
  using default_id = caf::node_id::default_data;
  return peer && peer->implementation_id() == default_id::class_id &&
         static_cast<const default_id&>(*peer).process_id() < pid_limit;
}

/// Stands behind the network module, in the place of one that nobody loads: CAF has set the id when this one is
/// initialised, and nothing has started yet.
class network_supplement final : public caf::actor_system::module {
public:
  explicit network_supplement(caf::actor_system& system) : system_{system} {}

  void init(caf::actor_system_config&) override { const_cast<caf::node_id&>(system_.node()) = random_id(); }

  void start() override {
    auto listener = [this](caf::event_based_actor* self) -> caf::behavior {
      self->send(self, caf::tick_atom::value);
      return {[=, this](caf::tick_atom) {
        self->delayed_send(self, listen_interval, caf::tick_atom::value);
        system_.middleman().backend().post([this] { listen(); });
      }};
    };
    listener_ = system_.spawn<caf::hidden>(listener);
  }

  void stop() override {
    caf::scoped_actor self{system_, true};
    self->send_exit(listener_, caf::exit_reason::kill);
    self->wait_for(listener_);
    listener_ = nullptr;
  }

  id_t id() const override { return opencl_manager; }
  void* subtype_ptr() override { return this; }

  bool is_receiving(const caf::node_id& from) const {
    std::lock_guard lock{mutex_};
    return senders_.count(from) > 0;
  }

private:
  /// On the thread of the connections.
  void listen() {
    auto handle = basp_broker_of(system_);
    auto& broker = *static_cast<caf::io::basp_broker*>(caf::actor_cast<caf::abstract_actor*>(handle));
    auto now = system_.clock().now();
    std::set<caf::node_id> senders;
    for (auto& [connection, x] : broker.ctx) {
      tcp_info info{};
      socklen_t size = sizeof(info);
      if (::getsockopt(static_cast<int>(connection.id()), IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
        continue;
      std::chrono::milliseconds silent{info.tcpi_last_data_recv};
      x.last_seen = std::max(x.last_seen, now - silent);
      auto peer = broker.instance.tbl().lookup_direct(connection);
      if (is_plain_program(peer)) // alive while its kernel acknowledges our heartbeats
        x.last_seen = std::max(x.last_seen, now - std::chrono::milliseconds{info.tcpi_last_ack_recv});
      if (x.cstate == caf::io::basp::await_payload && silent < heartbeat)
        senders.insert(std::move(peer));
    }
    end_late_handshakes(broker, now);
    std::lock_guard lock{mutex_};
    senders_ = std::move(senders);
  }

  /// CAF does not time an accepted connection before its first complete header, and every byte extends the time.
  void end_late_handshakes(caf::io::basp_broker& broker, caf::actor_clock::time_point now) {
    const auto earlier = std::exchange(handshakes_, {});
    for (const auto& connection : broker.connections()) {
      const auto socket = static_cast<int>(connection.id());
      struct stat file {};
      if (broker.instance.tbl().lookup_direct(connection) || ::fstat(socket, &file) != 0)
        continue;
      const auto known = earlier.find(file.st_ino);
      const auto began = handshakes_[file.st_ino] = known == earlier.end() ? now : known->second;
      if (now - began > longest_handshake)
        ::shutdown(socket, SHUT_RDWR); // CAF then cleans up as after any lost connection
    }
  }

  caf::actor_system& system_;
  caf::actor listener_;
  std::map<ino_t, caf::actor_clock::time_point> handshakes_; // their starts, by inode because descriptors are reused
  mutable std::mutex mutex_;
  std::set<caf::node_id> senders_; // of messages that are under way
};

} // namespace

void load_network(caf::actor_system_config& config) {
  config.set("middleman.heartbeat-interval", caf::timespan{heartbeat});
  config.set("middleman.connection-timeout", caf::timespan{longest_silence});
  config.load<caf::io::middleman>();
  config.module_factories.emplace_back(
    [](caf::actor_system& system) -> caf::actor_system::module* { return new network_supplement{system}; });
}

bool is_handshake_timeout(const caf::error& error) {
  return error == caf::sec::connection_timeout || error == caf::sec::request_timeout;
}

bool is_receiving(caf::actor_system& system, const caf::node_id& from) {
  return system.has_opencl_manager() &&
         reinterpret_cast<const network_supplement&>(system.opencl_manager()).is_receiving(from);
}

std::pair<caf::actor, caf::message> registry_request(caf::actor_system& system, const caf::node_id& node,
                                                     caf::atom_value name) {
  return {basp_broker_of(system), caf::make_message(caf::forward_atom::value, node, caf::atom("ConfigServ"),
                                                    caf::make_message(caf::get_atom::value, name))};
}

} // namespace overwatch
