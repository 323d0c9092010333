#pragma once

#include "actors/front/request_handlers.hpp"
#include "actors/front/router.hpp"
#include "messages/reply_handler.hpp"
#include "messages/task_spread.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <utility>

/// How the router passes requests on. Only for its own source files.
namespace overwatch {

/// A request without its type. The router passes most requests on unread, and one copy of that code serves them all.
struct any_request {
  caf::message content;
  uint32_t protocol = 0; ///< since which nodes know the request
};

/// A request whose content an older leader would accept and ignore gets an overload.
template <class Request>
uint32_t needed_protocol(const Request&) {
  return first_protocol<Request>::value;
}
inline uint32_t needed_protocol(const any_request& x) { return x.protocol; }

/// Moves from `x`.
template <class Request>
any_request erase_type(Request& x) {
  const auto protocol = needed_protocol(x);
  return {caf::make_message(std::move(x)), protocol};
}

template <class Request, class Done, class Fail>
void router_state::send_request(const partition_gateway_actor& to, milliseconds limit, const Request& x, Done done,
                                Fail fail) {
  if constexpr (std::is_same_v<Request, any_request>) {
    auto as_message = [this, done = std::move(done)](caf::type_erased_tuple&) mutable {
      auto reply = self_->current_mailbox_element()->move_content_to_message();
      done(reply);
    };
    on_reply_of<caf::type_erased_tuple>(self_->request(caf::actor_cast<caf::actor>(to), limit, x.content),
                                        std::move(as_message), std::move(fail));
  } else {
    on_reply(self_->request(to, limit, x), std::move(done), std::move(fail));
  }
}

template <class Reply, class Request>
void router_state::ask_leader(operation_ptr x, std::shared_ptr<Request> request, taker<Reply> done, failer fail) {
  if (partitions_ == 0) {
    fail(make_error(ec::not_leader,
                    "this node is not ready yet: it is recovering or waiting for other nodes; try again in a moment"));
    return;
  }
  if (operations_.size() >= options_.max_requests) {
    fail(make_error(ec::overloaded, "too many requests are waiting for other nodes; try again in a second"));
    return;
  }
  if (auto refusal = admit_batch(x)) {
    fail(make_error(refusal));
    return;
  }
  x->fail = std::move(fail);
  x->protocol = needed_protocol(*request);
  std::weak_ptr<operation> weak = x;
  x->ask = [this, weak, request, done = std::move(done)](const partition_gateway_actor& to, milliseconds left) {
    auto op = weak.lock();
    auto attempt = op->attempt;
    send_request(
      to, left, *request,
      [this, op, attempt, done](Reply& reply) {
        if (op->attempt != attempt || !operations_.contains(op))
          return;
        end(op);
        done(reply);
      },
      [this, op, attempt](caf::error& why) {
        if (op->attempt == attempt && operations_.count(op) > 0)
          not_done(op, std::move(why));
      });
  };
  x->number = ++newest_operation_;
  operations_.insert(x);
  go(x);
}

template <class Reply, class Request>
caf::result<Reply> router_state::here(Request& x) {
  pass_to_own(control_partition, caf::make_message(std::move(x)));
  return caf::delegated<Reply>{};
}

template <class Reply, class Request>
caf::result<Reply> router_state::to_leader(partition_id partition, Request& x, effect what, milliseconds extra) {
  pass_to_leader(partition, erase_type(x), what, extra);
  return caf::delegated<Reply>{};
}

template <class Reply, class Request>
caf::result<Reply> router_state::read(partition_id partition, Request& x) {
  if (x.level != consistency::local || partition >= own_.size())
    return to_leader<Reply>(partition, x, effect::none);
  pass_to_own(partition, caf::make_message(std::move(x)));
  return caf::delegated<Reply>{};
}

// -- tasks -----------------------------------------------------------------------

// `done` also gets the partition that has the task.
template <class Reply, class Request>
void router_state::search(const task_id& id, std::shared_ptr<Request> request, effect what, milliseconds extra,
                          std::function<void(partition_id, Reply&)> done, failer fail) {
  auto named = named_partition(id, partitions_);
  auto in_control = [=, this](failer otherwise) {
    ask_leader<Reply>(
      operation_of(control_partition, what, extra), request, [=](Reply& reply) { done(control_partition, reply); },
      std::move(otherwise));
  };
  if (named == control_partition) {
    in_control(std::move(fail));
    return;
  }
  ask_leader<Reply>(
    operation_of(named, what, extra), request, [=](Reply& reply) { done(named, reply); },
    [=](caf::error why) {
      if (describe(why).code == ec::not_found)
        in_control([=](const caf::error& other) { fail(describe(other).code == ec::not_found ? why : other); });
      else
        fail(std::move(why));
    });
}

template <class Reply, class Request>
caf::result<Reply> router_state::to_task(Request& x, effect what, milliseconds extra) {
  const auto id = x.id;
  pass_to_task(id, erase_type(x), what, extra);
  return caf::delegated<Reply>{};
}

// -- several nodes or partitions -----------------------------------------------------

template <class Reply, class Request>
caf::result<Reply> router_state::to_worker(Request& x) {
  const auto worker = x.worker;
  const auto extra = patience_of(x);
  pass_to_worker(worker, erase_type(x), extra);
  return caf::delegated<Reply>{};
}

template <class Reply, class Request>
void router_state::gather(partition_id partition, std::shared_ptr<Request> request, merger<Reply> merge,
                          taker<Reply> done, failer fail) {
  struct gathered {
    Reply all;
    size_t missing = 0;
    bool any = false;
    caf::error why;
  };
  auto answers = std::make_shared<gathered>();
  std::vector<partition_gateway_actor> asked;
  auto add = [&](const std::string& node) {
    if (auto handle = gateway_of(node, partition))
      asked.push_back(std::move(handle));
  };
  add(options_.node);
  for (const auto& [node, peer] : peers_)
    if (peer.protocol >= needed_protocol(*request))
      add(node);
  answers->missing = asked.size();
  auto count_down = [answers, done, fail] {
    if (--answers->missing > 0)
      return;
    if (answers->any)
      done(answers->all);
    else if (describe(answers->why).code == ec::not_found) // who has it does not answer, and the others lag
      fail(make_error(ec::unavailable, "the nodes that have this data are unreachable; try again in a moment"));
    else
      fail(std::move(answers->why));
  };
  for (const auto& to : asked) { // one that went away meanwhile must not hold up the others
    send_request(
      to, std::min(options_.request_timeout, milliseconds{3'000}), *request,
      [answers, count_down, merge](Reply& reply) mutable {
        if (std::exchange(answers->any, true))
          merge(answers->all, std::move(reply));
        else
          answers->all = std::move(reply);
        count_down();
      },
      [answers, count_down](caf::error& why) mutable {
        answers->why = std::move(why);
        count_down();
      });
  }
}

template <class Reply, class Request>
caf::result<Reply> router_state::from_all(Request& x, merger<Reply> merge) {
  auto promise = self_->make_response_promise<Reply>();
  gather<Reply>(
    control_partition, std::make_shared<Request>(std::move(x)), std::move(merge),
    [promise](Reply& reply) mutable { promise.deliver(std::move(reply)); },
    [promise](caf::error why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

template <class Reply, class Request>
caf::result<Reply> router_state::from_partitions(Request& x, merger<Reply> merge) {
  if (partitions_ <= 1)
    return read<Reply>(control_partition, x);
  struct gathered {
    Reply all;
    size_t answered = 0;
    bool failed = false;
  };
  auto answers = std::make_shared<gathered>();
  auto promise = self_->make_response_promise<Reply>();
  auto request = std::make_shared<Request>(std::move(x));
  taker<Reply> done = [answers, promise, merge, count = partitions_](Reply& reply) mutable {
    if (++answers->answered == 1)
      answers->all = std::move(reply);
    else
      merge(answers->all, std::move(reply));
    if (answers->answered == count)
      promise.deliver(std::move(answers->all));
  };
  failer fail = [answers, promise](caf::error why) mutable {
    if (!std::exchange(answers->failed, true))
      promise.deliver(std::move(why));
  };
  for (partition_id partition = 0; partition < partitions_; ++partition) {
    if (request->level == consistency::local && partition < own_.size())
      send_request(own_[partition], options_.request_timeout, *request, done, fail);
    else
      ask_leader<Reply>(operation_of(partition, effect::none), request, done, fail);
  }
  return promise;
}

// -- new tasks that have parents -------------------------------------------------------

inline const std::shared_ptr<const task_spec>& spec_of(const submission& x) { return x.spec; }
inline const std::shared_ptr<const task_spec>& spec_of(const imported_task& x) { return x.task.spec; }

// A child is refused when its parent is not in the partition that both ids name. If the control partition has the
// parent, the child belongs there, too.
template <class Reply, class Request>
void router_state::find_parents(const Request& x, Reply& reply, const taker<Reply>& done, sender<Reply, Request> send) {
  constexpr std::string_view parents_field = "/depends_on/";
  auto orphans = std::make_shared<Request>();
  auto all = std::make_shared<Reply>(std::move(reply));
  std::vector<size_t> positions;
  std::set<task_id> parents;
  for (size_t i = 0; i < all->receipts.size(); ++i)
    if (const auto& field = all->receipts[i].error.field; field.compare(0, parents_field.size(), parents_field) == 0) {
      const auto& spec = *spec_of(x.tasks[i]);
      parents.insert(spec.depends_on.begin(), spec.depends_on.end());
      orphans->tasks.push_back(x.tasks[i]);
      positions.push_back(i);
    }
  if (parents.empty()) {
    done(*all);
    return;
  }
  auto not_known = [all, done, positions](const caf::error& why) {
    for (auto position : positions)
      all->receipts[position].error = describe(why);
    done(*all);
  };
  auto with_parents = [=, this](const statuses_reply& found) {
    if (found.missing.size() == parents.size()) {
      done(*all);
      return;
    }
    auto with_receipts = [all, done, positions](Reply& there) {
      for (size_t i = 0; i < positions.size(); ++i)
        all->receipts[positions[i]] = std::move(there.receipts[i]);
      done(*all);
    };
    (this->*send)(control_partition, orphans, with_receipts, not_known);
  };
  auto question =
    std::make_shared<statuses_request>(statuses_request{control_partition, {parents.begin(), parents.end()}});
  ask_leader<statuses_reply>(operation_of(control_partition, effect::none), question, with_parents, not_known);
}

// Only the partitions know the limits of a type for certain, so the router learns of them from a refusal. The moved
// tasks may be the parents of others.
template <class Reply, class Request>
void router_state::pass_to_control(std::shared_ptr<Request> x, Reply& reply, const taker<Reply>& done,
                                   sender<Reply, Request> send) {
  constexpr std::chrono::minutes memory{10};
  const auto moved = std::make_shared<Request>();
  std::vector<size_t> positions;
  for (size_t i = 0; i < reply.receipts.size(); ++i)
    if (reply.receipts[i].error.field == belongs_in_control_field) {
      limited_types_[spec_of(x->tasks[i])->task_type] = self_->clock().now() + memory;
      moved->tasks.push_back(x->tasks[i]);
      positions.push_back(i);
    }
  if (positions.empty()) {
    find_parents<Reply>(*x, reply, done, send);
    return;
  }
  const auto all = std::make_shared<Reply>(std::move(reply));
  const auto with_receipts = [=, this](Reply& there) {
    for (size_t i = 0; i < positions.size(); ++i)
      all->receipts[positions[i]] = std::move(there.receipts[i]);
    find_parents<Reply>(*x, *all, done, send);
  };
  (this->*send)(control_partition, moved, with_receipts, [all, done, positions](const caf::error& why) {
    for (const auto position : positions)
      all->receipts[position].error = describe(why);
    done(*all);
  });
}

// -- tasks of one request that go to several partitions --------------------------------

/// Those that go to one of them, and where they stand in the request.
template <class Request>
struct request_part {
  std::shared_ptr<Request> request = std::make_shared<Request>();
  std::vector<size_t> positions;

  template <class Task>
  void add(Task&& task, size_t position) {
    request->tasks.push_back(std::forward<Task>(task));
    positions.push_back(position);
  }
};

/// Each part is stored or refused by itself: the receipts say which. `all` has those of tasks that are in no part.
/// `ask(partition, request, done, fail)` sends a part.
template <class Reply, class Request, class Ask>
void gather_receipts(const std::map<partition_id, request_part<Request>>& parts, Reply all,
                     caf::typed_response_promise<Reply> promise, Ask ask) {
  if (parts.empty()) {
    promise.deliver(std::move(all));
    return;
  }
  auto gathered = std::make_shared<Reply>(std::move(all));
  auto count_down = [promise, gathered, missing = std::make_shared<size_t>(parts.size())]() mutable {
    if (--*missing == 0)
      promise.deliver(std::move(*gathered));
  };
  for (const auto& [partition, one] : parts)
    ask(
      partition, one.request,
      [gathered, count_down, positions = one.positions](Reply& reply) mutable {
        for (size_t i = 0; i < positions.size(); ++i)
          gathered->receipts[positions[i]] = std::move(reply.receipts[i]);
        count_down();
      },
      [gathered, count_down, positions = one.positions](const caf::error& why) mutable {
        for (auto position : positions)
          gathered->receipts[position].error = describe(why);
        count_down();
      });
}

} // namespace overwatch
