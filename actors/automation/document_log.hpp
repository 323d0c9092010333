#pragma once

#include "actors/automation/document_changes.hpp"
#include "actors/interfaces/actors.hpp"

#include <map>
#include <string>
#include <utility>

/// How an actor that owns documents reaches them: through the scheduler and the replica of the control partition.
namespace overwatch {

/// What `document_changes` proposes; `limit`: then nobody knows what became of it.
template <class Self>
void propose_together(Self* self, const scheduler_actor& scheduler, milliseconds limit, std::vector<command> commands,
                      std::function<void(document_changes::results)> done) {
  self->request(scheduler, limit, propose_request{std::move(commands), true})
    .then([done](propose_reply& reply) { done(std::move(reply.results)); },
          [done](caf::error& error) { done(std::move(error)); });
}

/// Gives all settings to `take`, or calls `failed`. They come from the replica, so a subscriber gets every later
/// change. The scheduler's copy may lack a change that was applied just before the subscription.
template <class Self, class Take, class Failed>
void load_settings(Self* self, const replica_actor& replica, milliseconds limit, Take take, Failed failed) {
  self->request(replica, limit, control_state_request{})
    .then(
      [take](const control_state& state) {
        std::map<std::string, std::string> settings;
        for (const auto& x : state.values)
          if (x.kind == mirrored_kind::setting)
            settings.emplace(x.name, *x.value);
        take(settings);
      },
      [failed](const caf::error&) { failed(); });
}

/// Gives each document of a kind to `take`; then `done` gets nothing, or why not all of them could be read. Who also
/// subscribed to the replica before gets every change that is not in them.
template <class Self>
void load_documents(Self* self, const replica_actor& replica, milliseconds limit, document_kind kind,
                    std::function<void(const document&)> take, std::function<void(const caf::error&)> done,
                    std::string after = {}) {
  documents_request request;
  request.kind = kind;
  request.after = std::move(after);
  self->request(replica, limit, request)
    .then(
      [=](const document_page& page) {
        for (const auto& one : page.documents)
          take(one);
        if (page.more && !page.documents.empty())
          load_documents(self, replica, limit, kind, take, done, page.documents.back().name);
        else
          done({});
      },
      [done](const caf::error& error) { done(error); });
}

} // namespace overwatch
