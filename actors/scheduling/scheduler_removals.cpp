#include "actors/scheduling/scheduler.hpp"
#include "actors/state/documents/node_document.hpp"
#include "messages/codec.hpp"

#include <caf/event_based_actor.hpp>

/// The part of the scheduler that forgets removed servers. Only the control partition has their documents.
namespace overwatch {

void scheduler_state::load_removals(const std::string& after) {
  if (options_.partition != control_partition || options_.node.empty())
    return;
  self_->request(lead_->replica, page_timeout, documents_request{document_kind::node, {}, after})
    .then(
      [this, number = lead_->number](const document_page& page) {
        if (!lead_ || lead_->number != number)
          return;
        for (const auto& x : page.documents)
          use_node_document(x.name, x.value.get());
        if (page.more && !page.documents.empty())
          load_removals(page.documents.back().name);
      },
      [](const caf::error&) {}); // the replica has stopped, and the next leader loads them
}

void scheduler_state::use_node_document(const std::string& name, const std::string* value) {
  node_document x;
  fleet_.set_server_removed(name, value != nullptr && decode(*value, x) && x.removed);
}

} // namespace overwatch
