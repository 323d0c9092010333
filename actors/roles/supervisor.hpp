#pragma once

#include "actors/roles/directory.hpp"
#include "actors/roles/node_setup.hpp"
#include "actors/seams/actor_list.hpp"

#include <caf/typed_response_promise.hpp>

#include <deque>

namespace overwatch {

/// One step of a graceful shutdown. The response comes when the role has completed it.
struct stop_step {
  enum class kind : uint8_t {
    leave, ///< start no component any more, and accept no new work
    drain, ///< complete the work in progress
    close, ///< stop all components, then exit
  };
  kind what = kind::leave;
  milliseconds limit{0}; ///< for running attempts
};

using role_actor = directory_listener::extend<
  // From the root.
  caf::reacts_to<new_setup>, caf::replies_to<stop_step>::with<drain_reply>,
  caf::replies_to<pause_before_stop>::with<uint64_t>,
  // From membership, to the replica host.
  caf::reacts_to<identity_report>, caf::reacts_to<peer_report>,
  // Internal: the role's timer.
  caf::reacts_to<caf::tick_atom>>;

inline actor_role role_in_partition(std::string_view kind, partition_id number) {
  return {kind, "partition " + std::to_string(number)};
}

template <class Handle>
caf::strong_actor_ptr untyped(const Handle& x) {
  return caf::actor_cast<caf::strong_actor_ptr>(x);
}

/// What all roles share: it monitors components, counts their failures and stops them in order. A role implements
/// `start_missing`, so a restart is the same code as the first start. Three failures within a minute call
/// `node_setup::give_up`. All methods run in the role's actor.
class supervisor {
public:
  enum class lifetime : uint8_t {
    usual,
    stops_last, ///< of all components of the role
    may_exit,   ///< a normal exit asks for a restart and is no failure
  };

  virtual ~supervisor();

  /// Spawns the actor that runs `role`. `directory` is null on an edge node.
  static role_actor run(caf::actor_system& system, std::shared_ptr<supervisor> role, node_setup_ptr setup,
                        directory_actor directory);

  /// Spawns and monitors a component. `name` is a literal.
  template <class... Arguments>
  auto start(std::string_view name, Arguments&&... arguments) {
    return watch(name, self_->spawn(std::forward<Arguments>(arguments)...));
  }

protected:
  /// Starts each component that does not run and has what it needs. Called after every change.
  virtual void start_missing() = 0;
  /// Stops the components that cannot continue without the one that has exited.
  virtual void recover(std::string_view failed) = 0;
  /// Sends the role's entry to the directory.
  virtual void publish() = 0;
  virtual void take_entries(const role_entries& before) = 0;
  virtual void reconfigure(const new_setup& x) = 0;
  virtual void take_leader(const leader_report& /*x*/) {}
  virtual void take_scheduler(const leader_in_sight& /*x*/) {}
  virtual void take_identity(const identity_report& /*x*/) {}
  virtual void take_peer(const peer_report& /*x*/) {}
  virtual void tick() {}
  virtual caf::result<uint64_t> pause() { return uint64_t{0}; } ///< see `pause_before_stop`
  // Steps of a shutdown; each ends with `step_done`.
  virtual void leave() { step_done(); }
  virtual void drain(milliseconds /*limit*/) { step_done(); }

  /// Monitors a component that its `spawn_` function has started. These functions are compiled with their actors, so
  /// that the roles need not know an actor's state.
  template <class Handle>
  Handle watch(std::string_view name, Handle handle, lifetime life = lifetime::usual) {
    return watch_for({name, {}}, std::move(handle), life);
  }
  template <class Handle>
  Handle watch_for(actor_role role, Handle handle, lifetime life = lifetime::usual) {
    add({role.kind, caf::actor_cast<caf::actor>(handle), life});
    return listed(self_, std::move(handle), std::move(role));
  }
  caf::actor_system& system() const { return self_->system(); }

  template <class Handle>
  bool runs(const Handle& x) const {
    return x && components_.count(x->id()) > 0;
  }

  /// Kills components and resets their handles. Their successors may start at once.
  template <class... Handles>
  void dismiss(Handles&... handles) {
    (end(caf::actor_cast<caf::actor>(std::exchange(handles, nullptr)), false), ...);
  }

  /// Like `dismiss`, but the role starts nothing until they have exited.
  template <class... Handles>
  void stop(Handles&... handles) {
    (end(caf::actor_cast<caf::actor>(std::exchange(handles, nullptr)), true), ...);
  }
  void stop_all();

  /// Calls `start_missing` if the role may start components, and `publish` if its entry has changed.
  void update();
  void step_done(drain_reply reply = {});

  /// Sends the request to all, and calls `then` with the responses of those that did not fail.
  template <class Reply, class Handle, class Request>
  void ask_each(const std::vector<Handle>& all, milliseconds limit, const Request& request,
                std::function<void(const std::vector<Reply>&)> then) {
    auto replies = std::make_shared<std::vector<Reply>>();
    auto count_down = [replies, missing = std::make_shared<size_t>(all.size() + 1), then = std::move(then)] {
      if (--*missing == 0)
        then(*replies);
    };
    for (const auto& one : all)
      self_->request(one, limit, request)
        .then(
          [replies, count_down](Reply& x) {
            replies->push_back(std::move(x));
            count_down();
          },
          [count_down](const caf::error&) { count_down(); });
    count_down();
  }

  template <class Handle>
  Handle handle_for(std::string_view user, const Handle& target) const {
    return target ? caf::actor_cast<Handle>(setup_->intercept(user, caf::actor_cast<caf::actor>(target))) : target;
  }

  role_actor::pointer self_ = nullptr;
  node_setup_ptr setup_;
  directory_actor directory_;
  role_entries entries_; ///< as the directory reported them last
  bool changed_ = false; ///< since the last `publish`
  bool leaving_ = false;

private:
  struct component {
    std::string_view name;
    caf::actor handle;
    lifetime life = lifetime::usual;
    bool stopping = false;
  };

  void add(const component& x);
  void end(const caf::actor& handle, bool await);
  void component_down(const caf::down_msg& x);
  void count_failure(std::string_view name, const caf::error& why);
  caf::result<drain_reply> take_step(const stop_step& x);
  void close();

  std::map<caf::actor_id, component> components_;
  std::deque<caf::actor_clock::time_point> failures_;
  std::optional<caf::typed_response_promise<drain_reply>> step_;
  bool closing_ = false;
};

std::shared_ptr<supervisor> make_api_front();
std::shared_ptr<supervisor> make_replica_host();
std::shared_ptr<supervisor> make_executor();

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::stop_step)
