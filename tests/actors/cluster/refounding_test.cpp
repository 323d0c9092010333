#include "actors/cluster/refounding.hpp"

#include "actors/log/group_plan.hpp"
#include "actors/seams/log_codec.hpp"
#include "actors/state/values/attempt_verdict.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/documents/node_document.hpp"
#include "messages/owed_undo.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

using ::testing::HasSubstr;

namespace overwatch::test {

namespace {

constexpr partition_id here = 0;

/// The store of node a (member 1), in a cluster with b: what is behind the flush is in the log only, and the last
/// entry is not committed anywhere yet.
class RefoundingTest : public ::testing::Test {
protected:
  RefoundingTest() {
    write_batch batch;
    batch.put(key_space::log, keys::node_identity(), encode_identity({1, 77, 1, false}));
    batch.put(key_space::log, keys::hard_state(here), encode_hard_state({9, 2}));
    batch.put(key_space::log, keys::log_snapshot(here), encode_snapshot({1, 3, {1, members_}}));
    old_.db.write(batch, true);
    old_.state->skip(1); // as a received state begins
    old_.flush();
  }

  void log(std::vector<command> commands) {
    command_batch batch{beginning, commands};
    old_.apply(std::move(commands));
    append({old_.state->applied(), 8, encode_batch(batch)});
  }

  void append(const log_append& x) {
    write_batch batch;
    batch.put(key_space::log, keys::log_entry(here, x.index), encode_entry(x));
    old_.db.write(batch, true);
  }

