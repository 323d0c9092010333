#include "runtime/tasks/obd2/obd2_bus.hpp"

#include "actors/seams/actor_list.hpp"
#include "config/log/log.hpp"
#include "runtime/tasks/obd2/bus_operations.hpp"

#include <utility>

namespace overwatch::obd2 {

void obd2_bus_state::set_up(pointer self, obd2_bus_options options) {
  self_ = self;
  options_ = std::move(options);
}

bus_reply obd2_bus_state::work(const bus_request& x) {
  listener_ = x.listener;
  auto reply = run(x);
  listener_ = nullptr;
  auto stay = x.terms.stay_connected;
  if (reply.state != vehicles::connection::connected || stay.count() == 0) {
    connected_.reset(); // before who waits hears of it: then the adapter is free for others
  } else {
    needed_until_ = self_->clock().now() + stay;
    self_->delayed_send(self_, stay, caf::idle_atom::value);
  }
  return reply;
}

bus_reply obd2_bus_state::run(const bus_request& x) {
  if (is_stopped())
    return stopped_before_start();
  try {
    auto& session = session_for(x.terms);
    session.set_pids(vehicles::read_pid_files(x.terms.pid_files));
    return to_reply(
      run_operation(x.operation, session, memory_, [this](bus_progress progress) { report(std::move(progress)); }));
  } catch (const std::exception& thrown) {
    connected_.reset();
    log_line(severity::error, "obd2_bus", "an operation failed",
             {{"adapter", x.terms.adapter}, {"reason", thrown.what()}});
    return {vehicles::connection::lost, std::string{"communication with the vehicle failed: "} + thrown.what(), {}};
  }
}

void obd2_bus_state::report(bus_progress x) {
  if (listener_)
    self_->send(listener_, std::move(x));
}

vehicles::session& obd2_bus_state::session_for(const call_terms& terms) {
  if (connected_ && connected_->address == terms.adapter && connected_->least_volts == terms.least_volts)
    return connected_->session;
  connected_.reset();
  if (terms.known && memory_.protocol.empty())
    memory_ = *terms.known;
  vehicles::session_options options;
  options.stop = [this] { return is_stopped(); };
  options.progress = [this](double percent, const std::string& text) { report({percent, text, {}}); };
  options.least_volts = terms.least_volts;
  auto to = options_.open(terms.adapter, options.stop);
  connected_.emplace(
    connected_adapter{terms.adapter, terms.least_volts, vehicles::session{std::move(to), memory_, std::move(options)}});
  return connected_->session;
}

void obd2_bus_state::rest() {
  if (connected_ && self_->clock().now() >= needed_until_)
    connected_.reset();
}

obd2_bus_actor::behavior_type obd2_bus(obd2_bus_state::pointer self, obd2_bus_options options) {
  name_own_thread(self, "obd2-bus");
  self->state.set_up(self, std::move(options));
  return {
    [=](const bus_request& x) { return self->state.work(x); },
    [=](caf::idle_atom) { self->state.rest(); },
  };
}

bus_reply stopped_before_start() {
  return {vehicles::connection::stopped, "stopped before any request was sent to the vehicle", {}};
}

} // namespace overwatch::obd2
