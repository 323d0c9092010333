#include "config/fs/owned_fd.hpp"
#include "tests/bench/noop_load.hpp"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <stdexcept>

/// Clients that listen: half of them to an event stream, half over Socket.IO.
namespace overwatch::bench {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds hearing_patience{60};
constexpr unsigned told_tasks = 20;
constexpr std::chrono::milliseconds pause{500};

constexpr std::string_view stream_request = "GET /api/overwatch/events HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
constexpr std::string_view socket_request =
  "GET /socket.io/?EIO=4&transport=websocket HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: Upgrade\r\nUpgrade: "
  "websocket\r\n"
  "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
// A text frame with a mask of zeros: "40", the connection to the namespace `/`.
constexpr std::string_view joining{"\x81\x82\0\0\0\0"
                                   "40",
                                   8};

class listeners {
public:
  listeners(uint16_t port, uint64_t count) : epoll_{::epoll_create1(EPOLL_CLOEXEC)}, clients_(count) {
    for (size_t i = 0; i < clients_.size(); ++i) {
      clients_[i].fd = support::connect_to_loopback(port);
      epoll_event event{};
      event.events = EPOLLIN;
      event.data.u64 = i;
      ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, clients_[i].fd.get(), &event);
      say(i, i % 2 == 0 ? stream_request : socket_request);
    }
  }

  /// Reads until all have been told one of the texts; how long it took is added for each.
  void hear(std::string_view of_streams, std::string_view of_sockets, clock::time_point since, histogram& times) {
    auto missing = clients_.size();
    for (auto& x : clients_)
      x.heard = false;
    std::array<epoll_event, 256> events{};
    while (missing > 0) {
      auto ready = ::epoll_wait(epoll_.get(), events.data(), events.size(), 1'000);
      if (clock::now() - since > hearing_patience)
        throw std::runtime_error{std::to_string(missing) + " of " + std::to_string(clients_.size()) +
                                 " clients were not told of a task"};
      for (int i = 0; i < ready; ++i) {
        auto number = events[static_cast<size_t>(i)].data.u64;
        auto& x = clients_[number];
        read(x);
        if (number % 2 != 0 && !x.joined && x.text.find("\r\n\r\n") != std::string::npos) {
          x.joined = true;
          say(number, joining);
        }
        if (x.heard || x.text.find(number % 2 == 0 ? of_streams : of_sockets) == std::string::npos)
          continue;
        x.heard = true;
        x.text.clear();
        times.add(clock::now() - since);
        --missing;
      }
    }
  }

private:
  struct client {
    owned_fd fd;
    std::string text;    // the end of what was read
    bool joined = false; // over Socket.IO
    bool heard = false;
  };

  void say(size_t i, std::string_view text) const {
    if (::send(clients_[i].fd.get(), text.data(), text.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(text.size()))
      throw std::runtime_error{"a client could not ask the node"};
  }

  static void read(client& x) {
    std::array<char, 16'384> buffer{};
    auto size = ::recv(x.fd.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size == 0)
      throw std::runtime_error{"the node ended a connection: " + x.text.substr(0, 200)};
    constexpr size_t kept = 256; // a text may come in two pieces
    if (x.text.size() > kept)
      x.text.erase(0, x.text.size() - kept);
    x.text.append(buffer.data(), static_cast<size_t>(std::max<ssize_t>(size, 0)));
  }

  owned_fd epoll_;
  std::vector<client> clients_;
};

} // namespace

void measure_listeners(const bench_options& options, report& results) {
  auto settings = bench_node(options);
  settings.more_config = "http { max-long-requests = " + std::to_string(options.listeners + 100) + " }\n";
  support::node_process node{std::move(settings)};
  node.start();
  support::node_api api{node.http_port()};
  results.set_version(api.version());
  auto empty = node.resident_bytes();
  auto start = clock::now();
  histogram connected;
  listeners all{node.http_port(), options.listeners};
  all.hear("\r\n\r\n", "40{", start, connected);
  results.set("listeners", static_cast<double>(options.listeners));
  results.set("listeners_connected_s", std::chrono::duration<double>(clock::now() - start).count());
  histogram told;
  auto task = noop_task();
  for (unsigned i = 0; i < told_tasks; ++i) {
    pause_until(clock::now() + pause);
    auto submitted = clock::now();
    auto id = to_string(api.submit(task));
    all.hear(id, id, submitted, told);
  }
  results.set("listeners_kb", (static_cast<double>(node.resident_bytes()) - static_cast<double>(empty)) / 1024 /
                                static_cast<double>(options.listeners));
  results.set("listeners_told_p50_ms", told.percentile_us(0.5) / 1000);
  results.set("listeners_told_p99_ms", told.percentile_us(0.99) / 1000);
  node.stop();
}

} // namespace overwatch::bench
