#include "runtime/tasks/obd2/buses.hpp"

#include "runtime/tasks/obd2/bus_call.hpp"
#include "tests/vehicles/told_vehicle.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <condition_variable>
#include <thread>
#include <tuple>

namespace overwatch::obd2 {

using namespace std::chrono_literals;
using testing::HasSubstr;
using vehicles::connection;
using vehicles::session_outcome;

namespace {

constexpr auto patience = 10s;

/// A number that adapters change on their threads and the test waits for.
class counter {
public:
  void add() {
    std::lock_guard lock{mutex_};
    ++value_;
    changed_.notify_all();
  }
  int get() {
    std::lock_guard lock{mutex_};
    return value_;
  }
  bool reaches(int value) {
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, patience, [&] { return value_ >= value; });
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  int value_ = 0;
};

/// Echoes raw commands. Three of them misbehave.
constexpr auto slow = "0101";   // lasts until the test releases it or the bus stops it
constexpr auto hangs = "0102";  // lasts until the test releases it
constexpr auto throws = "0103"; // the bus handles this exception
constexpr auto fatal = "0104";  // like `hangs`, then throws what the bus does not handle

struct adapter_events {
  counter opened, closed, blocked, commands;
  std::atomic<bool> released{false};
};

class echo_adapter final : public vehicles::channel {
public:
  echo_adapter(adapter_events& events, vehicles::stop_check stop) : events_{events}, stop_{std::move(stop)} {
    events_.opened.add();
  }
  ~echo_adapter() override { events_.closed.add(); }

  vehicles::answers connect(const std::string& protocol) override { return vehicle_.connect(protocol); }
  vehicles::answers ask(const vehicles::question& x) override { return vehicle_.ask(x); }
  std::optional<double> volts() override { return 0.1 + 0.2; }
  std::string adapter() const override { return "ELM\xFF"; }
  std::string protocol() const override { return vehicle_.protocol(); }

  std::string raw(const std::string& line) override {
    events_.commands.add();
    if (line == throws)
      throw std::runtime_error{"broken"};
    if (line == slow || line == hangs || line == fatal) {
      events_.blocked.add();
      while (!events_.released && !(line == slow && stop_()))
        std::this_thread::yield();
    }
    if (line == fatal)
      throw 1;
    return line;
  }

private:
  adapter_events& events_;
  vehicles::stop_check stop_;
  vehicles::told script_ = vehicles::van();
  vehicles::told_vehicle vehicle_{script_};
};

struct bus_config : caf::actor_system_config {
  bus_config() { add_bus_messages(*this); }
};

bus_request request_for(const std::string& adapter, bus_operation operation, milliseconds stay = 0ms) {
  return {{adapter, {}, stay, {}}, std::move(operation), no_deadline, {}};
}

bus_request command(const std::string& adapter, std::vector<std::string> lines = {"ATRV"}) {
  return request_for(adapter, raw_operation{std::move(lines)});
}

session_outcome outcome_of(bus_call& call) {
  auto how = call.wait_for(patience);
  EXPECT_TRUE(how) << "no reply";
  return how.value_or(session_outcome{connection::no_power, "no reply", {}});
}

class BusesTest : public testing::Test {
protected:
  ~BusesTest() override { events.released = true; }

  session_outcome run(bus_request request) {
    bus_call call{all, std::move(request)};
    return outcome_of(call);
  }

  template <class T>
  T round_trip(const T& x) {
    auto sent = caf::make_message(x);
    std::vector<char> bytes;
    caf::binary_serializer sink{system, bytes};
    EXPECT_EQ(system.render(sink(sent)), system.render(caf::error{}));
    caf::message received;
    caf::binary_deserializer source{system, bytes};
    EXPECT_EQ(system.render(source(received)), system.render(caf::error{}));
    EXPECT_EQ(to_string(received), to_string(sent));
    return received.match_elements<T>() ? received.get_as<T>(0) : T{};
  }

