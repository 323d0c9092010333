#include "http/server.hpp"

#include "http/api/attempt_owners.hpp"
#include "http/api/batch_admission.hpp"
#include "http/api/task_watch.hpp"
#include "http/transport/connection_loop.hpp"
#include "http/compat/executor/executor.hpp"
#include "http/compat/heady/errors.hpp"
#include "http/dispatcher.hpp"
#include "http/routes.hpp"
#include "http/page/page.hpp"
#include "http/compat/compat_service.hpp"
#include "http/compat/socketio/engine.hpp"
#include "http/compat/socketio/hub.hpp"
#include "http/status/status_routes.hpp"

namespace overwatch {

namespace {

using http::route;

constexpr milliseconds max_farewell{500}; // for the last answers when the server stops

// Socket.IO and the page are no part of the API, and their requests are not described like those.
std::vector<route> routes_of(const http_options& options) {
  auto out = http::all_routes();
  auto add = [&out](std::vector<route> rows) { out.insert(out.end(), rows.begin(), rows.end()); };
  add(http::page_routes());
  add(http::status_page_routes());
  if (options.live)
    add(http::socketio_routes());
  if (options.more_routes)
    add(options.more_routes());
  return out;
}

std::vector<std::string> patterns_of(const std::vector<route>& routes) {
  std::vector<std::string> out;
  for (const auto& x : routes)
    out.push_back(std::string{x.method} + ' ' + std::string{x.pattern});
  return out;
}

} // namespace

class http_server::state {
public:
  state(caf::actor_system& system, gateway_actor gateway, http_options options)
    : options_{std::move(options)}, bridge_{system, std::move(gateway), options_.max_in_flight.tasks},
      long_ones_{options_.max_long_requests}, door_{options_, bridge_} {
    service_.more_metrics = http::executor::metrics;
    service_.batches = std::make_shared<http::batch_admission>(options_.max_in_flight);
  }

  caf::error listen() {
    std::vector<http::listener> listeners;
    auto wanted = options_.listen;
    if (wanted.empty())
      wanted.emplace_back(options_.address, options_.port);
    for (const auto& [address, port] : wanted) {
      auto x = http::listen_on(address, port);
      if (!x)
        return std::move(x.error());
      listeners.push_back(std::move(*x));
    }
    port_ = listeners.front().port;
    std::unique_ptr<http::tls_identity> identity;
    if (!options_.certificate.empty()) {
      auto x = http::tls_identity::load(options_.certificate, options_.key, options_.log);
      if (!x)
        return std::move(x.error());
      identity = std::move(*x);
    }
    if (auto error = workers_.start(options_.threads))
      return error;
    http::connection_loop::options x;
    x.max_unsent_bytes = options_.max_unsent_bytes;
    x.timeout = options_.request_timeout;
    x.log = options_.log;
    loop_ = std::make_unique<http::connection_loop>(std::move(listeners), std::move(identity), requests_, workers_,
                                                    metrics_, std::move(x));
    service_.thread = loop_->thread();
    service_.owners = std::make_shared<http::attempt_owners>();
    service_.watched_tasks = std::make_shared<http::task_watch>(bridge_.line(), service_.thread);
    serve_live_clients();
    loop_->start();
    service_.heady_desk.machine.start();
    return {};
  }

  void end_keep_alive() { loop_->end_keep_alive(); }

  void stop() {
    if (!loop_ || std::exchange(stopped_, true))
      return;
    bridge_.stop();
    service_.heady_desk.machine.stop();
    loop_->thread()->post([this] { stop_live_clients(); });
    loop_->stop(max_farewell);
    stop_live_clients(); // when the thread had no time for it
    workers_.stop();
  }

  uint16_t port() const { return port_; }
  caf::actor_id sender() const { return bridge_.sender(); }

private:
  http::dispatch_hooks compat_hooks() {
    return {http::heady::translate_error,
            [this](const http::query& x) { return live_ && live_->is_authenticated(x.text("sid")); },
            options_.socketio.max_payload};
  }

  void serve_live_clients() {
    if (!options_.live)
      return;
    auto x = options_.socketio;
    x.find_caller = [this](http::caller& who, const std::string& secret) { return door_.recognize_late(who, secret); };
    hub_ = std::make_shared<http::socketio::hub>(options_.live(service_), x, service_.thread);
    live_ = std::make_unique<http::socketio::engine>(std::move(x), service_.thread, hub_);
    service_.live = live_.get();
    hub_->start();
  }

  void stop_live_clients() {
    if (!live_)
      return;
    live_->stop();
    hub_->stop();
  }

  http_options options_;
  const std::vector<route> routes_{routes_of(options_)};
  http::bridge bridge_;
  http::http_metrics metrics_{patterns_of(routes_)};
  http::long_requests long_ones_;
  http::door door_;
  http::status_service service_{{bridge_, options_, metrics_, long_ones_, door_}, options_};
  http::dispatcher requests_{service_, routes_, options_.max_body_bytes, compat_hooks()};
  http::civetweb_workers workers_{options_.log};
  bool stopped_ = false;
  std::unique_ptr<http::connection_loop> loop_;
  std::shared_ptr<http::socketio::hub> hub_;
  std::unique_ptr<http::socketio::engine> live_;
  uint16_t port_ = 0;
};

http_server::http_server(std::unique_ptr<state> x) : state_{std::move(x)} {}

http_server::~http_server() { stop(); }

caf::expected<std::unique_ptr<http_server>> http_server::start(caf::actor_system& system, gateway_actor gateway,
                                                               http_options options) {
  auto x = std::make_unique<state>(system, std::move(gateway), std::move(options));
  if (auto error = x->listen())
    return error;
  return std::unique_ptr<http_server>{new http_server{std::move(x)}};
}

uint16_t http_server::port() const { return state_->port(); }

caf::actor_id http_server::sender() const { return state_->sender(); }

void http_server::end_keep_alive() { state_->end_keep_alive(); }

void http_server::stop() { state_->stop(); }

} // namespace overwatch
