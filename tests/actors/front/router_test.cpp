#include "actors/front/router.hpp"

#include "actors/front/router_requests.hpp"
#include "messages/compensation.hpp"
#include "messages/needs_upgrade.hpp"
#include "messages/settlement.hpp"
#include "messages/worker.hpp"
#include "tests/support/deterministic_node.hpp"

#include <caf/event_based_actor.hpp>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

/// A gateway that takes requests and never answers. What is submitted reaches `behind`, if there is one.
gateway_actor play_silent_gateway(caf::actor_system& system, gateway_actor behind = {}) {
  auto handle = system.spawn([behind](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[=](submit_request& x) -> caf::result<submit_reply> {
      if (behind)
        caf::anon_send(behind, std::move(x));
      return self->make_response_promise<submit_reply>();
    }};
  });
  return caf::actor_cast<gateway_actor>(handle);
}

task_id id_in(partition_id partition) { return {1, static_cast<uint64_t>(partition) << 46}; }

/// A gateway that says of every task which partition it came to, and lists one task of its partition. What is called
/// "refused" is.
gateway_actor play_partition(caf::actor_system& system, partition_id partition, task_id listed) {
  auto handle = system.spawn([=](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[=](const submit_request& x) {
              submit_reply reply;
              for (const auto& task : x.tasks) {
                reply.receipts.push_back({id_in(partition), task_status::queued, false, {}});
                if (task.spec->name == "refused")
                  reply.receipts.back().error = {ec::invalid, "/name", "no"};
                if (task.spec->name == "orphan" && partition != control_partition)
                  reply.receipts.back().error = {ec::invalid, "/depends_on/0", "no"};
              }
              return reply;
            },
            [=](const list_request&) {
              task_page page;
              page.tasks.emplace_back().spec.id = listed;
              return page;
            },
            [=](const get_request& x) -> caf::result<task_record> {
              if (x.id != listed)
                return make_error(ec::not_found, "not in partition " + std::to_string(partition));
              task_record record;
              record.spec.id = x.id;
              record.spec.name = std::to_string(partition);
              return record;
            },
            [=](const statuses_request& x) {
              statuses_reply reply;
              std::copy_if(x.ids.begin(), x.ids.end(), std::back_inserter(reply.missing),
                           [&](const task_id& id) { return id != listed; });
              return reply;
            },
            [=](const receipts_request& x) {
              submit_reply reply;
              if (std::count(x.ids.begin(), x.ids.end(), listed) > 0)
                reply.receipts.push_back({listed, task_status::queued, true, {}});
              return reply;
            },
            [=](const import_request& x) {
              import_reply reply;
              for (const auto& task : x.tasks) {
                reply.receipts.push_back({id_in(partition), false, {}});
                if (task.task.spec->name == "orphan" && partition != control_partition)
                  reply.receipts.back().error = {ec::invalid, "/depends_on/0", "no"};
              }
              return reply;
            },
            [=](const stats_request&) {
              stats_reply reply;
              reply.submitted = 1u << partition;
              return reply;
            }};
  });
  return caf::actor_cast<gateway_actor>(handle);
}

} // namespace

/// A router before a gateway that was never connected; the real node is its peer "there".
class RouterTest : public deterministic_node {
protected:
  void SetUp() override {
    start();
    own_ = keep(system_.spawn(gateway, gateway_settings));
    router_options options;
    options.node = "own";
    options.clock = [this] { return time(); };
    router_ = keep(system_.spawn(router, options));
    caf::anon_send(router_, caf::join_atom::value, control_partition, caf::actor_cast<caf::strong_actor_ptr>(own_));
    settle();
    front_ = caf::actor_cast<gateway_actor>(router_);
  }

  void TearDown() override {
    for (const auto& x : kept_)
      caf::anon_send_exit(x, caf::exit_reason::kill);
    own_ = nullptr;
    router_ = nullptr;
    front_ = nullptr;
    kept_.clear();
    settle();
  }

