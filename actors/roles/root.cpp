#include "actors/roles/root.hpp"

#include "actors/roles/supervisor.hpp"

#include <caf/actor_system.hpp>

namespace overwatch {

namespace {

constexpr auto step_margin = std::chrono::seconds{90}; // longer than the timeouts of the roles

struct root_state {
  static inline const char* name = "root";

  ~root_state() {
    for (const auto& x : children)
      caf::anon_send_exit(x, caf::exit_reason::kill);
  }

  template <class Handle>
  Handle watch(std::string_view what, Handle handle) {
    self->monitor(handle);
    setup->on_start(what, children.emplace_back(caf::actor_cast<caf::actor>(handle)));
    return listed(self, std::move(handle), {what});
  }

  role_actor start(std::string_view what, std::shared_ptr<supervisor> role) {
    auto handle = watch(what, supervisor::run(self->system(), std::move(role), setup, directory));
    self->send(directory, caf::subscribe_atom::value, untyped(handle));
    return handle;
  }

  // The replica host closes first, so that no scheduler takes the exit of a pool for a failure.
  caf::result<drain_reply> stop(milliseconds limit) {
    using step = stop_step::kind;
    if (stopped)
      return make_error(ec::conflict, "the node is already stopping");
    auto promise = self->make_response_promise<drain_reply>();
    stopped = promise;
    steps = {{front, step::leave}, {executor, step::leave}, {host, step::leave},     {executor, step::drain},
             {host, step::drain},  {host, step::close},     {executor, step::close}, {front, step::close}};
    next_step(limit, {});
    return promise;
  }

  // A step that fails, or whose role does not exist, counts as done.
  void next_step(milliseconds limit, drain_reply sum) {
    if (steps.empty()) {
      stopped->deliver(sum);
      self->quit();
      return;
    }
    self->request(steps.front().first, limit + step_margin, stop_step{steps.front().second, limit})
      .then(
        [this, limit, sum](const drain_reply& x) {
          next_step(limit, {sum.finished + x.finished, sum.requeued + x.requeued});
        },
        [this, limit, sum](const caf::error&) { next_step(limit, sum); });
    steps.pop_front();
  }

  root_actor::pointer self = nullptr;
  node_setup_ptr setup;
  std::vector<caf::actor> children;
  directory_actor directory;
  role_actor front;
  role_actor host;
  role_actor executor;
  std::deque<std::pair<role_actor, stop_step::kind>> steps;
  std::optional<caf::typed_response_promise<drain_reply>> stopped;
};

root_actor::behavior_type root_behavior(root_actor::stateful_pointer<root_state> self, node_setup_ptr setup) {
  auto& state = self->state;
  state.self = self;
  state.setup = std::move(setup);
  list_actor(nullptr, untyped(self), {"root", state.setup->node});
  self->set_down_handler([&state](const caf::down_msg& x) {
    if (!state.stopped)
      state.setup->give_up("a supervisor failed: " + state.self->system().render(x.reason));
  });
  if (!state.setup->agent) {
    state.directory = state.watch("directory", start_directory(self->system()));
    state.host = state.start("replica_host", make_replica_host());
    state.front = state.start("api_front", make_api_front());
  }
  state.executor = state.start("executor", make_executor());
  return {
    [&state](const pause_before_stop& x) -> caf::result<uint64_t> {
      if (!state.host)
        return uint64_t{0};
      return state.self->delegate(state.host, x);
    },
    [&state](const drain_request& x) { return state.stop(x.limit); },
    [&state](const new_setup& x) {
      for (const auto& role : {state.host, state.front, state.executor}) // the host has it before the new watcher
        state.self->send(role, x);
    },
    [](caf::get_atom) { return true; },
  };
}

} // namespace

root_actor start_root(caf::actor_system& system, node_setup setup) {
  return system.spawn(root_behavior, std::make_shared<const node_setup>(std::move(setup)));
}

} // namespace overwatch
