#include "runtime/tasks/obd2/buses.hpp"

#include "tests/vehicles/told_vehicle.hpp"

#include <caf/actor_system_config.hpp>
#include <gmock/gmock.h>

#include <future>

namespace overwatch::obd2 {

using namespace std::chrono_literals;
using vehicles::connection;
using vehicles::session_outcome;

namespace {

constexpr auto patience = 10s;

class BusesTest : public testing::Test {
protected:
  std::shared_ptr<bus_call> start(const std::string& adapter, bus_call::work what, milliseconds stay = 0ms) {
    call_terms terms;
    terms.adapter = adapter;
    terms.stay_connected = stay;
    auto call = std::make_shared<bus_call>(std::move(terms), std::move(what));
    all.start(call);
    return call;
  }

  /// One that lasts until `release` is called.
  std::shared_ptr<bus_call> start_long(const std::string& adapter) {
    return start(adapter, [this](auto&, auto& call) {
      begun.set_value();
      while (!released && !call.is_stopped())
        std::this_thread::yield();
      return session_outcome{};
    });
  }

  vehicles::told vehicle = vehicles::van();
  std::atomic<int> opened{0};
  std::atomic<bool> released{false};
  std::promise<void> begun;
  caf::actor_system_config config;
  caf::actor_system system{config};
  buses all{system, [this](const std::string&, const vehicles::stop_check&) {
              ++opened;
              return std::make_unique<vehicles::told_vehicle>(vehicle);
            }};
};

} // namespace

TEST_F(BusesTest, OneThingIsDoneAtATimeOnAnAdapter) {
  auto first = start_long("tcp:localhost:35000");
  begun.get_future().wait();
  auto second = start("tcp:127.0.0.1", [this](auto&, auto&) {
    return session_outcome{{}, released ? "" : "early", {}};
  });
  auto other = start("can:can0", [](auto&, auto&) { return session_outcome{}; });
  EXPECT_TRUE(other->wait_for(patience)) << "another vehicle does not wait";
  EXPECT_FALSE(second->has_begun());
  released = true;
  auto how = second->wait_for(patience);
  ASSERT_TRUE(how);
  EXPECT_EQ(how->problem, "");
}

TEST_F(BusesTest, WhatIsStoppedWhileItWaitsNeverBegins) {
  auto first = start_long("can:can0");
  begun.get_future().wait();
  auto second = start("can:can0", [](auto&, auto&) { return session_outcome{}; });
  second->stop();
  first->stop();
  auto how = second->wait_for(patience);
  ASSERT_TRUE(how);
  EXPECT_EQ(how->state, connection::stopped);
  EXPECT_FALSE(second->has_begun());
}

TEST_F(BusesTest, TheAdapterIsKeptOnlyForWhoAsksForIt) {
  auto read = [](vehicles::session& with, bus_call&) { return with.read({"engine_rpm"}); };
  for (int i = 0; i < 2; ++i)
    EXPECT_TRUE(start("can:can0", read)->wait_for(patience));
  EXPECT_EQ(opened, 2);
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(start("can:can0", read, 1min)->wait_for(patience));
  EXPECT_EQ(opened, 3);
}

TEST_F(BusesTest, AFaultOfTheWorkEndsOnlyThatWork) {
  auto bad = start("can:can0", [](auto&, auto&) -> session_outcome { throw std::runtime_error{"broken"}; });
  auto how = bad->wait_for(patience);
  ASSERT_TRUE(how);
  EXPECT_THAT(how->problem, testing::HasSubstr("broken"));
  EXPECT_TRUE(start("can:can0", [](auto&, auto&) { return session_outcome{}; })->wait_for(patience));
}

TEST_F(BusesTest, ClosingEndsWhatRunsAndWhatWaits) {
  auto first = start_long("can:can0");
  begun.get_future().wait();
  auto second = start("can:can0", [](auto&, auto&) { return session_outcome{}; });
  all.close();
  first->stop();
  EXPECT_TRUE(first->wait_for(patience));
  auto how = second->wait_for(patience);
  ASSERT_TRUE(how);
  EXPECT_EQ(how->state, connection::stopped);
  auto late = start("can:can0", [](auto&, auto&) { return session_outcome{}; });
  ASSERT_TRUE(late->wait_for(patience));
  EXPECT_FALSE(late->has_begun());
}

} // namespace overwatch::obd2