  adapter_events events;
  bus_config config;
  caf::actor_system system{config};
  buses all{system, [this](const std::string&, vehicles::stop_check stop) {
              return std::make_unique<echo_adapter>(events, std::move(stop));
            }};
};

} // namespace

TEST_F(BusesTest, EveryMessageSurvivesSerialization) {
  caf::scoped_actor self{system};
  const auto listener = caf::actor_cast<progress_listener>(self->ctrl());
  const call_terms terms{"can:can0", 11.5, 5s, vehicles::vehicle_memory{"CAN", "VIN", {0x7E8}, {{0x7E8, {12}}}, true}};
  const auto request = round_trip(bus_request{terms, watch_operation{{"engine_rpm"}, 2s, 1min}, 7s, listener});
  EXPECT_EQ(request.terms.adapter, "can:can0");
  EXPECT_EQ(request.terms.least_volts, 11.5);
  EXPECT_EQ(request.terms.stay_connected, 5s);
  ASSERT_TRUE(request.terms.known);
  EXPECT_EQ(vehicles::to_json(*request.terms.known), vehicles::to_json(*terms.known));
  EXPECT_EQ(request.deadline, 7s);
  EXPECT_TRUE(request.listener == listener);
  const auto watch = caf::get<watch_operation>(request.operation);
  EXPECT_THAT(watch.values, testing::ElementsAre("engine_rpm"));
  EXPECT_EQ(watch.every, 2s);
  EXPECT_EQ(watch.lasting, 1min);

  const auto sent = [&](bus_operation x) { return round_trip(request_for("can:can0", std::move(x))).operation; };
  EXPECT_TRUE(caf::holds_alternative<diagnose_operation>(sent(diagnose_operation{})));
  EXPECT_TRUE(caf::holds_alternative<clear_operation>(sent(clear_operation{})));
  EXPECT_THAT(caf::get<raw_operation>(sent(raw_operation{{"ATRV"}})).lines, testing::ElementsAre("ATRV"));
  const auto check = caf::get<check_operation>(sent(check_operation{{"engine_rpm"}, false, 2}));
  EXPECT_THAT(check.values, testing::ElementsAre("engine_rpm"));
  EXPECT_FALSE(check.codes_due);
  EXPECT_EQ(check.known_count, 2);

  const auto reply = round_trip(bus_reply{connection::lost, "gone", "{}"});
  EXPECT_EQ(std::tie(reply.state, reply.problem, reply.result), std::make_tuple(connection::lost, "gone", "{}"));
  const auto progress = round_trip(bus_progress{40, "text", "{}"});
  EXPECT_EQ(std::tie(progress.percent, progress.text, progress.values), std::make_tuple(40.0, "text", "{}"));
  EXPECT_EQ(round_trip(bus_renewal{9s}).deadline, 9s);
  round_trip(bus_cancel{});
}

TEST_F(BusesTest, AnyActorCanSendADeserializedRequest) {
  caf::scoped_actor self{system};
  self->request(all.supervisor(), patience, round_trip(command("can:can0")))
    .receive([](const bus_reply& x) { EXPECT_EQ(x.result, R"({"answers":[{"line":"ATRV","answer":"ATRV"}]})"); },
             [&](const caf::error& x) { ADD_FAILURE() << system.render(x); });
}

TEST_F(BusesTest, ResultsKeepExactNumbersAndSurviveGarbledText) {
  const auto report = run(request_for("can:can0", diagnose_operation{})).result;
  EXPECT_EQ(report.at("adapter"), "ELM\uFFFD");
  const auto values = run(request_for("can:can0", check_operation{{"battery_voltage"}, false, 1})).result;
  EXPECT_EQ(values.at("battery_voltage").at("value").as_double(), 0.1 + 0.2);
}

TEST_F(BusesTest, OneThingIsDoneAtATimeOnAnAdapter) {
  bus_call first{all, command("tcp:localhost:35000", {slow})};
  ASSERT_TRUE(events.blocked.reaches(1));
  bus_call second{all, command("tcp:127.0.0.1")};
  EXPECT_EQ(run(command("can:can0")).state, connection::connected) << "another vehicle does not wait";
  EXPECT_FALSE(second.wait_for(0ms));
  EXPECT_EQ(events.commands.get(), 2);
  events.released = true;
  EXPECT_EQ(outcome_of(second).state, connection::connected);
  EXPECT_EQ(events.commands.get(), 3);
}

TEST_F(BusesTest, WhatIsStoppedWhileItWaitsNeverBegins) {
  bus_call first{all, command("can:can0", {slow, "ATRV"})};
  ASSERT_TRUE(events.blocked.reaches(1));
  bus_call second{all, command("can:can0")};
  second.cancel();
  EXPECT_EQ(outcome_of(second).state, connection::stopped);
  EXPECT_FALSE(first.wait_for(0ms));
  first.cancel();
  first.renew(no_deadline);
  EXPECT_EQ(outcome_of(first).state, connection::stopped);
  EXPECT_EQ(events.commands.get(), 1);
}

TEST_F(BusesTest, ARequestEndsWithItsCaller) {
  {
    const bus_call abandoned{all, command("can:can0", {slow})};
    ASSERT_TRUE(events.blocked.reaches(1));
  }
  EXPECT_EQ(run(command("can:can0")).state, connection::connected);
}

TEST_F(BusesTest, ARequestStopsAtItsDeadline) {
  auto late = command("can:can0");
  late.deadline = boot_now();
  EXPECT_EQ(run(late).state, connection::stopped);
  EXPECT_EQ(events.opened.get(), 0);
  bus_call running{all, command("can:can0", {slow, "ATRV"})};
  ASSERT_TRUE(events.blocked.reaches(1));
  running.renew(boot_now() + 20ms);
  EXPECT_EQ(outcome_of(running).state, connection::stopped);
}

TEST_F(BusesTest, ReadingsArriveAsProgressBeforeTheReply) {
  int64_t readings = 0;
  bus_call call{all, request_for("can:can0", watch_operation{{"coolant_temp"}, 1ms, 5ms}),
                [&](const bus_progress& x) { readings += x.text == "coolant_temp 83 C" && !x.values.empty() ? 1 : 0; }};
  const auto how = outcome_of(call);
  EXPECT_GT(readings, 0);
  EXPECT_EQ(how.result.at("readings"), readings);
}

TEST_F(BusesTest, TheAdapterIsKeptOnlyForWhoAsksForIt) {
  const check_operation read{{"engine_rpm"}, false, 1};
  for (int i = 0; i < 2; ++i)
    run(request_for("can:can0", read));
  EXPECT_EQ(events.closed.get(), 2);
  for (int i = 0; i < 3; ++i)
    run(request_for("can:can0", read, 1min));
  EXPECT_EQ(events.opened.get(), 3);
  EXPECT_EQ(events.closed.get(), 2);
  run(request_for("can:can0", read, 10ms));
  EXPECT_TRUE(events.closed.reaches(3)) << "an idle adapter is released";
}

TEST_F(BusesTest, AFaultOfTheWorkEndsOnlyThatWork) {
  bus_call bad{all, command("can:can0", {throws})};
  bus_call next{all, command("can:can0")};
  EXPECT_THAT(outcome_of(bad).problem, HasSubstr("broken"));
  EXPECT_EQ(outcome_of(next).state, connection::connected);
}

TEST_F(BusesTest, ABusThatDiesFailsItsCallersAndRestartsAlone) {
  const auto supervisor = all.supervisor();
  const auto other = request_for("can:can1", check_operation{}, 1min);
  run(other);
  bus_call running{all, command("can:can0", {fatal})};
  ASSERT_TRUE(events.blocked.reaches(1));
  bus_call waiting{all, command("can:can0")};
  events.released = true;
  for (auto* call : {&running, &waiting}) {
    const auto how = outcome_of(*call);
    EXPECT_EQ(how.state, connection::lost);
    EXPECT_THAT(how.problem, testing::AllOf(HasSubstr("can:can0 failed"), HasSubstr("was restarted")));
  }
  EXPECT_EQ(events.closed.get(), 1) << "the dead bus has released its adapter";
  EXPECT_EQ(run(command("can:can0")).state, connection::connected);
  EXPECT_EQ(run(other).state, connection::connected);
  EXPECT_EQ(events.opened.get(), 3) << "the other bus is still connected";
  EXPECT_TRUE(all.supervisor() == supervisor);
}

TEST_F(BusesTest, ASupervisorThatDiesIsStartedByTheNextRequest) {
  bus_call running{all, command("can:can0", {slow})};
  ASSERT_TRUE(events.blocked.reaches(1));
  caf::anon_send_exit(all.supervisor(), caf::exit_reason::kill);
  EXPECT_EQ(outcome_of(running).state, connection::stopped);
  EXPECT_TRUE(events.closed.reaches(1));
  EXPECT_EQ(run(command("can:can0")).state, connection::connected);
}

TEST_F(BusesTest, TheQueueOfABusIsBounded) {
  caf::scoped_actor self{system};
  for (size_t i = 0; i < buses::max_requests; ++i)
    self->send(all.supervisor(), command("can:can0", {slow}));
  EXPECT_THAT(run(command("can:can0")).problem, HasSubstr("already has 1024 requests"));
}

TEST_F(BusesTest, ClosingEndsWhatRunsAndWhatWaitsEvenIfTheAdapterHangs) {
  bus_call first{all, command("can:can0", {hangs, "ATRV"})};
  ASSERT_TRUE(events.blocked.reaches(1));
  bus_call second{all, command("can:can0")};
  all.close();
  EXPECT_EQ(outcome_of(first).state, connection::stopped);
  EXPECT_EQ(outcome_of(second).state, connection::stopped);
  EXPECT_EQ(run(command("can:can0")).state, connection::stopped);
  events.released = true;
  ASSERT_TRUE(events.closed.reaches(1));
  EXPECT_EQ(events.commands.get(), 1);
}

} // namespace overwatch::obd2