  template <class Handle>
  Handle keep(Handle x) {
    kept_.push_back(caf::actor_cast<caf::actor>(x));
    return x;
  }

  void peer(const std::string& node, bool up, const gateway_actor& handle) {
    peer_report x;
    x.node = node;
    x.up = up;
    x.handles.gateways = {caf::actor_cast<caf::strong_actor_ptr>(handle)};
    caf::anon_send(router_, std::move(x));
    settle();
  }

  void leader(const std::string& node) {
    caf::anon_send(router_, leader_report{control_partition, node, node == "own", 1, {}});
    settle();
  }

  template <class Reply, class Request>
  std::shared_ptr<std::optional<caf::expected<Reply>>> send(const Request& x) {
    auto answer = std::make_shared<std::optional<caf::expected<Reply>>>();
    system_.spawn([=, front = front_](caf::event_based_actor* client) {
      client->request(front, caf::infinite, x)
        .then([=](Reply& reply) { answer->emplace(std::move(reply)); },
              [=](caf::error& why) { answer->emplace(std::move(why)); });
    });
    settle();
    return answer;
  }

  static submit_request one_task() {
    auto spec = std::make_shared<task_spec>();
    spec->name = "one";
    spec->task_type = "noop";
    return submit_request{{{spec, std::make_shared<const std::string>("{}")}}};
  }

  gateway_state::interface own_;
  router_state::interface router_;
  gateway_actor front_;
  std::vector<caf::actor> kept_;
};

TEST_F(RouterTest, NodeThatDoesNotKnowWhoLeadsDeniesNothing) {
  for (int started = 0; started < 2; ++started) { // before its replica runs, and after
    auto answer = send<task_record>(get_request{{1, 1}});
    for (int i = 0; i < 70; ++i)
      advance(100ms);
    ASSERT_TRUE(*answer);
    ASSERT_FALSE(**answer);
    auto code = describe((**answer).error()).code;
    EXPECT_TRUE(code == ec::not_leader || code == ec::unavailable) << to_string(code);
    leader("");
  }
}

TEST_F(RouterTest, LocalSyncsBypassTheGatewayWhileTheDiskHasSpace) {
  auto sessions = keep(system_.spawn(
    [](caf::event_based_actor*) -> caf::behavior { return {[](const sync_request&) { return sync_reply{7s}; }}; }));
  // The gateway was never connected, so it refuses every request that reaches it.
  auto bypasses = [this] {
    auto answer = send<sync_reply>(sync_request{"own:1"});
    EXPECT_TRUE(*answer);
    return *answer && **answer && (**answer)->lease == 7s;
  };
  EXPECT_FALSE(bypasses());
  caf::anon_send(router_, caf::connect_atom::value, caf::actor_cast<caf::strong_actor_ptr>(sessions));
  EXPECT_TRUE(bypasses());
  caf::anon_send(router_, disk_report{disk_state::full, 0});
  EXPECT_FALSE(bypasses());
  caf::anon_send(router_, disk_report{disk_state::ok, 1});
  EXPECT_TRUE(bypasses());
  caf::anon_send(router_, caf::connect_atom::value, caf::strong_actor_ptr{});
  EXPECT_FALSE(bypasses()) << "while the sessions restart";
}

TEST_F(RouterTest, ANodeIsNotReadyBeforeItsRouterKnowsTheLeader) {
  caf::anon_send(router_, caf::join_atom::value, control_partition,
                 caf::actor_cast<caf::strong_actor_ptr>(gateway_handle));
  EXPECT_FALSE(ask<node_status>(front_, status_request{}).ready);
  leader("own");
  EXPECT_TRUE(ask<node_status>(front_, status_request{}).ready);
}

TEST_F(RouterTest, NodeThatIsAloneAnswersByItself) {
  leader("own");
  auto answer = send<submit_reply>(one_task());
  ASSERT_TRUE(*answer);
  ASSERT_FALSE(**answer);
  EXPECT_EQ(describe((**answer).error()).code, ec::not_leader) << "of its own gateway, which has no components yet";
}

