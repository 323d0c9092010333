#include "actors/health/delivery/receiver_follower.hpp"

#include "actors/automation/document_log.hpp"
#include "actors/state/documents/node_document.hpp"
#include "messages/codec.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>

namespace overwatch {

namespace {

// The replica responds in order, so a later reading is never overwritten by an earlier one. After a failure, the view
// keeps its state until the next reading.
void read_receiver_view(receiver_follower_actor::pointer self, const std::shared_ptr<receiver_view>& view,
                        const replica_actor& replica) {
  auto state = std::make_shared<receiver_view::state>();
  auto take_server = [state](const document& x) {
    if (node_document node; decode(*x.value, node) && !node.removed)
      state->servers.push_back(node.address);
  };
  auto take_receiver = [state](const document& x) {
    if (receiver_document receiver; decode(*x.value, receiver))
      state->receivers.emplace(x.name, std::move(receiver));
  };
  auto finish = [state, view](const caf::error& fault) {
    if (!fault)
      view->replace(std::move(*state));
  };
  load_documents(
    self, replica, receiver_reread_interval, document_kind::node, take_server, [=](const caf::error& fault) {
      if (!fault)
        load_documents(self, replica, receiver_reread_interval, document_kind::receiver, take_receiver, finish);
    });
}

receiver_follower_actor::behavior_type receiver_follower(receiver_follower_actor::pointer self,
                                                         const std::shared_ptr<receiver_view>& view,
                                                         const replica_actor& replica) {
  self->send(replica, caf::monitor_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self));
  self->send(self, caf::tick_atom::value);
  return {
    [=](const applied_ptr& entry) {
      auto matters = [](const auto& x) { return x.kind == document_kind::receiver || x.kind == document_kind::node; };
      if (std::any_of(entry->documents.begin(), entry->documents.end(), matters))
        read_receiver_view(self, view, replica);
    },
    [=](caf::tick_atom) {
      self->delayed_send(self, receiver_reread_interval, caf::tick_atom::value);
      read_receiver_view(self, view, replica);
    },
  };
}

} // namespace

receiver_follower_actor spawn_receiver_follower(caf::actor_system& system, std::shared_ptr<receiver_view> view,
                                                replica_actor replica) {
  return system.spawn(receiver_follower, std::move(view), std::move(replica));
}

} // namespace overwatch
