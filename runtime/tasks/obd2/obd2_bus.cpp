#include "runtime/tasks/obd2/obd2_bus.hpp"

#include "config/log/log.hpp"

#include <utility>

namespace overwatch::obd2 {

namespace {

using vehicles::connection;

vehicles::session_outcome failure_of_bus(const std::string& why) {
  return {connection::lost, "the conversation with the vehicle failed: " + why, {}};
}

} // namespace

bus_order::bus_order(std::shared_ptr<bus_call> call) : call_{std::move(call)} {
  farewell_ = std::shared_ptr<void>{
    nullptr, [call = call_](void*) {
      call->end({connection::stopped, "the node stops, so the vehicle was asked nothing: try again", {}});
    }};
}

void obd2_bus_state::set_up(pointer self, obd2_bus_options options) {
  self_ = self;
  options_ = std::move(options);
}

void obd2_bus_state::work(const bus_order& x) {
  auto& call = x.call();
  current_ = &call;
  auto how = run(call);
  current_ = nullptr;
  auto stay = call.terms().stay_connected;
  if (how.state != connection::connected || stay.count() == 0) {
    connected_.reset(); // before who waits hears of it: then the adapter is free for others
  } else {
    needed_until_ = self_->clock().now() + stay;
    self_->delayed_send(self_, stay, caf::idle_atom::value);
  }
  call.end(std::move(how));
}

vehicles::session_outcome obd2_bus_state::run(bus_call& call) {
  if (*options_.closing || call.is_stopped())
    return {connection::stopped, "it was stopped before the vehicle was asked anything", {}};
  try {
    return call.run(session_for(call.terms()), memory_);
  } catch (const std::exception& thrown) {
    connected_.reset();
    log_line(severity::error, "obd2_bus", "a conversation failed",
             {{"adapter", call.terms().adapter}, {"reason", thrown.what()}});
    return failure_of_bus(thrown.what());
  }
}

vehicles::session& obd2_bus_state::session_for(const call_terms& terms) {
  if (connected_ && connected_->address == terms.adapter && connected_->least_volts == terms.least_volts)
    return connected_->session;
  connected_.reset();
  if (terms.known && memory_.protocol.empty())
    memory_ = *terms.known;
  vehicles::session_options options;
  options.stop = [this] { return *options_.closing || (current_ != nullptr && current_->is_stopped()); };
  options.progress = [this](double percent, const std::string& text) {
    if (current_ != nullptr)
      current_->report().progress(percent, text);
  };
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
  self->state.set_up(self, std::move(options));
  return {
    [=](const bus_order& x) { self->state.work(x); },
    [=](caf::idle_atom) { self->state.rest(); },
  };
}

} // namespace overwatch::obd2