TEST_F(RouterTest, FollowerAsksTheNodeThatLeads) {
  peer("there", true, caf::actor_cast<gateway_actor>(gateway_handle));
  leader("there");
  auto stored = send<submit_reply>(one_task());
  ASSERT_TRUE(*stored && **stored);
  auto id = (**stored)->receipts.at(0).id;
  EXPECT_FALSE((**stored)->receipts.at(0).existing);
  auto found = send<task_record>(get_request{id});
  ASSERT_TRUE(*found && **found);
  EXPECT_EQ((**found)->spec.name, "one");
  auto local = send<task_record>(get_request{id, consistency::local});
  ASSERT_TRUE(*local);
  EXPECT_FALSE(**local) << "the own gateway has nothing";
}

TEST_F(RouterTest, RequestsWaitForALeader) {
  peer("there", true, caf::actor_cast<gateway_actor>(gateway_handle));
  leader("");
  auto stored = send<submit_reply>(one_task());
  advance(2s);
  EXPECT_FALSE(*stored);
  leader("there");
  ASSERT_TRUE(*stored && **stored);
}

TEST_F(RouterTest, LongWithoutLeaderIsSaid) {
  peer("there", false, {});
  leader("");
  auto stored = send<submit_reply>(one_task());
  for (int i = 0; i < 70; ++i)
    advance(100ms);
  ASSERT_TRUE(*stored);
  ASSERT_FALSE(**stored);
  auto fault = describe((**stored).error());
  EXPECT_EQ(fault.code, ec::unavailable);
  EXPECT_NE(fault.message.find("partition 0 has had no leader for 5 s"), std::string::npos) << fault.message;
  EXPECT_NE(fault.message.find("unreachable: there"), std::string::npos) << fault.message;
}

TEST_F(RouterTest, ASnapshotExplainsAMissingLeaderOnlyWhileItsSenderIsUp) {
  leader_report report;
  report.receiving_from = "there";
  caf::anon_send(router_, report);
  for (const auto is_up : {true, false}) {
    peer("there", is_up, {});
    auto stored = send<submit_reply>(one_task());
    advance(7s, 100ms);
    ASSERT_TRUE(*stored && !**stored);
    const auto message = describe((**stored).error()).message;
    EXPECT_NE(message.find(is_up ? "Raft snapshot from node there" : "unreachable: there"), std::string::npos)
      << message;
  }
}

TEST_F(RouterTest, ReadsAreRepeatedWhenTheConnectionIsLost) {
  auto id = submit("task").id;
  peer("mute", true, keep(play_silent_gateway(system_)));
  peer("there", true, caf::actor_cast<gateway_actor>(gateway_handle));
  leader("mute");
  auto found = send<task_record>(get_request{id});
  EXPECT_FALSE(*found);
  peer("mute", false, {});
  leader("there");
  ASSERT_TRUE(*found && **found);
}

TEST_F(RouterTest, ChangesWithUnknownOutcomeAreNot) {
  auto id = submit("task").id;
  peer("mute", true, keep(play_silent_gateway(system_)));
  leader("mute");
  auto cancelled = send<task_record>(cancel_request{id, "why not"});
  peer("mute", false, {});
  ASSERT_TRUE(*cancelled);
  ASSERT_FALSE(**cancelled);
  EXPECT_EQ(describe((**cancelled).error()).code, ec::timed_out);
}

TEST_F(RouterTest, RepeatedSubmitIsNotDoubled) {
  auto real = caf::actor_cast<gateway_actor>(gateway_handle);
  peer("mute", true, keep(play_silent_gateway(system_, real)));
  peer("there", true, real);
  leader("mute");
  auto stored = send<submit_reply>(one_task()); // stored, and the answer is lost
  EXPECT_FALSE(*stored);
  peer("mute", false, {});
  leader("there");
  ASSERT_TRUE(*stored && **stored);
  EXPECT_FALSE((**stored)->receipts.at(0).existing) << "for the client it is new";
  EXPECT_EQ(ask<stats_reply>(gateway_handle, stats_request{}).submitted, 1u);
}

