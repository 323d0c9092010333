#include "actors/front/router_requests.hpp"
#include "messages/task_spread.hpp"

/// The requests that the router does more with than pass them on.
namespace overwatch {

namespace {

partition_id first_of(const std::vector<partition_id>& places) {
  return places.empty() ? control_partition : places.front();
}

// Two senders with the same number only wait for each other more than they need to.
uint64_t client_number(const caf::strong_actor_ptr& sender) {
  return sender ? std::hash<caf::node_id>{}(sender->node()) + sender->id() : 0;
}

bool are_one(const std::vector<partition_id>& places) {
  return std::all_of(places.begin(), places.end(), [&](auto place) { return place == places.front(); });
}

} // namespace

// -- submits ---------------------------------------------------------------------

// Partitions take turns; those that have no leader now are left out while others have one.
partition_id router_state::next_spread() {
  auto count = static_cast<partition_id>(partitions_);
  for (partition_id tries = 0; tries < count; ++tries) {
    spread_ = static_cast<partition_id>((spread_ + 1) % count);
    auto leader = leaders_.find(spread_);
    if (leader != leaders_.end() && !leader->second.node.empty())
      return spread_;
  }
  return spread_ = static_cast<partition_id>((spread_ + 1) % count);
}

// The ids are chosen before the first try, so that a second one finds what the first one stored.
void router_state::submit_to(partition_id partition, std::shared_ptr<submit_request> request, taker<submit_reply> done,
                             failer fail) {
  auto time = options_.clock();
  auto chosen = std::make_shared<std::set<task_id>>();
  for (auto& task : request->tasks) {
    if (!task.spec || !task.spec->id.is_nil())
      continue;
    auto spec = std::make_shared<task_spec>(*task.spec);
    spec->id = ids_.next(time, partition);
    chosen->insert(spec->id);
    task.spec = std::move(spec);
  }
  auto with_receipts = [this, partition, request, chosen, done = std::move(done)](submit_reply& reply) {
    for (auto& receipt : reply.receipts)
      if (receipt.existing && chosen->count(receipt.id) > 0)
        receipt.existing = false; // an earlier try of this request stored it
    if (partition == control_partition) {
      done(reply);
      return;
    }
    for (size_t i = 0; i < reply.receipts.size(); ++i)
      if (auto& spec = request->tasks[i].spec;
          reply.receipts[i].error.field == belongs_in_control_field && chosen->contains(spec->id)) {
        auto unnamed = std::make_shared<task_spec>(*spec);
        unnamed->id = {}; // so that its id names the partition that has it
        spec = std::move(unnamed);
      }
    pass_to_control<submit_reply>(request, reply, done, &router_state::submit_to);
  };
  auto op = operation_of(partition, effect::repeatable);
  op->client = request->client.value_or(0);
  if (const auto load = load_of(*request); is_batch(load))
    op->batch = load;
  ask_leader<submit_reply>(std::move(op), request, with_receipts, std::move(fail));
}

partition_id router_state::partition_for(const task_spec& x, partition_id spread) const {
  const auto limited = limited_types_.find(x.task_type);
  return limited != limited_types_.end() && self_->clock().now() < limited->second
           ? control_partition
           : choose_partition(x, spread, partitions_);
}

caf::result<submit_reply> router_state::submit(submit_request& x) {
  if (!x.client)
    x.client = client_number(self_->current_sender());
  for (auto& task : x.tasks)
    place_here(task);
  std::vector<partition_id> places;
  places.reserve(x.tasks.size());
  auto spread = partitions_ > 1 ? next_spread() : control_partition;
  for (const auto& task : x.tasks) // one without a spec is refused there
    places.push_back(task.spec ? partition_for(*task.spec, spread) : control_partition);
  auto doubtful = may_be_in_control(x, places);
  // Another partition may refuse a task that belongs in the control partition, so the router has to see its reply.
  if (first_of(places) == control_partition && doubtful.empty() && are_one(places) && leads_alone(control_partition))
    return self_->delegate(own_[control_partition], std::move(x));
  auto promise = self_->make_response_promise<submit_reply>();
  auto request = std::make_shared<submit_request>(std::move(x));
  if (doubtful.empty()) {
    submit_at(places, std::move(request), promise);
    return promise;
  }
  auto with_receipts = [this, request, places, promise](const submit_reply& found) mutable {
    std::set<task_id> there;
    for (const auto& receipt : found.receipts)
      there.insert(receipt.id);
    for (size_t i = 0; i < places.size(); ++i)
      if (const auto& spec = request->tasks[i].spec; spec && there.count(spec->id) > 0)
        places[i] = control_partition;
    submit_at(places, request, promise);
  };
  ask_leader<submit_reply>(operation_of(control_partition, effect::none),
                           std::make_shared<receipts_request>(receipts_request{control_partition, std::move(doubtful)}),
                           with_receipts, [promise](caf::error why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

// The control partition may have a task although its id names the partition to which a second submit would go.
std::vector<task_id> router_state::may_be_in_control(const submit_request& x,
                                                     const std::vector<partition_id>& places) const {
  std::vector<task_id> ids;
  for (size_t i = 0; i < places.size(); ++i)
    if (places[i] != control_partition && !x.tasks[i].spec->id.is_nil())
      ids.push_back(x.tasks[i].spec->id);
  return ids;
}

void router_state::submit_at(const std::vector<partition_id>& places, std::shared_ptr<submit_request> request,
                             caf::typed_response_promise<submit_reply> promise) {
  if (are_one(places)) {
    submit_to(
      first_of(places), std::move(request),
      [promise](submit_reply& reply) mutable { promise.deliver(std::move(reply)); },
      [promise](caf::error why) mutable { promise.deliver(std::move(why)); });
    return;
  }
  std::map<partition_id, request_part<submit_request>> parts;
  for (size_t i = 0; i < places.size(); ++i)
    parts[places[i]].add(std::move(request->tasks[i]), i);
  for (auto& [partition, part] : parts)
    part.request->client = request->client;
  submit_reply all;
  all.receipts.resize(places.size());
  gather_receipts(parts, std::move(all), promise,
                  [this](partition_id partition, const auto& part, auto done, auto fail) {
                    submit_to(partition, part, std::move(done), std::move(fail));
                  });
}

// -- requests with something of their own ----------------------------------------

caf::result<task_record> router_state::get(get_request& x) {
  if (x.level == consistency::current)
    return to_task<task_record>(x, effect::none);
  auto named = named_partition(x.id, partitions_);
  if (named == control_partition || named >= own_.size())
    return here<task_record>(x);
  auto promise = self_->make_response_promise<task_record>();
  auto deliver = [promise](task_record& task) mutable { promise.deliver(std::move(task)); };
  self_->request(own_[named], options_.request_timeout, x)
    .then(deliver, [this, promise, deliver, x](caf::error& why) mutable {
      if (describe(why).code == ec::not_found)
        self_->request(own_.front(), options_.request_timeout, x).then(deliver, [promise](caf::error& other) mutable {
          promise.deliver(std::move(other));
        });
      else
        promise.deliver(std::move(why));
    });
  return promise;
}

// Each partition is asked for the ids that name it, and the control partition for all, because it may have any task.
caf::result<task_statuses_reply> router_state::statuses(const task_statuses_request& x) {
  if (x.ids.size() > max_task_statuses)
    return make_error(ec::too_large,
                      std::to_string(x.ids.size()) + " ids; at most " + std::to_string(max_task_statuses) +
                        " are allowed: split the request",
                      "/ids");
  std::map<partition_id, std::vector<task_id>> parts{{control_partition, x.ids}};
  for (const auto& id : x.ids)
    if (auto named = named_partition(id, partitions_); named != control_partition)
      parts[named].push_back(id);
  auto promise = self_->make_response_promise<task_statuses_reply>();
  auto all = std::make_shared<task_statuses_reply>();
  auto missing = std::make_shared<size_t>(parts.size());
  auto add = [promise, all, missing](task_statuses_reply& one) mutable {
    all->tasks.insert(all->tasks.end(), one.tasks.begin(), one.tasks.end());
    all->held.insert(all->held.end(), one.held.begin(), one.held.end());
    all->results.merge(one.results);
    all->workers.merge(one.workers);
    if (*missing > 0 && --*missing == 0)
      promise.deliver(std::move(*all));
  };
  auto fail = [promise, missing](caf::error why) mutable {
    if (std::exchange(*missing, 0) > 0)
      promise.deliver(std::move(why));
  };
  const auto share = static_cast<uint32_t>(std::min(x.result_bytes, max_status_result_bytes) / parts.size());
  for (auto& [partition, ids] : parts)
    ask_leader<task_statuses_reply>(operation_of(partition, effect::none),
                                    std::make_shared<task_statuses_request>(std::move(ids), share, x.with_workers), add,
                                    fail);
  return promise;
}

// The gateway of the control partition speaks for the node; it does not know how the other partitions are.
caf::result<node_status> router_state::status(status_request& x) {
  auto promise = self_->make_response_promise<node_status>();
  self_->request(own_.front(), options_.request_timeout, x)
    .then(
      [this, promise](node_status& status) mutable {
        if (auto partition = any_without_leader(); status.ready && partition) {
          status.ready = false;
          status.problem =
            "partition " + std::to_string(*partition) + " has no leader: a majority of its nodes must be up";
        }
        if (auto wait = describe_format_wait(); status.ready && !wait.empty()) {
          status.ready = false;
          status.problem = std::move(wait);
        }
        if (auto wait = describe_snapshot_wait();
            !wait.empty() && any_without_leader() && !status.stopping && status.disk == disk_state::ok)
          status.problem = std::move(wait);
        promise.deliver(std::move(status));
      },
      [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

namespace {

constexpr milliseconds longest_dispatch_lag{2'000};
constexpr milliseconds dispatch_poll_interval{10};

// A follower applies a change later than the leader, and reports its status from its own state. This actor responds
// once that status has `run`, so that a client reads its own change. It gives up after `longest_dispatch_lag`, because
// the node may be far behind, or another client may have reverted the change.
caf::behavior dispatch_watch(caf::event_based_actor* self, const partition_gateway_actor& own, bool run) {
  const auto promise = std::make_shared<caf::typed_response_promise<bool>>();
  const auto end = [self, promise](bool is_shown) {
    promise->deliver(is_shown);
    self->quit();
  };
  return {
    [=](caf::get_atom) -> caf::result<bool> {
      *promise = self->make_response_promise<bool>();
      self->send(self, caf::tick_atom::value);
      return *promise;
    },
    [=, until = self->clock().now() + longest_dispatch_lag](caf::tick_atom) {
      self->request(own, longest_dispatch_lag, status_request{})
        .then(
          [=](const node_status& status) {
            if (status.dispatching == run || self->clock().now() >= until)
              end(status.dispatching == run);
            else
              self->delayed_send(self, dispatch_poll_interval, caf::tick_atom::value);
          },
          [=](const caf::error&) { end(false); });
    },
  };
}

} // namespace

// Whether tasks start is said to the control partition and known to all; what runs is cancelled in each.
caf::result<dispatch_reply> router_state::dispatch(dispatch_request& x) {
  auto promise = self_->make_response_promise<dispatch_reply>();
  auto fail = [promise](caf::error why) mutable { promise.deliver(std::move(why)); };
  auto request = std::make_shared<dispatch_request>(x);
  auto respond = [this, promise, run = x.run](const dispatch_reply& reply) {
    self_->request(self_->spawn(dispatch_watch, own_.front(), run), longest_dispatch_lag, caf::get_atom::value)
      .then([promise = promise, reply](bool) mutable { promise.deliver(reply); },
            [promise = promise, reply](const caf::error&) mutable { promise.deliver(reply); });
  };
  auto with_control = [this, respond, fail, request](const dispatch_reply& control) {
    if (partitions_ <= 1 || !request->cancel_running) {
      respond(control);
      return;
    }
    auto missing = std::make_shared<size_t>(partitions_ - 1);
    for (partition_id partition = 1; partition < partitions_; ++partition)
      ask_leader<dispatch_reply>(
        operation_of(partition, effect::once), request,
        [respond, missing, control](const dispatch_reply&) {
          if (--*missing == 0)
            respond(control);
        },
        fail);
  };
  ask_leader<dispatch_reply>(operation_of(control_partition, effect::once), request, with_control, fail);
  return promise;
}

} // namespace overwatch
