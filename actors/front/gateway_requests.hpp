#pragma once

#include "actors/front/gateway_context.hpp"
#include "messages/reply_handler.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <utility>

/// How the gateway asks the components behind it. Only for its own source files.
namespace overwatch {

inline failure node_not_ready() { return {ec::not_leader, {}, "this node is not ready yet; try again in a moment"}; }

/// How long a request waits while the disk is full. Writes either still fit, or are blocked until there is space.
inline constexpr milliseconds full_disk_timeout{5'000};

inline bool stores_user_value(const command& x) {
  const auto* put = std::get_if<put_command>(&x);
  return put && put->kind == document_kind::key && put->value;
}

/// Replaces a timeout with its cause if the disk is full.
inline caf::error blame_full_disk(const gateway_context& gateway, caf::error error) {
  if (gateway.disk.state != disk_state::full || error != caf::sec::request_timeout)
    return error;
  return make_error(ec::no_space, "the disk of node " + gateway.options.status.node +
                                    " is full: free some space. The requested change may still take effect afterwards");
}

template <class Reply, class Handle, class Request, class Then>
void gateway_context::ask(const Handle& to, const Request& x, Then then, caf::typed_response_promise<Reply> promise,
                          milliseconds extra) {
  if (!to) {
    promise.deliver(make_error(node_not_ready()));
    return;
  }
  auto limit = options.request_timeout;
  if (disk.state == disk_state::full)
    limit = std::min(limit, full_disk_timeout);
  on_reply(self->request(to, limit + extra, x), std::move(then),
           [this, promise](caf::error& error) mutable { promise.deliver(blame_full_disk(*this, std::move(error))); });
}

template <class Reply, class Handle, class Request>
caf::result<Reply> gateway_context::forward(const Handle& to, const Request& x, milliseconds extra) {
  auto promise = self->make_response_promise<Reply>();
  ask(
    to, x, [promise](Reply& reply) mutable { promise.deliver(std::move(reply)); }, promise, extra);
  return promise;
}

template <class Reply, class Then>
void gateway_context::when_current(consistency level, Then then, caf::typed_response_promise<Reply> promise) {
  if (level == consistency::local)
    then();
  else
    ask(
      links.replica, confirm_request{}, [then = std::move(then)](uint64_t) mutable { then(); }, promise);
}

template <class Reply, class Handle, class Request>
caf::result<Reply> gateway_context::read(const Handle& to, const Request& x, consistency level, milliseconds extra) {
  auto promise = self->make_response_promise<Reply>();
  when_current(
    level,
    [this, to, request = x, promise, extra]() mutable {
      ask(
        to, request, [promise](Reply& reply) mutable { promise.deliver(std::move(reply)); }, promise, extra);
    },
    promise);
  return promise;
}

template <class Reply, class Handle, class Request, class Then>
void gateway_context::look_up(const Handle& from, const Request& x, Then then,
                              caf::typed_response_promise<Reply> promise) {
  when_current(
    consistency::current, [this, from, x, then, promise]() mutable { ask(from, x, then, promise); }, promise);
}

template <class Reply, class Then>
void gateway_context::propose(std::vector<command> commands, Then then, caf::typed_response_promise<Reply> promise) {
  // The remaining space is for revocations, deletions and the outcomes of running tasks.
  if (disk.state == disk_state::full && std::any_of(commands.begin(), commands.end(), stores_user_value)) {
    promise.deliver(make_error(ec::no_space, "the disk of node " + options.status.node +
                                               " is full: writes are rejected until space is freed"));
    return;
  }
  ask(links.scheduler, propose_request{std::move(commands)}, then, promise);
}

template <class Reply, class Then>
void gateway_context::change(command x, Then then, caf::typed_response_promise<Reply> promise) {
  propose(
    {std::move(x)},
    [then, promise](const propose_reply& done) mutable {
      const auto& result = done.results.front();
      if (result.error)
        promise.deliver(make_error(result.error));
      else
        then(result);
    },
    promise);
}

template <class Reply, class Request>
void gateway_context::change_and_get(command x, const Request& what, caf::typed_response_promise<Reply> promise) {
  change(
    std::move(x),
    [this, what, promise](const command_result&) mutable {
      ask(
        links.replica, what, [promise](Reply& reply) mutable { promise.deliver(std::move(reply)); }, promise);
    },
    promise);
}

template <class Reply, class Then>
void gateway_context::when_mirrored(Then then, caf::typed_response_promise<Reply> promise) {
  if (links.mirror)
    ask(
      links.mirror, settle_request{}, [then](uint64_t) mutable { then(); }, promise);
  else
    then();
}

template <class Reply, class Then>
void gateway_context::with_declared_types(Then then, caf::typed_response_promise<Reply> promise) {
  if (options.partition != control_partition && links.front)
    ask(
      links.front, settings_request{},
      [this, then](const settings_reply& declared) mutable {
        learn_types(declared.values);
        then();
      },
      promise);
  else
    look_up(
      links.scheduler, scheduler_status_request{},
      [this, then](const scheduler_status& scheduler) mutable {
        learn_types(scheduler.settings);
        then();
      },
      promise);
}

template <class Reply, class Known, class Then>
void gateway_context::when_declared(Known known, Then then, caf::typed_response_promise<Reply> promise) {
  auto go_on = [this, known, then, promise]() mutable {
    if (known() || !may_await_declaration()) {
      then();
      return;
    }
    undeclared.emplace_back([this, then, promise] { with_declared_types(then, promise); });
    self->delayed_send(self, options.declaration_patience, caf::tick_atom::value);
  };
  with_declared_types(go_on, promise);
}

} // namespace overwatch
