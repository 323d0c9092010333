#include "http/server.hpp"
#include "http/api/service.hpp"
#include "http/compat/socketio/engine.hpp"
#include "messages/type_ids.hpp"
#include "tests/socketio/echo_application.hpp"

#include <CLI/CLI.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>

#include <csignal>
#include <iostream>

/// Serves `echo_application` at /socket.io/ and, without Socket.IO, each message back at /engine.io/: for real clients
/// and for the conformance suites of both protocols.
namespace overwatch::http::socketio {

namespace {

struct message_config : caf::actor_system_config {
  message_config() { add_messages(*this); }
};

// Nobody asks it anything: there are no tasks here.
caf::behavior idle_gateway(caf::event_based_actor*) {
  return {[](caf::ok_atom) {}};
}

class echo_protocol : public protocol {
public:
  void opened(const session_ptr&) override {}
  void received(const session_ptr& x, bool is_text, std::string_view data) override {
    if (is_text)
      x->send(std::make_shared<const outgoing>(std::string{"4"}.append(data)));
    else
      x->send(std::make_shared<const outgoing>("", std::vector<std::string>{std::string{data}}));
  }
  void closed(const session_ptr&) override {}
};

/// Tells everybody the time, again and again.
class ticking_application : public echo_application {
public:
  explicit ticking_application(milliseconds interval) : interval_{interval} {}

  void start(std::shared_ptr<broadcaster> all) override {
    echo_application::start(std::move(all));
    if (interval_ > milliseconds{0})
      tick();
  }

private:
  void tick() {
    auto time = std::chrono::system_clock::now().time_since_epoch() / milliseconds{1};
    clients->emit("/", "", "tick", std::to_string(time));
    clients->post([this] { tick(); }, interval_);
  }

  const milliseconds interval_;
};

engine_options raw_options; // set before the first request

engine& raw_engine(service& s) {
  static engine result{raw_options, s.thread, std::make_shared<echo_protocol>()};
  return result;
}

std::vector<route> raw_routes() {
  auto get = [](service& s, const request& x) { return raw_engine(s).get(x); };
  auto post = [](service& s, const request& x) { return raw_engine(s).post(x); };
  return {
    route{"GET", "/engine.io/", needs::nothing, get}
      .ignores_unknown_parameters()
      .unaudited()
      .with_fast_path(get)
      .untimed(),
    route{"POST", "/engine.io/", needs::nothing, post}.ignores_unknown_parameters().unaudited().with_fast_path(post),
    route{"PUT", "/engine.io/", needs::nothing, post}.ignores_unknown_parameters(),
  };
}

int serve(uint16_t port, const engine_options& options, milliseconds tick) {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGTERM);
  sigaddset(&ends, SIGINT);
  pthread_sigmask(SIG_BLOCK, &ends, nullptr); // of all threads to come
  message_config config;
  caf::actor_system system{config};
  auto gateway = caf::actor_cast<gateway_actor>(system.spawn<caf::hidden>(idle_gateway));
  raw_options = options;
  http_options x;
  x.socketio = options;
  x.live = [tick](service&) { return std::make_shared<ticking_application>(tick); };
  x.more_routes = raw_routes;
  x.listen = {{"127.0.0.1", port}, {"::1", port}}; // clients call it localhost, which is either
  auto started = http_server::start(system, gateway, x);
  if (!started) {
    x.listen.pop_back(); // there is no IPv6
    started = http_server::start(system, gateway, x);
  }
  if (!started) {
    std::cerr << describe(started.error()).message << '\n';
    return 1;
  }
  std::cout << "listening on port " << (*started)->port() << std::endl;
  int signal = 0;
  sigwait(&ends, &signal);
  (*started)->stop();
  return 0;
}

} // namespace

} // namespace overwatch::http::socketio

int main(int argc, char** argv) {
  using overwatch::milliseconds;
  CLI::App app{"Serves Socket.IO and Engine.IO alone, on this machine: for clients and conformance suites."};
  uint16_t port = 3000;
  overwatch::http::socketio::engine_options options;
  options.recovery = milliseconds{0};
  milliseconds tick{0};
  auto add_time = [&app](const std::string& name, milliseconds& place, const std::string& what) {
    app
      .add_option_function<int64_t>(
        name, [&place](int64_t x) { place = milliseconds{x}; }, what + ", in ms")
      ->default_str(std::to_string(place.count()));
  };
  app.add_option("--port", port, "where it listens")->capture_default_str();
  add_time("--ping-interval", options.ping_interval, "between pings");
  add_time("--ping-timeout", options.ping_timeout, "for the answer to one");
  add_time("--connect-timeout", options.connect_timeout, "for a client to come into a namespace");
  add_time("--recovery", options.recovery, "for a client to come back and go on where it was");
  add_time("--tick", tick, "between events that all clients get; 0: there are none");
  app.add_option("--max-payload", options.max_payload, "largest message, in bytes")->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  return overwatch::http::socketio::serve(port, options, tick);
}
