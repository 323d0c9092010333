#include "actors/health/health_manager.hpp"

#include "messages/codec.hpp"

/// The health manager's requests about managed receivers.
namespace overwatch {

caf::result<receivers_reply> health_manager_state::receivers(const receivers_request& x) {
  if (auto fault = not_loaded())
    return make_error(fault);
  return receivers_reply{receivers_->list(x.name, book_->deliveries({}, options_.clock()).receivers)};
}

template <class Reply, class Change>
caf::result<Reply> health_manager_state::change_receiver(const std::string& name, Change change) {
  if (auto fault = not_loaded())
    return make_error(fault);
  auto promise = self_->make_response_promise<Reply>();
  if (!receiver_changes_->when_idle(name, [change, promise] { change(promise); }))
    promise.deliver(make_error(ec::overloaded, "too many changes are pending; try again"));
  return promise;
}

template <class Reply>
void health_manager_state::store_receiver(const std::string& name, std::optional<std::string> value, Reply reply,
                                          caf::typed_response_promise<Reply> promise) {
  receiver_changes_->propose(name, value, {}, [this, name, value, reply, promise](document_changes::results x) mutable {
    if (!x) {
      promise.deliver(std::move(x.error()));
      return;
    }
    take(document_kind::receiver, name, value ? &*value : nullptr);
    retry_deliveries({name}); // the change may be the repair
    promise.deliver(std::move(reply));
  });
}

caf::result<put_receiver_reply> health_manager_state::put(const put_receiver_request& x) {
  return change_receiver<put_receiver_reply>(x.name, [this, x](auto promise) {
    const auto now = options_.clock();
    auto change = receivers_->check(x, ids_.next(now, control_partition), now, receiver_changes_->under_way());
    if (!change)
      promise.deliver(std::move(change.error()));
    else if (x.dry_run || change->reply.changed.empty())
      promise.deliver(std::move(change->reply));
    else
      store_receiver(x.name, encode(change->document), std::move(change->reply), promise);
  });
}

caf::result<receiver_record> health_manager_state::remove(const remove_receiver_request& x) {
  return change_receiver<receiver_record>(x.name, [this, x](auto promise) {
    if (auto before = receivers_->check(x))
      store_receiver(x.name, std::nullopt, std::move(*before), promise);
    else
      promise.deliver(std::move(before.error()));
  });
}

bool health_manager_state::take_receiver(const std::string& name, const std::string* value) {
  const auto readable = receivers_->set(name, value);
  auto rules = options_.receivers;
  for (auto& x : receivers_->rules())
    if (options_.write)
      rules.push_back(std::move(x));
  book_->set_receivers(std::move(rules), options_.clock());
  if (loaded_)
    look_soon();
  return readable;
}

} // namespace overwatch