TEST_F(RouterTest, SubmitThatMayBeStoredIsNotCalledRefused) {
  peer("mute", true, keep(play_silent_gateway(system_, caf::actor_cast<gateway_actor>(gateway_handle))));
  leader("mute");
  auto stored = send<submit_reply>(one_task()); // stored, and the answer is lost
  peer("mute", false, {});
  leader("");
  for (int i = 0; i < 70; ++i)
    advance(100ms);
  ASSERT_TRUE(*stored);
  ASSERT_FALSE(**stored);
  auto fault = describe((**stored).error());
  EXPECT_EQ(fault.code, ec::timed_out) << fault.message;
  EXPECT_NE(fault.message.find("the outcome is unknown"), std::string::npos) << fault.message;
}

TEST_F(RouterTest, SubmitThatMayBeStoredIsNotRefusedByTheNextLeader) {
  peer("silent", true, keep(play_silent_gateway(system_)));
  auto full = system_.spawn([] {
    return caf::behavior{
      [](const submit_request&) -> caf::result<submit_reply> { return make_error(ec::no_space, "the disk is full"); }};
  });
  peer("full", true, caf::actor_cast<gateway_actor>(keep(full)));
  leader("full");
  auto refused = send<submit_reply>(one_task());
  ASSERT_TRUE(*refused);
  EXPECT_EQ(describe((**refused).error()).code, ec::no_space);
  leader("silent");
  auto unclear = send<submit_reply>(one_task());
  peer("silent", false, {});
  leader("full");
  advance(1s);
  ASSERT_TRUE(*unclear);
  EXPECT_EQ(describe((**unclear).error()).code, ec::timed_out);
}

TEST_F(RouterTest, KeyThatMayBeWrittenIsNotWrittenAgain) {
  peer("mute", true, keep(play_silent_gateway(system_)));
  leader("mute");
  auto written = send<key_record>(put_key_request{"key", "\"value\"", {}});
  peer("there", true, caf::actor_cast<gateway_actor>(gateway_handle));
  peer("mute", false, {});
  leader("there"); // somebody else may have written by now
  ASSERT_TRUE(*written);
  ASSERT_FALSE(**written);
  EXPECT_EQ(describe((**written).error()).code, ec::timed_out);
  failure fault;
  ask<key_record>(gateway_handle, get_key_request{"key"}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
}

TEST_F(RouterTest, ReadThatNobodyAnswersIsUnavailable) {
  auto id = submit("task").id;
  peer("mute", true, keep(play_silent_gateway(system_)));
  leader("mute");
  auto found = send<task_record>(get_request{id});
  peer("mute", false, {});
  leader("");
  for (int i = 0; i < 70; ++i)
    advance(100ms);
  ASSERT_TRUE(*found);
  ASSERT_FALSE(**found);
  EXPECT_EQ(describe((**found).error()).code, ec::unavailable);
}

// The peers lack a protocol as those of this release will lack that of a later request.
TEST_F(RouterTest, LeaderThatIsTooOldForARequestIsNamed) {
  for (const auto* node : {"b", "c"}) {
    peer_report older;
    older.node = node;
    older.up = true;
    older.protocol = oldest_protocol - 1;
    older.handles.gateways = {caf::actor_cast<caf::strong_actor_ptr>(keep(play_silent_gateway(system_)))};
    caf::anon_send(router_, std::move(older));
  }
  leader("b");
  const auto answer = send<paused_tenants_reply>(pause_tenant_request{"acme"});
  ASSERT_TRUE(*answer && !**answer);
  EXPECT_EQ(describe((**answer).error()).message, std::string{"node b"} + leader_too_old + ", and also c");
}

TEST_F(RouterTest, AStopIsAcknowledgedOnceThisNodeShowsItOrAfterTwoSeconds) {
  const auto own_status = std::make_shared<node_status>();
  own_status->dispatching = true;
  const auto follower = keep(system_.spawn([own_status](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[own_status](const status_request&) { return *own_status; }};
  }));
  caf::anon_send(router_, caf::join_atom::value, control_partition, caf::actor_cast<caf::strong_actor_ptr>(follower));
  peer("there", true, caf::actor_cast<gateway_actor>(gateway_handle));
  leader("there");
  const auto stopped = send<dispatch_reply>(dispatch_request{false, false});
  advance(100ms);
  EXPECT_FALSE(*stopped);
  own_status->dispatching = false;
  advance(100ms);
  ASSERT_TRUE(*stopped && **stopped);
  EXPECT_TRUE((**stopped)->changed);

  const auto started = send<dispatch_reply>(dispatch_request{true, false});
  for (int i = 0; i < 21; ++i)
    advance(100ms);
  EXPECT_TRUE(*started && **started) << "the change has taken effect, although this node lags behind";
}

