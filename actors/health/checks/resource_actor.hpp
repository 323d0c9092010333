#pragma once

#include "actors/seams/actor_list.hpp"
#include "config/log/log.hpp"

#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/system_messages.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <memory>
#include <unordered_map>
#include <utility>

/// One actor for each monitored resource. A `Resource` is a copyable class with the types `order` and `outcome` and the
/// method `outcome apply(order&)`.
namespace overwatch {

/// The response to an order.
template <class Resource>
struct resource_report {
  std::shared_ptr<const Resource> state; ///< after the order
  Resource::outcome outcome;
};

template <class Resource>
using resource_actor =
  caf::typed_actor<typename caf::replies_to<typename Resource::order>::template with<resource_report<Resource>>>;

/// Only the actor changes its resource. Each version is immutable, so the supervisor shares it instead of a copy.
template <class Resource>
struct resource_actor_state {
  static inline const char* name = "resource";
  std::shared_ptr<const Resource> current;
};

template <class Resource>
resource_actor<Resource>::behavior_type
run_resource(typename resource_actor<Resource>::template stateful_pointer<resource_actor_state<Resource>> self,
             std::shared_ptr<const Resource> initial) {
  self->state.current = std::move(initial);
  return {[self](Resource::order& x) {
    auto next = std::make_shared<Resource>(*self->state.current);
    auto outcome = next->apply(x);
    self->state.current = next;
    return resource_report<Resource>{std::move(next), std::move(outcome)};
  }};
}

/// Starts and ends the actors of a set of resources, and restarts a failed one from its last report. Part of the state
/// of the actor `self`, which passes on its reports and down messages. Holds the only handles, so an actor ends when
/// it is removed or the supervisor ends. Orders are no CAF requests, which cost a linear search for each response.
template <class Key, class Resource>
class resource_supervisor {
public:
  using snapshot = std::shared_ptr<const Resource>;

  struct child {
    snapshot state; ///< of the last report
    resource_actor<Resource> actor;
  };

  const std::map<Key, child>& children() const { return children_; }

  /// True if every order has been answered or lost.
  bool is_idle() const { return awaited_.empty(); }

  /// Starts the actor with the state `initial()`, unless the resource has one.
  template <class Self, class Initial>
  child& open(Self* self, const Key& key, Initial initial) {
    auto& x = children_[key];
    if (!x.actor) {
      x.state = initial();
      start(self, x);
    }
    return x;
  }

  template <class Self>
  void send(Self* self, child& x, Resource::order order) {
    awaited_.emplace(x.actor.id(), &x);
    self->send(x.actor, std::move(order));
  }

  template <class Self>
  void send_to_all(Self* self, const Resource::order& order) {
    for (auto& [key, x] : children_)
      send(self, x, order);
  }

  void remove(const Key& key) {
    if (auto i = children_.find(key); i != children_.end()) {
      awaited_.erase(i->second.actor.id());
      children_.erase(i);
    }
  }

  template <class Predicate>
  void remove_if(Predicate is_gone) {
    for (auto i = children_.begin(); i != children_.end();)
      if (const auto& key = (i++)->first; is_gone(key))
        remove(key);
  }

  /// Takes the current message of `self`. False: its resource was removed.
  template <class Self>
  bool take(Self* self, const resource_report<Resource>& x) {
    auto i = awaited_.find(self->current_sender()->id());
    if (i == awaited_.end())
      return false;
    i->second->state = x.state;
    awaited_.erase(i);
    return true;
  }

  /// Restarts the actor that ended. True: it had unanswered orders, which are lost.
  template <class Self>
  bool restart(Self* self, const caf::down_msg& down) {
    if (down.reason == caf::exit_reason::unreachable)
      return false; // it was removed
    for (auto& [key, x] : children_)
      if (x.actor.id() == down.source.id()) {
        const auto& identity = x.state->identity();
        log_line(severity::error, "resource", "the actor of a resource failed; restarting it",
                 {{"resource_type", identity.resource_type},
                  {"resource_id", identity.resource_id},
                  {"reason", self->system().render(down.reason)}});
        count_restart(*self, "resource");
        start(self, x);
        return awaited_.erase(down.source.id()) > 0;
      }
    return false;
  }

private:
  template <class Self>
  static void start(Self* self, child& x) {
    x.actor = self->template spawn<caf::monitored + caf::lazy_init>(run_resource<Resource>, x.state);
    const auto& identity = x.state->identity();
    listed(self, x.actor, {"resource", identity.resource_type + '/' + identity.resource_id});
  }

  std::map<Key, child> children_;
  std::unordered_multimap<caf::actor_id, child*> awaited_; // one entry for each unanswered order
};

} // namespace overwatch

namespace caf {

template <class Resource>
struct allowed_unsafe_message_type<overwatch::resource_report<Resource>> : std::true_type {};

} // namespace caf
