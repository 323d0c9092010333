#include "actors/cluster/server_registrar.hpp"

#include "actors/state/documents/edge_documents.hpp"
#include "messages/codec.hpp"
#include "messages/reply_handler.hpp"
#include "messages/votes.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace overwatch {

namespace {

constexpr std::chrono::seconds registrar_timeout{10};
constexpr std::chrono::seconds registrar_retry_delay{1};

class server_registrar_state {
public:
  static inline const char* name = "server_registrar";

  void set_up(caf::event_based_actor* self, server_registrar_options options) {
    self_ = self;
    options_ = std::move(options);
    step();
  }

  void step() {
    if (partition_ == options_.replicas.size())
      store();
    else if (needed_)
      check_replica();
    else
      ask_leader();
  }

private:
  template <class Handle, class Request, class Then>
  void ask(const Handle& to, Request x, Then then) {
    on_reply(self_->request(to, registrar_timeout, std::move(x)), std::move(then), [this](caf::error&) { retry(); });
  }

  void retry() { self_->delayed_send(self_, registrar_retry_delay, caf::tick_atom::value); }

  void ask_leader() {
    ask(options_.router, cluster_request{static_cast<partition_id>(partition_)}, [this](const cluster_status& x) {
      for (const auto& group : x.partitions)
        if (votes_in(group, options_.member))
          needed_ = group.committed;
      needed_ ? check_replica() : retry();
    });
  }

  void check_replica() {
    ask(options_.replicas[partition_], group_request{}, [this](const group_status& x) {
      if (x.applied < needed_) {
        retry();
        return;
      }
      needed_.reset();
      ++partition_;
      step();
    });
  }

  void store() {
    ask(
      options_.router,
      put_edge_document_request{edge_document_name(server_document_prefix, options_.node), encode(options_.record), {}},
      [](const edge_receipt&) {});
  }

  caf::event_based_actor* self_ = nullptr;
  server_registrar_options options_;
  size_t partition_ = 0;           // those in front of it have caught up
  std::optional<uint64_t> needed_; // the index that its leader had committed
};

caf::behavior server_registrar(caf::stateful_actor<server_registrar_state>* self, server_registrar_options options) {
  self->state.set_up(self, std::move(options));
  return {[self](caf::tick_atom) { self->state.step(); }};
}

} // namespace

caf::actor spawn_server_registrar(caf::actor_system& system, server_registrar_options options) {
  return system.spawn(server_registrar, std::move(options));
}

} // namespace overwatch
