#include "runtime/tasks/obd2/buses.hpp"

#include "actors/seams/actor_list.hpp"
#include "config/log/log.hpp"
#include "config/vehicles/vehicle_adapter.hpp"

#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <list>
#include <map>
#include <set>
#include <utility>

namespace overwatch::obd2 {

namespace {

using vehicles::connection;

class bus_supervisor_state {
public:
  static inline const char* name = "obd2_bus_supervisor";
  using pointer = bus_supervisor_actor::stateful_pointer<bus_supervisor_state>;

  bus_supervisor_state() = default;
  bus_supervisor_state(const bus_supervisor_state&) = delete;
  bus_supervisor_state& operator=(const bus_supervisor_state&) = delete;

  // However the supervisor ends, its buses end with it. It does not wait for them: an adapter may hang.
  ~bus_supervisor_state() {
    if (running_)
      *running_ = false;
    for (auto& [adapter, bus] : buses_) {
      *bus.deadline = boot_time::zero();
      caf::anon_send_exit(bus.handle, caf::exit_reason::user_shutdown);
      fail_all(bus, buses_closed());
    }
  }

  void set_up(pointer self, channel_maker open, std::shared_ptr<std::atomic<bool>> running) {
    self_ = self;
    open_ = std::move(open);
    running_ = std::move(running);
  }

  caf::result<bus_reply> enqueue(bus_request request) {
    const auto adapter = vehicles::normal_adapter(request.terms.adapter);
    auto found = buses_.find(adapter);
    if (found == buses_.end()) {
      if (buses_.size() >= buses::max_buses && !end_idle_bus())
        return busy("this node already uses " + std::to_string(buses::max_buses) + " vehicle adapters");
      found = buses_.emplace(adapter, start_bus(adapter)).first;
    }
    auto& bus = found->second;
    if (bus.queue.size() >= buses::max_requests)
      return busy("adapter " + adapter + " already has " + std::to_string(buses::max_requests) + " requests");
    const auto caller = sender();
    if (caller && callers_.insert(caller).second)
      self_->monitor(self_->current_sender());
    bus.queue.push_back({std::move(request), caller, self_->make_response_promise<bus_reply>()});
    if (bus.queue.size() == 1)
      dispatch(bus);
    return bus.queue.back().promise;
  }

  void finish(bus_reply reply) {
    const auto found = find_bus(sender());
    if (found == buses_.end() || found->second.queue.empty())
      return;
    auto& bus = found->second;
    bus.queue.front().promise.deliver(std::move(reply));
    bus.queue.pop_front();
    if (!bus.queue.empty())
      dispatch(bus);
  }

  /// A deadline that has passed is final, so a renewal cannot undo a cancellation.
  void move_deadline(const caf::actor_addr& caller, boot_time deadline) {
    const auto now = boot_now();
    for (auto& [adapter, bus] : buses_)
      for (auto x = bus.queue.begin(); x != bus.queue.end();) {
        if (x->caller == caller && x->request.deadline > now)
          x->request.deadline = deadline;
        const bool is_running = x == bus.queue.begin();
        if (is_running)
          *bus.deadline = x->request.deadline;
        if (!is_running && x->request.deadline <= now) {
          x->promise.deliver(stopped_before_start());
          x = bus.queue.erase(x);
        } else {
          ++x;
        }
      }
  }

  void cancel(const caf::actor_addr& caller) { move_deadline(caller, boot_time::zero()); }

  void down(const caf::down_msg& x) {
    if (callers_.erase(x.source) > 0)
      return cancel(x.source);
    const auto found = find_bus(x.source);
    if (found == buses_.end())
      return;
    auto& [adapter, bus] = *found;
    const auto reason = self_->system().render(x.reason);
    log_line(severity::error, "obd2_bus", "a bus failed; restarting it", {{"adapter", adapter}, {"reason", reason}});
    fail_all(bus, {connection::lost,
                   "the OBD2 bus for adapter " + adapter + " failed (" + reason + ") and was restarted; try again",
                   {}});
    count_restart(*self_, "obd2_bus");
    bus = start_bus(adapter);
  }