TEST_F(RouterTest, ARefusalUntilNodesAreUpgradedIsNotRetried) {
  peer("there", true, caf::actor_cast<gateway_actor>(keep(system_.spawn([]() -> caf::behavior {
         return {[](const pause_tenant_request&) -> caf::result<paused_tenants_reply> {
           return make_error(ec::unavailable, "upgrade c", std::string{needs_upgrade_field});
         }};
       }))));
  leader("there");
  const auto answer = send<paused_tenants_reply>(pause_tenant_request{"acme"});
  ASSERT_TRUE(*answer && !**answer);
  EXPECT_EQ(describe((**answer).error()).message, "upgrade c");
}

/// Gateways that return fixed metric history. Each part has one point; its count identifies it in a sum.
class RouterSeriesTest : public RouterTest {
protected:
  static series_reply reply_with(uint64_t count) { return {"%", 5min, {{timestamp{}, count, 1, 1, 1, 1, 1, 1}}, {}}; }

  gateway_actor gateway_with(const std::vector<series_part>& parts) {
    return caf::actor_cast<gateway_actor>(keep(system_.spawn([=](caf::event_based_actor*) -> caf::behavior {
      return {[=](const series_parts_request&) { return series_parts_reply{parts}; }};
    })));
  }

  void SetUp() override {
    RouterTest::SetUp();
    auto own =
      gateway_with({{1, series_part::original, reply_with(1)}, {2, 7, reply_with(10)}, {3, 4, reply_with(100)}});
    caf::anon_send(router_, caf::join_atom::value, control_partition, caf::actor_cast<caf::strong_actor_ptr>(own));
  }

  uint64_t count() {
    auto answer = send<series_reply>(series_request{});
    return *answer && **answer ? (**answer)->points.at(0).count : 0;
  }
};

TEST_F(RouterSeriesTest, CountsTheMostCompleteCopyOfEachSourceOnce) {
  EXPECT_EQ(count(), 111u);
  peer("second", true, gateway_with({{2, series_part::original, reply_with(20)}, {3, 5, reply_with(200)}}));
  EXPECT_EQ(count(), 221u);
  peer("second", false, {});
  EXPECT_EQ(count(), 111u);
}

TEST_F(RouterSeriesTest, FailsWhenANodeIsUpAndDoesNotRespond) {
  auto silent = keep(system_.spawn([](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[](caf::tick_atom) {}};
  }));
  peer("silent", true, caf::actor_cast<gateway_actor>(silent));
  auto answer = send<series_reply>(series_request{});
  advance(4s);
  ASSERT_TRUE(*answer);
  ASSERT_FALSE(**answer);
  EXPECT_EQ(describe((**answer).error()).code, ec::unavailable);
  EXPECT_NE(describe((**answer).error()).message.find("node silent"), std::string::npos);

  answer = send<series_reply>(series_request{});
  peer("silent", false, {});
  advance(4s);
  EXPECT_TRUE(*answer && **answer) << "replicas stand in for a node that went down meanwhile";
}

