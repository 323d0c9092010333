#include "actors/front/merged_replies.hpp"
#include "actors/front/router_requests.hpp"
#include "actors/state/values/task_filter.hpp"

/// Requests with a task filter. They are forwarded in their released layout whenever that can express them.
namespace overwatch {

namespace {

// Filters by unique key and fairness key on this node, while some leader cannot.
class local_key_filter : public std::enable_shared_from_this<local_key_filter> {
public:
  local_key_filter(router_state::pointer self, list_request wanted, milliseconds timeout)
    : self_{self}, wanted_{std::move(wanted)}, timeout_{timeout}, until_{self->clock().now() + std::chrono::seconds{2}},
      promise_{self->make_response_promise<task_page>()} {}

  caf::typed_response_promise<task_page> start() {
    read_page(wanted_.before);
    return promise_;
  }

private:
  void read_page(std::optional<task_id> before) {
    constexpr uint32_t page_tasks = 1'000;
    list_request plain{wanted_.filter, page_tasks, before, wanted_.level};
    plain.filter.unique_key.clear();
    plain.filter.fairness_key.clear();
    on_reply(
      self_->request(caf::actor_cast<gateway_actor>(self_), timeout_, std::move(plain)),
      [own = shared_from_this()](task_page& page) { own->add_page(page); },
      [own = shared_from_this()](caf::error& why) { own->promise_.deliver(std::move(why)); });
  }

  void add_page(task_page& page) {
    auto& found = result_.tasks;
    for (auto& task : page.tasks)
      if (matches(wanted_.filter, task.spec, task.state.status))
        found.push_back(std::move(task));
    result_.next = page.next;
    if (found.size() > wanted_.limit) {
      found.resize(wanted_.limit);
      result_.next = found.back().spec.id;
    }
    result_.cut_short = result_.next && found.size() < wanted_.limit;
    if (result_.cut_short && self_->clock().now() < until_)
      read_page(result_.next);
    else
      promise_.deliver(std::move(result_));
  }

  router_state::pointer self_;
  list_request wanted_;
  milliseconds timeout_;
  caf::actor_clock::time_point until_;
  caf::typed_response_promise<task_page> promise_;
  task_page result_;
};

} // namespace

caf::result<task_page> router_state::list(list_request& x) {
  auto merge = [limit = x.limit](task_page& all, task_page&& one) { add_tasks(all, std::move(one), limit); };
  auto is_older = [](const auto& peer) { return peer.second.protocol < search_protocol; };
  // Only nodes that know the search protocol support a format after `fleet_format`.
  const auto has_older_peer = format_ <= fleet_format && std::any_of(peers_.begin(), peers_.end(), is_older);
  if (needs_search(x) && (!has_older_peer || !x.filter.search.empty())) {
    search_tasks_request whole{std::move(x)};
    return from_partitions<task_page>(whole, merge);
  }
  if (needs_search(x.filter))
    return std::make_shared<local_key_filter>(self_, std::move(x), options_.request_timeout)->start();
  return from_partitions<task_page>(x, merge);
}

caf::result<failure_page> router_state::failures(failures_request& x) {
  if (!needs_search(x.filter))
    return from_partitions<failure_page>(x, add_failures);
  search_failures_request whole{std::move(x)};
  return from_partitions<failure_page>(whole, add_failures);
}

} // namespace overwatch