  caf::expected<node_identity> refound(bool of_member = true) {
    return overwatch::refound(old_.db, {of_member, beginning, [next = uint64_t{1'000}]() mutable { return next++; }});
  }

  std::vector<log_member> members_{{1, member_address("a", "h:1"), true}, {2, member_address("b", "h:2"), true}};
  played_partition old_;
};

} // namespace

TEST_F(RefoundingTest, EverythingInTheLogIsThereUnderAnotherIdentity) {
  log({submit(1), key("colour", "blue")});
  old_.start(1);
  append({old_.state->applied(), 8, encode_batch({beginning, {start_command{id_of(1), "here", "noop"}}})});
  old_.flush();
  log({submit(2)});
  auto made = refound();
  ASSERT_TRUE(made) << describe(made.error()).message;
  EXPECT_EQ(*made, (node_identity{1'000, 1'001, 1, true, true}));
  EXPECT_EQ(decode_identity(*old_.db.get(key_space::log, keys::node_identity())), *made);
  partition_state now{old_.db, here};
  EXPECT_EQ(now.find(id_of(1))->state.status, task_status::queued) << "its attempt does not wait for the old node";
  EXPECT_EQ(now.find(id_of(1))->state.failures, 0U);
  EXPECT_EQ(now.find(id_of(2))->state.status, task_status::queued);
  EXPECT_TRUE(now.documents().find(document_kind::key, "colour"));
}

TEST_F(RefoundingTest, LogBeginsAnewBehindTheOldOneInANewTerm) {
  log({submit(1)});
  append({old_.state->applied() + 1, 8, encode_members(members_), entry_kind::configuration});
  ASSERT_TRUE(refound());
  log_snapshot snapshot;
  ASSERT_TRUE(decode_snapshot(*old_.db.get(key_space::log, keys::log_snapshot(here)), snapshot));
  EXPECT_EQ(snapshot.index, old_.state->applied() + 2);
  EXPECT_EQ(snapshot.term, 10U);
  ASSERT_EQ(snapshot.configuration.members.size(), 1U);
  EXPECT_EQ(snapshot.configuration.members[0].id, 1'000U);
  log_hard_state hard_state;
  ASSERT_TRUE(decode_hard_state(*old_.db.get(key_space::log, keys::hard_state(here)), hard_state));
  EXPECT_EQ(hard_state.term, 10U);
  EXPECT_EQ(hard_state.vote, 0U);
  EXPECT_FALSE(old_.db.scan(key_space::log, keys::log_entry(here, 0), keys::end_of_log(here))->valid());
  EXPECT_EQ((partition_state{old_.db, here}.applied()), snapshot.index);
}

TEST_F(RefoundingTest, WhatWasSaidOfTheOldNodesIsForgotten) {
  log({put_command{document_kind::node, "c", encode(node_document{{}, true}), {}}, setting_command{"drain.b", "0"},
       setting_command{"retention", "60"}});
  ASSERT_TRUE(refound());
  partition_state now{old_.db, here};
  EXPECT_FALSE(now.documents().find(document_kind::node, "c"));
  EXPECT_EQ(now.settings(),
            (std::map<std::string, std::string>{{"format", std::to_string(newest_format)}, {"retention", "60"}}));
}

TEST_F(RefoundingTest, AnEdgeNodeKeepsItsDrainAndNoCommandOfARolloutStartsAgain) {
  edge_node_document van;
  van.record.node = "van";
  const auto once = [](task_spec& x) { x.further.set(starts_once, true); };
  log({put_command{document_kind::edge, "node/van", encode(van), {}}, setting_command{"drain.van", "0"},
       submit(1, once), submit(2, once), start_command{id_of(1), "b", "noop"},
       start_command{id_of(2), "van", edge_worker(std::chrono::seconds{600})}});
  ASSERT_TRUE(refound());
  partition_state now{old_.db, here};
  EXPECT_EQ(now.settings().count("drain.van"), 1U);
  EXPECT_EQ(now.find(id_of(1))->state.status, task_status::failed);
  EXPECT_EQ(now.find(id_of(2))->state.status, task_status::running) << "its outcome may be in the node's outbox";
  ASSERT_TRUE(decode(*now.documents().find(document_kind::edge, "node/van")->value, van));
  EXPECT_EQ(van.remembers_since, beginning);
}

TEST_F(RefoundingTest, ATaskWithFilesOwesTheirRestoreInsteadOfRunningAgain) {
  log({setting_command{std::string{format_setting}, std::to_string(owed_undo_format)}});
  log({submit(1, [](task_spec& x) { x.snapshot.files = {"/srv/app"}; }), submit(2),
       start_command{id_of(1), "b", "noop"}, start_command{id_of(2), "b", "noop"}});
  ASSERT_TRUE(refound());
  const partition_state now{old_.db, here};
  EXPECT_EQ(now.find(id_of(1))->state.status, task_status::failed);
  EXPECT_TRUE(owed_undo_of(now.find(id_of(1))->spec));
  EXPECT_EQ(now.find(id_of(2))->state.status, task_status::queued);
}

TEST_F(RefoundingTest, CopyOfAMemberIsRefusedUnlessItIsMeant) {
  log({submit(1)});
  auto refused = refound(false);
  ASSERT_FALSE(refused);
  auto why = describe(refused.error());
  EXPECT_EQ(why.code, ec::conflict);
  EXPECT_THAT(why.message, HasSubstr("from node a, which was in a cluster with b."));
  EXPECT_THAT(why.message, HasSubstr("--new-cluster"));
  members_.pop_back();
  append({old_.state->applied() + 1, 8, encode_members(members_), entry_kind::configuration});
  EXPECT_TRUE(refound(false)) << "it was alone in the end";
}

TEST_F(RefoundingTest, NodeThatLacksAPartitionIsNoSource) {
  write_batch batch;
  batch.put(key_space::log, keys::node_identity(), encode_identity({1, 77, 2, false}));
  old_.db.write(batch, true);
  log({submit(1)});
  auto refused = refound();
  ASSERT_FALSE(refused);
  EXPECT_EQ(describe(refused.error()).code, ec::not_found);
}

TEST_F(RefoundingTest, GapInTheLogIsDamage) {
  log({submit(1)});
  append({old_.state->applied() + 2, 8, encode_batch({beginning, {submit(2)}})});
  auto refused = refound();
  ASSERT_FALSE(refused);
  EXPECT_EQ(describe(refused.error()).code, ec::internal);
}

TEST_F(RefoundingTest, AnEntryThatCannotBeAppliedIsNamedAndCanBeLeftOut) {
  log({submit(1)});
  const auto bad = old_.state->applied() + 1;
  append({bad, 8, "\xFF\xFF"});
  append({bad + 1, 8, encode_batch({beginning, {submit(2)}})});
  auto refused = refound();
  ASSERT_FALSE(refused);
  EXPECT_THAT(describe(refused.error()).message, HasSubstr("--skip-entry 0:" + std::to_string(bad)));
  ASSERT_TRUE(overwatch::refound(old_.db, {true, beginning, [] { return uint64_t{7}; }, {}, false, {{here, bad}}}));
  const partition_state state{old_.db, here, 1};
  EXPECT_TRUE(state.find(id_of(1)));
  EXPECT_TRUE(state.find(id_of(2)));
}

TEST_F(RefoundingTest, ALoggedPatchWithAnUnknownPriorityChangesNothing) {
  log({submit(1)});
  const patch_command patch{id_of(1), static_cast<priority>(priority_names.size()), {}, {}, {}};
  append({old_.state->applied() + 1, 8, encode_batch({beginning, {patch}})});
  ASSERT_TRUE(refound());
  EXPECT_EQ(partition_state(old_.db, here, 1).find(id_of(1))->spec.importance, priority::normal);
}

} // namespace overwatch::test
