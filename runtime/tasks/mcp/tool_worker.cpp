#include "runtime/tasks/mcp/tool_worker.hpp"

#include "config/log/log.hpp"

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <future>

namespace overwatch::mcp {

namespace {

constexpr milliseconds short_question{1'000};

} // namespace

tool_worker::tool_worker(caf::actor_system& system, const gateway_actor& front, remote_service_options options)
  : system_{system}, actor_{system.spawn(connection_within, front)} {
  auto told = [this, name = options.name](const failure& why) {
    if (!why)
      return;
    log_line(severity::error, "mcp", "the node rejected this worker", {{"worker", name}, {"reason", why.message}});
    service_->leave();
  };
  service_ = std::make_shared<remote_service>(
    std::move(options), [actor = actor_](connection_call call) { caf::anon_send(actor, std::move(call)); });
  caf::anon_send(actor_, connection_call{[service = service_, told](connection_state& connection) {
                   service->start(connection, told);
                 }});
}

tool_worker::~tool_worker() {
  caf::anon_send(actor_, connection_call{[service = service_](connection_state&) {
                   service->leave();
                   service->stop(stop_reason::shutdown);
                 }});
  caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
  caf::scoped_actor self{system_};
  self->wait_for(actor_); // from now on nobody gives the threads anything
}

void tool_worker::leave() {
  caf::anon_send(actor_, connection_call{[service = service_](connection_state&) { service->leave(); }});
}

bool tool_worker::done() const {
  auto answer = std::make_shared<std::promise<bool>>();
  auto done = answer->get_future();
  caf::anon_send(
    actor_, connection_call{[service = service_, answer](connection_state&) { answer->set_value(service->done()); }});
  return done.wait_for(short_question) == std::future_status::ready && done.get();
}

} // namespace overwatch::mcp
