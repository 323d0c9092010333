#include "actors/log/replica_values.hpp"

#include <algorithm>

namespace overwatch::replica_store {

namespace {

bool ends_value_wait(const caf::expected<values_reply>& x) {
  return !x || !x->values.empty() || is_terminal(x->status);
}

void deliver_values(replica_state::value_wait& to, caf::expected<values_reply> x) {
  if (x)
    to.promise.deliver(std::move(*x));
  else
    to.promise.deliver(std::move(x.error()));
}

// A wait moves on to the task that may have the value next, so it does not depend on the tasks before that one.
void add_value_wait(replica_state& state, const task_id& id, replica_state::value_wait x) {
  x.request.id = id;
  state.value_waits.emplace(id, std::move(x));
}

void check_value_waits(replica_state& state, const task_id& id) {
  for (auto i = state.value_waits.lower_bound(id); i != state.value_waits.end() && i->first == id;) {
    auto reply = state.machine->values(i->second.request);
    if (ends_value_wait(reply)) {
      deliver_values(i->second, std::move(reply));
    } else if (reply->id != id) {
      add_value_wait(state, reply->id, std::move(i->second));
    } else {
      ++i;
      continue;
    }
    i = state.value_waits.erase(i);
  }
}

} // namespace

caf::result<values_reply> wait_for_value(replica_pointer self, const values_request& x) {
  auto& state = self->state;
  auto reply = state.machine->values(x);
  if (ends_value_wait(reply) || x.wait.count() <= 0)
    return reply;
  if (state.value_waits.size() >= state.options.max_waits)
    return make_error(ec::overloaded, "too many clients are waiting for published values; try again in a second");
  auto promise = self->make_response_promise<values_reply>();
  add_value_wait(state, reply->id, {x, promise, self->clock().now() + x.wait});
  keep_ticking(self);
  return promise;
}

void answer_value_waits(replica_pointer self, const applied_entry& entry) {
  auto& state = self->state;
  if (state.value_waits.empty())
    return;
  const auto is_value = [](const step_record& x) { return x.kind == step_kind::value; };
  for (const auto& result : entry.results)
    if (std::ranges::any_of(result.steps, is_value))
      check_value_waits(state, result.id);
  for (const auto& change : entry.changes)
    if (change.kind == change_kind::ended)
      check_value_waits(state, change.spec->id);
}

void expire_value_waits(replica_pointer self) {
  auto& state = self->state;
  const auto time = self->clock().now();
  for (auto i = state.value_waits.begin(); i != state.value_waits.end();) {
    if (i->second.until > time) {
      ++i;
      continue;
    }
    deliver_values(i->second, state.machine->values(i->second.request));
    i = state.value_waits.erase(i);
  }
}

} // namespace overwatch::replica_store
