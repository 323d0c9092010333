// Three real nodes with eight partitions: leaders on all of them, and what belongs to all partitions.

#include "messages/task_id.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/node_group.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace overwatch {

namespace {

namespace json = boost::json;
using support::eventually;
using support::text_at;

partition_id partition_of(const std::string& id) { return parse_task_id(id).value().partition(); }

class PartitionsTest : public ::testing::Test {
protected:
  static constexpr size_t partitions = 8;

  void SetUp() override {
    support::group_options options;
    options.names = {"a", "b", "c"};
    options.cluster_config = "  partitions = " + std::to_string(partitions) + "\n";
    nodes_ = std::make_unique<support::node_group>(options);
    nodes_->start();
    ASSERT_TRUE(eventually([&] { return nodes_->is_whole(); }));
  }

  void TearDown() override {
    if (HasFailure())
      nodes_->print_logs();
  }

  /// How many partitions each node leads, as `asked` knows it.
  std::map<std::string, size_t> led(const std::string& asked) const {
    std::map<std::string, size_t> result;
    for (size_t i = 0; i < partitions; ++i)
      ++result[text_at(nodes_->group(asked, i), "leader")];
    return result;
  }

  std::string submit(const std::string& to, const std::string& more = {}) const {
    auto answer = nodes_->ask(to, "/tasks", R"({"name":"n","task_type":"noop")" + more + "}", "POST");
    if (!answer || answer->status >= 300) {
      ADD_FAILURE() << (answer ? answer->body : "no answer");
      return {};
    }
    return text_at(json::parse(answer->body).as_object(), "id");
  }

  json::object task(const std::string& asked, const std::string& id) const {
    auto answer = nodes_->ask(asked, "/tasks/" + id);
    return answer && answer->status == 200 ? json::parse(answer->body).as_object() : json::object{};
  }

  bool has_status(const std::set<std::string>& ids, const std::string& asked, const std::string& status) const {
    return std::all_of(ids.begin(), ids.end(),
                       [&](const auto& id) { return text_at(task(asked, id), "status") == status; });
  }

