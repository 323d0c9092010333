#include "messages/inline_actors.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <thread>

namespace overwatch {

namespace {

/// The parameter selects work sharing.
class InlineActorsTest : public testing::TestWithParam<bool> {
protected:
  struct inline_config : caf::actor_system_config {
    inline_config() {
      set("scheduler.max-threads", size_t{1});
      load_inline_scheduler(*this, GetParam());
    }
  };

  /// An idle actor that sends itself as many messages as it is told, and then reports its thread.
  caf::actor spawn_counter() {
    return system_.spawn<caf::lazy_init>([this](caf::event_based_actor* self) -> caf::behavior {
      return {[this, self](int32_t left) {
        if (left > 0) {
          self->send(self, left - 1);
          return;
        }
        last_thread_.set_value(std::this_thread::get_id());
        self->quit();
      }};
    });
  }

  bool ended_on_this_thread() { return last_thread_.get_future().get() == std::this_thread::get_id(); }

  std::promise<std::thread::id> last_thread_;
  inline_config config_;
  caf::actor_system system_{config_};
};

} // namespace

TEST_P(InlineActorsTest, AWokenActorRunsOnTheSendersThread) {
  auto counter = spawn_counter();
  {
    inline_actors woken;
    caf::anon_send(counter, 3);
    woken.run({}, std::chrono::hours{1});
  }
  EXPECT_TRUE(ended_on_this_thread());
}

TEST_P(InlineActorsTest, SoDoesAnActorThatItWakes) {
  auto relay = system_.spawn<caf::lazy_init>([counter = spawn_counter()](caf::event_based_actor* self) {
    self->send(counter, 0);
    self->quit();
  });
  {
    inline_actors woken;
    caf::anon_send(relay, 0);
    woken.run({}, std::chrono::hours{1});
  }
  EXPECT_TRUE(ended_on_this_thread());
}

TEST_P(InlineActorsTest, ABusyActorMovesToTheScheduler) {
  inline_actors woken;
  caf::anon_send(spawn_counter(), 1000);
  woken.run({}, std::chrono::hours{1});
  EXPECT_FALSE(ended_on_this_thread());
}

TEST_P(InlineActorsTest, ABusyActorLetsOthersRun) {
  bool other_has_run = false; // both actors use the only scheduler thread
  std::promise<bool> saw_other;
  const auto other = system_.spawn<caf::lazy_init>([&other_has_run] { other_has_run = true; });
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{20};
  const auto busy = system_.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    return {[&, self](int32_t count) {
      if (count == 0)
        self->send(other, 0);
      if (!other_has_run && std::chrono::steady_clock::now() < deadline) {
        self->send(self, 1);
        return;
      }
      self->quit();
      saw_other.set_value(other_has_run);
    }};
  });
  caf::anon_send(busy, 0);
  EXPECT_TRUE(saw_other.get_future().get());
}

TEST_P(InlineActorsTest, AnActorThatWasNotRunGoesToTheScheduler) {
  auto counter = spawn_counter();
  {
    const inline_actors outer;
    inline_actors woken;
    caf::anon_send(counter, 0);
    woken.run({}, std::chrono::hours{0});
    woken.run([] { return true; }, std::chrono::hours{1});
  }
  EXPECT_FALSE(ended_on_this_thread());
}

INSTANTIATE_TEST_SUITE_P(Policies, InlineActorsTest, testing::Bool());

} // namespace overwatch
