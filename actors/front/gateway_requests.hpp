#pragma once

#include "actors/front/gateway_context.hpp"
#include "messages/reply_handler.hpp"

#include <caf/event_based_actor.hpp>

#include <utility>

/// How the gateway asks the components behind it. Only for its own source files.
namespace overwatch {

inline failure node_not_ready() { return {ec::not_leader, {}, "this node is not ready yet; try again in a moment"}; }

template <class Reply>
answer<Reply> gateway_context::send(const caf::actor& to, caf::message x, caf::duration limit, bool blames_disk) {
  const typename answer<Reply>::source reply{self};
  on_reply_of<Reply>(self->request(to, limit, std::move(x)), reply, [this, reply, blames_disk](caf::error& why) {
    reply.fail(blames_disk ? blame_full_disk(std::move(why)) : std::move(why));
  });
  return reply.pending();
}

template <class Reply>
answer<Reply> gateway_context::ask_for(const caf::actor& to, caf::message x, milliseconds extra) {
  return to ? send<Reply>(to, std::move(x), caf::duration{timeout() + extra}, true) : make_error(node_not_ready());
}

template <class Reply>
answer<Reply> gateway_context::read_for(caf::actor to, caf::message x, consistency level, milliseconds extra) {
  co_await when_current(level);
  co_return co_await ask_for<Reply>(to, std::move(x), extra);
}

} // namespace overwatch