/// A node that is alone with three partitions.
class RouterPartitionsTest : public RouterTest {
protected:
  void SetUp() override {
    RouterTest::SetUp();
    for (partition_id i = 0; i < 3; ++i) {
      auto own = keep(play_partition(system_, i, task_id{i + 10u, 0}));
      caf::anon_send(router_, caf::join_atom::value, i, caf::actor_cast<caf::strong_actor_ptr>(own));
      lead(i);
    }
    settle();
  }

  void lead(partition_id partition) {
    leader_report x{partition, "own", true, 1, {}};
    x.partitions = 3;
    caf::anon_send(router_, std::move(x));
  }

  static submission task(const std::string& name, std::function<void(task_spec&)> change = {}) {
    auto spec = std::make_shared<task_spec>();
    spec->name = name;
    if (change)
      change(*spec);
    return {spec, std::make_shared<const std::string>("{}")};
  }

  /// The partitions that the tasks of a request got.
  std::vector<partition_id> places(std::vector<submission> tasks) {
    auto answer = send<submit_reply>(submit_request{std::move(tasks)});
    std::vector<partition_id> result;
    if (*answer && **answer)
      for (const auto& receipt : (**answer)->receipts)
        result.push_back(receipt.id.partition());
    return result;
  }
};

TEST_F(RouterPartitionsTest, RequestsTakeTurns) {
  std::map<partition_id, int> seen;
  for (int i = 0; i < 6; ++i) {
    auto where = places({task("a"), task("b")});
    ASSERT_EQ(where.size(), 2u);
    EXPECT_EQ(where[0], where[1]) << "one request is one log entry";
    ++seen[where[0]];
  }
  EXPECT_EQ(seen, (std::map<partition_id, int>{{0, 2}, {1, 2}, {2, 2}}));
}

TEST_F(RouterPartitionsTest, PartitionWithoutLeaderIsLeftOut) {
  leader_report lost{1, "", false, 1, {}};
  lost.partitions = 3;
  caf::anon_send(router_, std::move(lost));
  settle();
  for (int i = 0; i < 6; ++i)
    EXPECT_NE(places({task("a")}).at(0), 1);
}

TEST_F(RouterPartitionsTest, WhatSharesSomethingGoesToTheControlPartitionWhateverItsId) {
  auto shares = [](task_spec& x) {
    x.id = id_in(2);
    x.resources.exclusive = {"door"};
  };
  EXPECT_EQ(places({task("a", shares)}).at(0), control_partition);
  EXPECT_EQ(places({task("a", [](task_spec& x) { x.id = id_in(2); })}).at(0), 2);
  EXPECT_EQ(places({task("a", [](task_spec& x) { x.id = id_in(900); })}).at(0), control_partition);
}

TEST_F(RouterPartitionsTest, TaskIsFoundWhereItsIdDoesNotPointTo) {
  auto own = keep(play_partition(system_, control_partition, id_in(2)));
  caf::anon_send(router_, caf::join_atom::value, control_partition, caf::actor_cast<caf::strong_actor_ptr>(own));
  for (auto level : {consistency::current, consistency::local}) {
    auto found = send<task_record>(get_request{id_in(2), level});
    ASSERT_TRUE(*found && **found);
    EXPECT_EQ((**found)->spec.name, "0");
    auto missing = send<task_record>(get_request{id_in(1), level});
    ASSERT_TRUE(*missing && !**missing);
    EXPECT_EQ(describe((**missing).error()).code, ec::not_found);
  }
  auto again = [](task_spec& x) { x.id = id_in(2); };
  EXPECT_EQ(places({task("a", again)}).at(0), control_partition) << "a second submit";
  auto child = [](task_spec& x) { x.depends_on = {id_in(2)}; };
  EXPECT_EQ(places({task("orphan", child), task("b", child)}), (std::vector<partition_id>{0, 2}))
    << "its parent is there";
  EXPECT_EQ(places({task("a", [](task_spec& x) { x.id = id_in(1); })}).at(0), 1);
}

