#include "runtime/tasks/obd2/buses.hpp"

#include "config/text/vehicle_adapter.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <utility>

namespace overwatch::obd2 {

namespace {

bool is_over(const std::weak_ptr<bus_call>& x) {
  auto call = x.lock();
  return !call || call->wait_for(milliseconds{0});
}

} // namespace

buses::buses(caf::actor_system& system, channel_maker open) : system_{system}, open_{std::move(open)} {}

buses::~buses() { close(); }

void buses::start(const std::shared_ptr<bus_call>& call) {
  std::lock_guard lock{mutex_};
  bus_order order{call};
  if (*closing_)
    return; // the order says so
  auto address = vehicles::normal_adapter(call->terms().adapter);
  auto found = entries_.find(address);
  if (found == entries_.end()) {
    if (entries_.size() >= max_buses && !make_place()) {
      call->end({vehicles::connection::no_adapter,
                 "this node talks with " + std::to_string(max_buses) + " vehicles already: try again later",
                 {}});
      return;
    }
    obd2_bus_options options;
    options.open = open_;
    options.closing = closing_;
    found = entries_.emplace(address, entry{system_.spawn<caf::detached>(obd2_bus, std::move(options)), {}}).first;
  }
  auto& calls = found->second.calls;
  calls.erase(std::remove_if(calls.begin(), calls.end(), is_over), calls.end());
  calls.push_back(call);
  caf::anon_send(found->second.bus, std::move(order));
}

// False when all are in use.
bool buses::make_place() {
  auto idle = std::find_if(entries_.begin(), entries_.end(), [](const auto& x) {
    return std::all_of(x.second.calls.begin(), x.second.calls.end(), is_over);
  });
  if (idle == entries_.end())
    return false;
  caf::anon_send_exit(idle->second.bus, caf::exit_reason::user_shutdown);
  entries_.erase(idle);
  return true;
}

void buses::close() {
  std::lock_guard lock{mutex_};
  *closing_ = true;
  for (const auto& [address, x] : entries_)
    caf::anon_send_exit(x.bus, caf::exit_reason::user_shutdown);
  entries_.clear();
}

} // namespace overwatch::obd2
