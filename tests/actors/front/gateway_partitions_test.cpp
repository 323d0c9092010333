#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <caf/event_based_actor.hpp>

using namespace std::chrono_literals;

/// What a gateway answers the other partitions, and what it asks the mirror of the control partition.
namespace overwatch::test {

/// A node that is the only member of partition 1 of 2.
class UnmirroredPartitionTest : public control_node {
protected:
  UnmirroredPartitionTest() {
    replication.partition = 1;
    replication.partitions = 2;
    scheduling.partition = 1;
    gateway_settings.partition = 1;
    start();
  }

  bool tell(mirror_command news, failure* fault = nullptr) {
    news.values.push_back({mirrored_kind::setting, std::string{format_setting}, std::to_string(newest_format)});
    return ask<mirror_reply>(gateway_handle, mirror_request{1, std::move(news)}, fault).complete;
  }

  /// The request is refused, because no scheduler leads yet.
  void bring_format() {
    failure fault;
    tell({{1, 1}, {}, {}}, &fault);
    EXPECT_EQ(fault.code, ec::not_leader);
  }
};

TEST_F(UnmirroredPartitionTest, LogsNothingUntilTheMirrorBringsAServedFormat) {
  const auto applied = ask<uint64_t>(links.replica, flush_request{});
  propose_request request;
  request.commands.emplace_back(submit_command{task(1, [](task_spec& x) { x.id = id_of(1, 1); }), true});
  failure fault;
  ask<propose_reply>(links.scheduler, request, &fault);
  EXPECT_EQ(fault.code, ec::not_leader);
  ask<mirror_reply>(gateway_handle, mirror_request{1, {{1, 1}, {}, {}}}, &fault);
  advance(1min, 1s);
  EXPECT_EQ(ask<uint64_t>(links.replica, flush_request{}), applied);
  bring_format();
  EXPECT_FALSE(ask<propose_reply>(links.scheduler, request).results.at(0).error);
}

class GatewayPartitionsTest : public UnmirroredPartitionTest {
protected:
  GatewayPartitionsTest() { bring_format(); }
};

TEST_F(GatewayPartitionsTest, WhatTheControlPartitionSaysHoldsHere) {
  auto pool = offer("noop", 5);
  gate_record closed;
  closed.open = false;
  EXPECT_TRUE(tell({{1, 5},
                    {},
                    {{mirrored_kind::gate, "g", encode(closed)},
                     {mirrored_kind::setting, "slots.noop", "3"},
                     {mirrored_kind::setting, "dispatch", "stopped"}}}));
  auto status = ask<scheduler_status>(links.scheduler, scheduler_status_request{});
  EXPECT_FALSE(status.dispatching);
  EXPECT_EQ(status.settings.at("slots.noop"), "3");
  EXPECT_TRUE(resized(pool).empty()) << "the control partition's scheduler says it to the pools of all nodes";
  EXPECT_EQ(ask<document_page>(links.replica, documents_request{document_kind::gate, {}, {}, 10}).documents.size(), 1u);
}

TEST_F(GatewayPartitionsTest, SaysWhenItHasToBeToldAll) {
  EXPECT_FALSE(tell({{1, 5}, 3, {}}));
  EXPECT_TRUE(tell({{1, 5}, {}, {}}));
  EXPECT_TRUE(tell({{1, 6}, 5, {}}));
}

TEST_F(GatewayPartitionsTest, SaysWhatBecameOfItsTasks) {
  auto put = [&](uint64_t n) {
    auto submitted = task(n, [&](task_spec& x) { x.id = id_of(n, 1); });
    EXPECT_FALSE(propose(submit_command{submitted, true}).error);
  };
  put(1);
  put(2);
  propose(cancel_command{id_of(1, 1), "no"});
  auto reply = ask<statuses_reply>(gateway_handle, statuses_request{1, {id_of(1, 1), id_of(2, 1), id_of(3, 1)}});
  ASSERT_EQ(reply.ended.size(), 1u);
  EXPECT_EQ(reply.ended[0].status, task_status::cancelled);
  EXPECT_EQ(reply.missing, std::vector{id_of(3, 1)});
}

// The mirror may not have brought it here yet.
TEST_F(GatewayPartitionsTest, TypeThatWasJustDeclaredIsKnown) {
  settings_reply declared;
  auto front = system_.spawn([&declared](caf::event_based_actor*) -> caf::behavior {
    return {[&declared](const settings_request&) { return declared; }};
  });
  spawned_.push_back(front);
  links.front = caf::actor_cast<partition_gateway_actor>(front);
  caf::anon_send(gateway_handle, links);
  auto of_new_type = [](task_spec& x) { x.task_type = "code_generation"; };
  EXPECT_EQ(submit("early", of_new_type).error.code, ec::unknown_type);
  declared.values["task_types.code_generation"] = "1";
  auto receipt = submit("right behind it", of_new_type);
  EXPECT_FALSE(receipt.error) << receipt.error.message;
  EXPECT_EQ(receipt.status, task_status::queued);
}

/// A node that leads the control partition, with a mirror that the test plays.
class GatewayMirrorTest : public control_node {
protected:
  GatewayMirrorTest() {
    start();
    auto mirror = system_.spawn([this](caf::event_based_actor* self) -> caf::behavior {
      return {
        [this, self](const settle_request&) {
          held.push_back(self->make_response_promise());
          return caf::delegated<uint64_t>{};
        },
        [this](caf::flush_atom) {
          for (auto& promise : std::exchange(held, {}))
            if (fault)
              promise.deliver(make_error(fault));
            else
              promise.deliver(uint64_t{1});
        },
      };
    });
    spawned_.push_back(mirror);
    links.mirror = caf::actor_cast<mirror_actor>(mirror);
    caf::anon_send(gateway_handle, links);
    settle();
  }

