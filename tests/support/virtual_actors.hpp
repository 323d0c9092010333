#pragma once

#include "actors/interfaces/wire.hpp"
#include "tests/support/virtual_time.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/others.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <utility>

namespace overwatch::test {

/// Actors on CAF's test coordinator: one thread and virtual time. Nothing happens except in `settle` and `advance`.
/// A derived destructor calls `end_actors`, because the actors may use its members.
class virtual_actors : public ::testing::Test {
public:
  /// `time` returns `start` at first. `advance` moves at most `step` at once, so that a timer can start the next one.
  explicit virtual_actors(timestamp start = virtual_beginning + std::chrono::hours{1},
                          caf::timespan step = caf::timespan::max())
    : start_{start}, step_{step} {
    began_ = coordinator_.clock().current_time += std::chrono::hours{1};
  }

  /// Fails the test and throws if the actors keep each other busy without end.
  void settle() {
    constexpr size_t max_runs = 5'000'000;
    for (size_t runs = 0; coordinator_.try_run_once(); ++runs)
      if (runs == max_runs) {
        ADD_FAILURE() << "the actors do not come to rest"; // unlike the exception, this shows the seed
        throw std::runtime_error{"livelock"};
      }
  }

  void advance(caf::timespan duration, std::optional<caf::timespan> step = {}) {
    do {
      const auto next = std::min(duration, step.value_or(step_));
      coordinator_.clock().advance_time(next);
      settle();
      duration -= next;
    } while (duration.count() > 0);
  }

  timestamp time() const {
    return start_ + std::chrono::duration_cast<std::chrono::microseconds>(coordinator_.clock().now() - began_);
  }

  /// `end_actors` kills it.
  template <class Handle>
  Handle keep(Handle handle) {
    spawned_.push_back(caf::actor_cast<caf::actor>(handle));
    return handle;
  }

  /// Receives a response that has arrived. An error fails the test unless `fault` takes it.
  template <class Reply, class Response>
  static Reply receive_reply(Response&& response, failure* fault = nullptr) {
    auto reply = receive_message({response.id(), response.self()}, fault);
    if (reply && reply->template match_elements<Reply>())
      return std::move(reply->template get_mutable_as<Reply>(0));
    if (reply)
      ADD_FAILURE() << "the response has another type: " << caf::to_string(*reply);
    return Reply{};
  }

protected:
  void end_actors() {
    for (const auto& x : std::exchange(spawned_, {}))
      caf::anon_send_exit(x, caf::exit_reason::kill);
    settle();
    coordinator_.clock().cancel_all();
  }

  struct testing_system_config : caf::actor_system_config {
    testing_system_config() {
      add_node_messages(*this);
      set("scheduler.policy", caf::atom("testing"));
    }
  };
  testing_system_config config_;
  caf::actor_system system_{config_};
  caf::scheduler::test_coordinator& coordinator_ = dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  caf::scoped_actor self_{system_, true};
  std::vector<caf::actor> spawned_;

private:
  // CAF's `receive` is slow to compile, so all types of replies share this one.
  static std::optional<caf::message> receive_message(caf::response_handle<caf::blocking_actor, caf::message, true> from,
                                                     failure* fault) {
    std::optional<caf::message> result;
    from.receive(
      [&](caf::error& error) {
        if (fault != nullptr)
          *fault = describe(error);
        else
          ADD_FAILURE() << describe(error).message;
      },
      caf::others >> [&](caf::message_view& x) -> caf::result<caf::message> {
        result = x.move_content_to_message();
        return caf::message{};
      });
    return result;
  }

  timestamp start_;
  caf::timespan step_;
  caf::actor_clock::time_point began_;
};

} // namespace overwatch::test