TEST_F(RouterPartitionsTest, ImportedTasksGoWhereTheirIdsPointUnlessTheyAreHere) {
  auto import = [this](std::vector<submission> tasks) {
    import_request x;
    for (auto& one : tasks)
      x.tasks.emplace_back().task = std::move(one);
    auto answer = send<import_reply>(x);
    return *answer && **answer ? (**answer)->receipts : std::vector<import_receipt>{};
  };
  auto with_id = [](const task_id& id, bool shares = false) {
    return task("a", [=](task_spec& x) {
      x.id = id;
      x.unique_key = shares ? "key" : "";
    });
  };
  auto found = import({with_id(id_in(2)), with_id(id_in(1)), with_id(id_in(2), true), with_id(id_in(900))});
  ASSERT_EQ(found.size(), 4u);
  EXPECT_EQ(found[0].id.partition(), 2);
  EXPECT_EQ(found[1].id.partition(), 1);
  EXPECT_EQ(found[2].id.partition(), control_partition) << "it shares something";
  EXPECT_EQ(found[3].id.partition(), control_partition);
  auto own = keep(play_partition(system_, control_partition, id_in(2)));
  caf::anon_send(router_, caf::join_atom::value, control_partition, caf::actor_cast<caf::strong_actor_ptr>(own));
  found = import({with_id(id_in(1)), with_id(id_in(2))});
  ASSERT_EQ(found.size(), 2u);
  EXPECT_FALSE(found[0].known);
  EXPECT_TRUE(found[1].known) << "it is in the control partition, whatever its id says";
  EXPECT_EQ(found[1].id, id_in(2));
  auto child = [](const task_id& parent) {
    return task("orphan", [=](task_spec& x) {
      x.id = id_in(1);
      x.depends_on = {parent};
    });
  };
  found = import({child(id_in(2)), child(id_in(1))});
  ASSERT_EQ(found.size(), 2u);
  EXPECT_FALSE(found[0].error) << found[0].error.message;
  EXPECT_EQ(found[0].id.partition(), control_partition) << "its parent is there";
  found = import({child(id_in(1))});
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].error.field, "/depends_on/0") << "nobody has its parent";
}

TEST_F(RouterPartitionsTest, PartsOfARequestAreAnsweredInItsOrder) {
  auto shares = [](task_spec& x) { x.unique_key = "key"; };
  for (int i = 0; i < 3; ++i) {
    auto answer = send<submit_reply>(submit_request{{task("a"), task("shares", shares), task("refused"), task("b")}});
    ASSERT_TRUE(*answer && **answer);
    const auto& receipts = (**answer)->receipts;
    ASSERT_EQ(receipts.size(), 4u);
    EXPECT_EQ(receipts[1].id.partition(), control_partition);
    EXPECT_EQ(receipts[0].id.partition(), receipts[3].id.partition());
    EXPECT_FALSE(receipts[0].error);
    EXPECT_TRUE(receipts[2].error);
    EXPECT_FALSE(receipts[3].error);
  }
}

TEST_F(RouterPartitionsTest, ListsAndCountersArePutTogether) {
  auto page = send<task_page>(list_request{});
  ASSERT_TRUE(*page && **page);
  ASSERT_EQ((**page)->tasks.size(), 3u);
  EXPECT_EQ((**page)->tasks.front().spec.id, (task_id{12, 0})) << "the newest first";
  auto local = send<task_page>(list_request{{}, 2, {}, consistency::local});
  ASSERT_TRUE(*local && **local);
  EXPECT_EQ((**local)->tasks.size(), 2u);
  EXPECT_EQ((**local)->next, (task_id{11, 0}));
  auto stats = send<stats_reply>(stats_request{});
  ASSERT_TRUE(*stats && **stats);
  EXPECT_EQ((**stats)->submitted, 7u);
}

} // namespace overwatch::test