  template <class Reply, class Request>
  void is_answered_with_the_mirror(Request request) {
    for (auto code : {ec::none, ec::unavailable}) {
      fault.code = code;
      auto response = self_->request(gateway_handle, caf::infinite, request); // time stands still here
      settle();
      EXPECT_FALSE(self_->has_next_message()) << "the others do not have it yet";
      ASSERT_EQ(held.size(), 1u);
      caf::anon_send(caf::actor_cast<caf::actor>(links.mirror), caf::flush_atom::value);
      settle();
      response.receive([&](const Reply&) { EXPECT_EQ(code, ec::none); },
                       [&](const caf::error& why) { EXPECT_EQ(describe(why).code, code); });
    }
  }

  std::vector<caf::response_promise> held;
  failure fault;
};

TEST_F(GatewayMirrorTest, SettingsAreAnsweredWhenAllPartitionsHaveThem) {
  settings_request change;
  change.set["retention"] = "60";
  is_answered_with_the_mirror<settings_reply>(change);
  is_answered_with_the_mirror<dispatch_reply>(dispatch_request{false, false});
  is_answered_with_the_mirror<dispatch_reply>(dispatch_request{true, false});
}

TEST_F(GatewayMirrorTest, ReadingWaitsForNobody) {
  EXPECT_FALSE(ask<settings_reply>(gateway_handle, settings_request{}).values.count("nothing"));
  EXPECT_TRUE(held.empty());
}

/// Tasks in the control partition whose ids name another partition, or none.
class AnyIdsTest : public control_node {
protected:
  void SetUp() override { replication.partitions = 2; }

  /// With another node, and another partition that has `elsewhere`.
  void begin() {
    start();
    auto played = system_.spawn([this](caf::event_based_actor*) -> caf::behavior {
      return {[this](const receipts_request& x) {
                submit_reply reply;
                if (x.partition == 1 && std::count(x.ids.begin(), x.ids.end(), elsewhere) > 0)
                  reply.receipts.push_back({elsewhere, task_status::running, true, {}});
                return reply;
              },
              [](const get_request& x) {
                task_record task;
                task.spec.id = x.id;
                task.spec.task_type = "noop";
                task.state.status = task_status::running;
                return task;
              }};
    });
    spawned_.push_back(played);
    links.front = caf::actor_cast<partition_gateway_actor>(played);
    links.replicas.push_back(links.replica);
    caf::anon_send(gateway_handle, links);
    settle();
  }

  submission with_id(const task_id& id) {
    auto spec = std::make_shared<task_spec>();
    spec->id = id;
    spec->name = "any id";
    spec->task_type = "noop";
    return {spec, std::make_shared<const std::string>("{}")};
  }

  const task_id random = *parse_task_id("0b5ad6ed-8f4a-4f9e-a4e7-5bb8b2a3f5a1");
  const task_id elsewhere = *parse_task_id("0193d2f0-7a3c-7abc-8000-7bb8b2a3f5a1"); // names partition 1
};

TEST_F(AnyIdsTest, IsTakenAndFoundAgainAfterARestart) {
  ASSERT_EQ(elsewhere.partition(), 1);
  begin();
  auto receipt = ask<submit_reply>(gateway_handle, submit_request{{with_id(random)}}).receipts.at(0);
  EXPECT_EQ(receipt.id, random);
  EXPECT_FALSE(receipt.error) << receipt.error.message;
  auto pool = offer("noop", 1);
  auto assigned = take_assigned(pool);
  ASSERT_EQ(assigned.size(), 1u);
  ask<uint64_t>(links.replica, flush_request{});
  crash(memory_store::survival::none);
  begin();
  EXPECT_EQ(status_of(random), task_status::running);
  EXPECT_TRUE(ask<submit_reply>(gateway_handle, submit_request{{with_id(random)}}).receipts.at(0).existing);
  list_request recent;
  recent.filter.created_to = time() + 1h;
  auto page = ask<task_page>(gateway_handle, recent);
  ASSERT_EQ(page.tasks.size(), 1u) << "its id does not say when it was created";
  EXPECT_EQ(page.tasks[0].spec.id, random);
  recent.filter.created_to = time() - 1h;
  EXPECT_TRUE(ask<task_page>(gateway_handle, recent).tasks.empty());
}

TEST_F(AnyIdsTest, TaskThatIsWhereItsIdPointsToIsNotDoubled) {
  begin();
  auto reply = ask<submit_reply>(gateway_handle, submit_request{{with_id(elsewhere), with_id(random)}});
  ASSERT_EQ(reply.receipts.size(), 2u);
  EXPECT_TRUE(reply.receipts[0].existing);
  EXPECT_EQ(reply.receipts[0].status, task_status::running);
  EXPECT_FALSE(reply.receipts[1].existing);
  EXPECT_EQ(ask<stats_reply>(gateway_handle, stats_request{}).submitted, 1u);
}

TEST_F(AnyIdsTest, IdOfATaskOfAnotherTypeInAnotherPartitionIsRefused) {
  begin();
  auto task = with_id(elsewhere);
  auto spec = std::make_shared<task_spec>(*task.spec);
  spec->task_type = "other";
  task.spec = spec;
  const auto error = ask<submit_reply>(gateway_handle, submit_request{{task}}).receipts.at(0).error;
  EXPECT_EQ(error.code, ec::conflict);
  EXPECT_EQ(error.field, "/id");
}

} // namespace overwatch::test
