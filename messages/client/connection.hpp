#pragma once

#include "messages/actors.hpp"
#include "messages/client/client.hpp"
#include "messages/client/sendable_numbers.hpp"
#include "messages/message_type.hpp"

#include <caf/actor_clock.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/expected.hpp>
#include <caf/stateful_actor.hpp>

#include <atomic>
#include <deque>
#include <map>

namespace overwatch {

/// The actor inside a client: keeps a connection to one of the nodes, and repeats calls until they are answered or
/// their time is up. Only its own thread touches the state.
class connection_state {
public:
  static inline const char* name = "overwatch_client";
  using pointer = caf::stateful_actor<connection_state>*;
  using time_point = caf::actor_clock::time_point;

  /// `partitions` is set to how many the cluster has, once a node has said it.
  void set_up(pointer self, client_options options, std::shared_ptr<std::atomic<uint32_t>> partitions);

  /// Inside a node: asks its gateway, and no other node.
  void set_up_within(pointer self, const gateway_actor& gateway);

  /// Asks a node. `done` is called once, on this actor's thread.
  template <class Reply, class Request>
  void begin(Request request, bool repeatable, milliseconds timeout, std::function<void(caf::expected<Reply>)> done) {
    auto fault = check_sendable(request);
    begin_message(caf::make_message(std::move(request)), std::move(fault), repeatable, timeout,
                  [done = std::move(done)](caf::expected<caf::message> reply) {
                    if (reply)
                      done(std::move(reply->get_mutable_as<Reply>(0)));
                    else
                      done(std::move(reply.error()));
                  });
  }

  /// The same for any request. If `refusal` is set, nothing is sent, and the call fails with it at the next tick.
  void begin_message(caf::message request, failure refusal, bool repeatable, milliseconds timeout,
                     std::function<void(caf::expected<caf::message>)> done);

  /// Called about ten times a second, inside a node twice, and when the connection is there again.
  void on_tick(std::function<void(time_point)> f) { listeners_.push_back(std::move(f)); }

  /// Connects to the next address, if there are several.
  void switch_node();

  caf::strong_actor_ptr handle() const { return caf::actor_cast<caf::strong_actor_ptr>(self_); }
  time_point now() const { return self_->clock().now(); }

  // Messages.
  void tick();
  void lost(const caf::actor_addr& gateway);
  void keep_ticking();

private:
  struct call {
    std::function<void(uint64_t connection)> start;
    std::function<void(const failure&)> fail;
    time_point until;
    time_point next_try;
    milliseconds pause{100};
    failure last;
    bool repeatable = true;
    bool under_way = false;
    uint64_t connection = 0; // on which it is under way
    bool unclear = false;    // an earlier try may have done it
  };

  static failure end_of(const call& x, failure why);

  void launch(call& x);
  void failed(uint64_t id, uint64_t connection, failure why);
  void dial();
  void probed(const std::string& obstacle, const std::string& host, uint16_t port);
  void connected(const caf::strong_actor_ptr& gateway);
  void not_connected(std::string cause);
  failure with_causes(failure why) const;
  void disconnect();

  pointer self_ = nullptr;
  client_options options_; // no addresses: it is inside a node
  std::shared_ptr<std::atomic<uint32_t>> partitions_;
  caf::actor prober_;
  gateway_actor gateway_;
  uint64_t connection_ = 0; // counts them
  size_t address_ = 0;
  std::map<std::string, std::string> causes_; // by address: why the last connection failed or ended
  bool dialling_ = false;
  time_point next_dial_;
  milliseconds dial_pause_{100};
  std::map<uint64_t, call> calls_;
  uint64_t next_call_ = 1;
  std::vector<std::function<void(time_point)>> listeners_;
  bool ticking_ = false;
};

/// Something to do on the actor's thread.
using connection_call = std::function<void(connection_state&)>;

caf::behavior connection(connection_state::pointer self, client_options options,
                         std::shared_ptr<std::atomic<uint32_t>> partitions);

caf::behavior connection_within(connection_state::pointer self, const gateway_actor& gateway);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::connection_call)
