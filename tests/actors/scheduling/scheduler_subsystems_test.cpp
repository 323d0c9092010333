#include "actors/state/values/keys.hpp"
#include "tests/actors/scheduling/control_node.hpp"

using namespace std::chrono_literals;

/// Pools that take tasks of some subsystems only.
namespace overwatch::test {

class SchedulerSubsystemsTest : public control_node {
protected:
  static auto of(const std::string& subsystem) {
    return [=](task_spec& x, size_t = 0) {
      x.subsystem = subsystem;
      x.name = subsystem;
    };
  }

  pool_actor offer_for(std::vector<std::string> subsystems, uint32_t slots) {
    return play(pool_offer{"noop", "here", slots, true}, std::move(subsystems));
  }
};

TEST_F(SchedulerSubsystemsTest, PoolGetsOnlyWhatItNames) {
  start();
  submit("core");
  submit_many(2, of("film"));
  auto film = offer_for({"film", "sound"}, 10);
  submit_many(2, of("sound"));
  submit_many(2, of("text"));
  EXPECT_EQ(run_all(film), (std::vector<std::string>{"film", "film", "sound", "sound"}));
  auto all = offer("noop", 10);
  EXPECT_EQ(run_all(all), (std::vector<std::string>{"core", "text", "text"}));
}

TEST_F(SchedulerSubsystemsTest, PoolThatServesAllIsLeftToTheOthers) {
  start();
  auto all = offer("noop", 1);
  auto film = offer_for({"film"}, 1);
  submit("a film", of("film"));
  submit("a text", of("text"));
  EXPECT_EQ(take_assigned(film).size(), 1u);
  EXPECT_EQ(take_assigned(all).size(), 1u);
}

TEST_F(SchedulerSubsystemsTest, WhatNobodyServesHoldsUpNobody) {
  scheduling.waiting.ready.window = 16;
  start();
  auto sound = offer_for({"sound"}, 1);
  submit_many(5'000, of("film"));
  auto next = submit("a sound", of("sound"));
  auto assigned = take_assigned(sound);
  ASSERT_EQ(assigned.size(), 1u);
  EXPECT_EQ(assigned[0].task.spec->id, next.id);
  finish(assigned[0]);
  submit_many(100, of("sound"));
  crash(memory_store::survival::all);
  start();
  EXPECT_EQ(run_all(offer_for({"sound"}, 1)).size(), 100u) << "also what was on the disk";
  EXPECT_EQ(run_all(offer_for({"film"}, 100)).size(), 5'000u);
}

TEST_F(SchedulerSubsystemsTest, TasksThatAnOlderVersionQueuedAreServedToo) {
  scheduling.waiting.ready.window = 16;
  start();
  submit_many(100, of("film"));
  submit_many(100, of("sound"));
  advance(1s);
  write_batch older; // it had no ready index
  const auto index = keys::prefix(0, 'R');
  older.erase_range(key_space::state, index, keys::after_prefix(index));
  db->write(older, true);
  db->checkpoint();
  crash(memory_store::survival::all);
  start();
  EXPECT_EQ(run_all(offer_for({"sound"}, 1)), std::vector<std::string>(100, "sound"));
}

TEST_F(SchedulerSubsystemsTest, WhySaysThatNobodyServesIt) {
  start();
  auto sound = offer_for({"sound", "text"}, 1);
  submit_many(2, of("film"));
  auto film = submit("a film", of("film"));
  auto reply = ask<why_reply>(gateway_handle, why_request{film.id});
  EXPECT_EQ(reply.kind, wait_kind::handler_missing);
  EXPECT_EQ(reply.data.at("subsystem"), "film");
  EXPECT_NE(reply.sentence.find("film"), std::string::npos) << reply.sentence;
  EXPECT_NE(reply.sentence.find("sound, text"), std::string::npos) << reply.sentence;
  submit("a sound", of("sound"));
  auto second = submit("a sound", of("sound"));
  reply = ask<why_reply>(gateway_handle, why_request{second.id});
  EXPECT_EQ(reply.kind, wait_kind::slot);
  EXPECT_EQ(reply.data.at("ahead"), "0") << "those that nobody serves are not before it";
}

TEST_F(SchedulerSubsystemsTest, DeadlineOfWhatNobodyServesSaysSo) {
  start();
  offer_for({"sound"}, 1);
  auto film = submit("a film", [&](task_spec& x) {
    x.subsystem = "film";
    x.deadline = time() + 1s;
  });
  advance(2s);
  auto task = get(film.id);
  EXPECT_EQ(task.state.error.kind, violation::rejected);
  EXPECT_NE(task.state.error.message.find("film"), std::string::npos) << task.state.error.message;
}

TEST_F(SchedulerSubsystemsTest, PrioritiesAndTurnsCountAlsoBetweenSubsystems) {
  start();
  offer_for({"film"}, 0);
  submit_many(3, [&](task_spec& x, size_t) {
    of("film")(x);
    x.fairness_key = "many";
  });
  submit("one of few", [](task_spec& x) { x.fairness_key = "few"; });
  submit("urgent", [](task_spec& x) { x.importance = priority::critical; });
  EXPECT_EQ(run_all(offer("noop", 1)), (std::vector<std::string>{"urgent", "film", "one of few", "film", "film"}));
}

} // namespace overwatch::test