  std::unique_ptr<support::node_group> nodes_;
};

TEST_F(PartitionsTest, LeadershipIsSpreadAndMovesOnWhenANodeDies) {
  ASSERT_TRUE(eventually([&] {
    auto now = led("a");
    return now["a"] >= 2 && now["b"] >= 2 && now["c"] >= 2;
  }));
  std::set<std::string> ids;
  std::set<partition_id> used;
  for (int i = 0; i < 48; ++i) {
    ids.insert(submit(std::string{"abc"[i % 3]}));
    used.insert(partition_of(*ids.rbegin()));
  }
  EXPECT_EQ(used.size(), partitions);
  nodes_->process("c").kill();
  for (int i = 0; i < 24; ++i)
    ids.insert(submit(std::string{"ab"[i % 2]}));
  EXPECT_TRUE(eventually([&] { return has_status(ids, "a", "completed"); }));
  auto listed = nodes_->ask("b", "/tasks?limit=1000");
  ASSERT_TRUE(listed && listed->status == 200);
  EXPECT_EQ(json::parse(listed->body).as_array().size(), ids.size());
  nodes_->process("c").start();
  EXPECT_TRUE(eventually([&] { return nodes_->is_whole() && has_status(ids, "c", "completed"); }));
}

TEST_F(PartitionsTest, GateIsClosedEverywhereOnceThatIsAcknowledged) {
  auto set_gate = [&](const std::string& node, const std::string& open) {
    auto answer = nodes_->ask(node, "/gates/deploy", R"({"by":"test","reason":"test","open":)" + open + "}", "PUT");
    ASSERT_TRUE(answer && answer->status < 300) << (answer ? answer->body : "no answer");
  };
  set_gate("b", "false");
  std::set<std::string> ids;
  for (int i = 0; i < 24; ++i)
    ids.insert(submit(std::string{"abc"[i % 3]}, R"(,"required_gates":["deploy"],"on_closed_gate":"wait")"));
  EXPECT_TRUE(has_status(ids, "a", "pending")) << "none has started";
  std::string leader; // there is none for a moment while leadership is being balanced
  ASSERT_TRUE(eventually([&] { return !(leader = nodes_->current_leader()).empty(); }));
  nodes_->process(leader).kill();
  std::string alive{"a"};
  for (const auto* name : {"b", "c"})
    if (!nodes_->ask(alive, "/health"))
      alive = name;
  EXPECT_TRUE(eventually([&] { return has_status(ids, alive, "pending"); }));
  EXPECT_TRUE(eventually([&] {
    auto answer = nodes_->ask(alive, "/gates/deploy", R"({"by":"test","reason":"test","open":true})", "PUT");
    return answer && answer->status < 300;
  }));
  EXPECT_TRUE(eventually([&] { return has_status(ids, alive, "completed"); }));
}

TEST_F(PartitionsTest, DrainedNodeLeadsNothing) {
  auto drained = nodes_->ask("a", "/cluster/nodes/b/drain", "{}", "POST");
  ASSERT_TRUE(drained && drained->status < 300) << (drained ? drained->body : "no answer");
  EXPECT_TRUE(eventually([&] {
    auto now = led("c");
    return now["a"] >= 3 && now["b"] == 0 && now["c"] >= 3;
  }));
  auto is_told = [&](const std::string& asked) {
    auto answer = nodes_->ask(asked, "/cluster");
    if (!answer || answer->status != 200)
      return false;
    auto cluster = json::parse(answer->body);
    const auto& all = cluster.at("nodes").as_array();
    return std::all_of(all.begin(), all.end(), [](const json::value& x) {
      return x.at("draining").as_bool() == (x.at("name").as_string() == "b");
    });
  };
  for (const auto* node : {"a", "b", "c"})
    EXPECT_TRUE(eventually([&] { return is_told(node); })) << node;
  nodes_->process("c").kill();
  nodes_->process("c").start();
  EXPECT_TRUE(eventually([&] { return is_told("c"); }));
  auto resumed = nodes_->ask("b", "/cluster/nodes/b/resume", "{}", "POST");
  ASSERT_TRUE(resumed && resumed->status < 300) << (resumed ? resumed->body : "no answer");
  EXPECT_TRUE(eventually([&] { return led("a")["b"] >= 2; }));
}

TEST_F(PartitionsTest, ParentsMayBeInOtherPartitions) {
  std::vector<std::string> ids;
  std::string parents;
  std::set<partition_id> places;
  for (int i = 0; i < 5; ++i) {
    auto id = submit(std::string{"abc"[i % 3]}, R"(,"scheduled_at":")" + std::string{"2099-01-01T00:00:00Z"} + '"');
    places.insert(partition_of(id));
    ids.push_back(id);
    parents += (parents.empty() ? "\"" : ",\"") + id + '"';
  }
  EXPECT_GT(places.size(), 1u);
  auto child = submit("a", ",\"depends_on\":[" + parents + ']');
  EXPECT_EQ(text_at(task("b", child), "status"), "pending");
  for (const auto& id : ids) {
    auto changed = nodes_->ask("c", "/tasks/" + id, R"({"scheduled_at":null})", "PATCH");
    ASSERT_TRUE(changed && changed->status == 200) << (changed ? changed->body : "no answer");
  }
  EXPECT_TRUE(eventually([&] { return text_at(task("b", child), "status") == "completed"; }))
    << json::serialize(task("b", child));
}

// A client that knows nothing of partitions: the ids name none, or another one than that of their tasks.
TEST_F(PartitionsTest, AnyIdIsTakenAndFoundOnEveryNode) {
  const std::string shares = R"(,"resources":{"exclusive":["door"]})";
  const std::map<std::string, std::string> wanted{{"0b5ad6ed-8f4a-4f9e-a4e7-5bb8b2a3f5a1", ""},
                                                  {"0193d2f0-7a3c-7abc-9abc-5bb8b2a3f5a1", ""},
                                                  {"0193d2f0-7a3c-7abc-8000-5bb8b2a3f5a1", shares},
                                                  {"0193d2f0-7a3c-7abc-8000-9bb8b2a3f5a1", shares}};
  std::set<std::string> ids;
  for (const auto& [id, more] : wanted)
    for (const auto* node : {"a", "b"}) {
      EXPECT_EQ(submit(node, ",\"id\":\"" + id + '"' + more), id);
      ids.insert(id);
    }
  for (const auto* node : {"a", "b", "c"})
    EXPECT_TRUE(eventually([&] { return has_status(ids, node, "completed"); })) << node;
  auto child = submit("c", R"(,"depends_on":["0193d2f0-7a3c-7abc-8000-5bb8b2a3f5a1"])");
  EXPECT_TRUE(eventually([&] { return text_at(task("a", child), "status") == "completed"; }));
  auto listed = nodes_->ask("b", "/tasks?limit=1000");
  ASSERT_TRUE(listed && listed->status == 200);
  EXPECT_EQ(json::parse(listed->body).as_array().size(), wanted.size() + 1) << "none is there twice";
}

} // namespace

} // namespace overwatch