  caf::actor_addr sender() const { return caf::actor_cast<caf::actor_addr>(self_->current_sender()); }

private:
  struct pending_request {
    bus_request request;
    caf::actor_addr caller;
    caf::typed_response_promise<bus_reply> promise;
  };

  struct supervised_bus {
    obd2_bus_actor handle;
    std::shared_ptr<std::atomic<boot_time>> deadline; // of the running request
    std::list<pending_request> queue;                 // the first one is running
  };

  using bus_map = std::map<std::string, supervised_bus>; // by the normal form of the address

  static bus_reply busy(const std::string& why) { return {connection::no_adapter, why + "; try again later", {}}; }

  static void fail_all(supervised_bus& bus, const bus_reply& reply) {
    for (auto& x : bus.queue)
      x.promise.deliver(reply);
    bus.queue.clear();
  }

  supervised_bus start_bus(const std::string& adapter) {
    auto deadline = std::make_shared<std::atomic<boot_time>>(no_deadline);
    auto handle = self_->spawn<caf::detached + caf::monitored>(obd2_bus, obd2_bus_options{open_, deadline});
    return {listed(self_, std::move(handle), {"obd2_bus", adapter, true}), std::move(deadline), {}};
  }

  // False when all are in use.
  bool end_idle_bus() {
    const auto idle = std::find_if(buses_.begin(), buses_.end(), [](const auto& x) { return x.second.queue.empty(); });
    if (idle == buses_.end())
      return false;
    self_->send_exit(idle->second.handle, caf::exit_reason::user_shutdown);
    buses_.erase(idle);
    return true;
  }

  // Not a CAF request with a timeout: an operation may run for days. It ends with a reply or with a down message.
  void dispatch(supervised_bus& bus) {
    const auto& request = bus.queue.front().request;
    *bus.deadline = request.deadline;
    self_->send(bus.handle, request);
  }

  bus_map::iterator find_bus(const caf::actor_addr& address) {
    return std::find_if(buses_.begin(), buses_.end(),
                        [&](const auto& x) { return x.second.handle.address() == address; });
  }

  pointer self_ = nullptr;
  channel_maker open_;
  std::shared_ptr<std::atomic<bool>> running_;
  bus_map buses_;
  std::set<caf::actor_addr> callers_; // that it monitors
};

bus_supervisor_actor::behavior_type bus_supervisor(bus_supervisor_state::pointer self, channel_maker open,
                                                   std::shared_ptr<std::atomic<bool>> running) {
  self->state.set_up(self, std::move(open), std::move(running));
  self->set_down_handler([=](const caf::down_msg& x) { self->state.down(x); });
  self->set_error_handler([](const caf::error&) {}); // from a dying bus: its down message follows
  return {
    [=](bus_request& x) { return self->state.enqueue(std::move(x)); },
    [=](const bus_cancel&) { self->state.cancel(self->state.sender()); },
    [=](const bus_renewal& x) { self->state.move_deadline(self->state.sender(), x.deadline); },
    [=](bus_reply& x) { self->state.finish(std::move(x)); },
  };
}

} // namespace

buses::buses(caf::actor_system& system, channel_maker open) : system_{system}, open_{std::move(open)} {}

buses::~buses() { close(); }

bus_supervisor_actor buses::supervisor() {
  std::lock_guard lock{mutex_};
  if (!closed_ && !running_->exchange(true))
    supervisor_ = listed(nullptr, system_.spawn(bus_supervisor, open_, running_), {"obd2_supervisor"});
  return supervisor_;
}

void buses::close() {
  std::lock_guard lock{mutex_};
  closed_ = true;
  if (supervisor_)
    caf::anon_send_exit(supervisor_, caf::exit_reason::user_shutdown);
  supervisor_ = nullptr;
}

bus_reply buses_closed() { return {connection::stopped, "the node has closed its vehicle connections; try again", {}}; }

} // namespace overwatch::obd2
