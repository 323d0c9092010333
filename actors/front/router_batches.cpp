#include "actors/front/router.hpp"

/// Flow control for the batches that a router forwards. The connection to the leader also carries Raft's messages and
/// small requests, so most batches wait in the router.
namespace overwatch {

namespace {

// A link takes one batch of any size, and more while they fit into this. The leader's only network thread decodes the
// batches of all links, ahead of Raft's messages.
constexpr write_load link_window{max_submit_tasks, size_t{2} << 20U};

} // namespace

failure router_state::admit_batch(const operation_ptr& x) {
  if (!x->batch)
    return {};
  if (auto refusal = batch_budget_.check({*x->batch, true}))
    return refusal;
  batch_budget_.take({*x->batch, true});
  batches_.push_back(x);
  return {};
}

// Another node does not know the client, and lets its small submits overtake its batches. So they wait here.
bool router_state::must_wait_for_link(const operation& x, const std::string& node) const {
  if (node == options_.node)
    return false;
  size_t count = 0;
  auto load = x.batch.value_or(write_load{});
  for (const auto& other : batches_) {
    const auto is_ahead = other->number < x.number && other->partition == x.partition;
    if (is_ahead && ((x.client != 0 && other->client == x.client) || (x.batch && other->node.empty())))
      return true;
    if (other->node == node) {
      ++count;
      load = load + other->batch.value_or(write_load{});
    }
  }
  return x.batch && count > 0 && !load.fits_into(link_window);
}

// A submit that is sent late would time out with an unknown outcome, whereas a refusal is safe to repeat.
void router_state::wait_for_link(const operation_ptr& x) {
  if (self_->clock().now() - x->since < options_.request_timeout / 2) {
    wait_for_leader(x);
    return;
  }
  fail(x, make_error(ec::overloaded, "too many batches are waiting for the leader; try again in a second"));
}

} // namespace overwatch
