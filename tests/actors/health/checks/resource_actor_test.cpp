#include "actors/health/checks/resource_actor.hpp"

#include "actors/health/checks/checked_resource.hpp"
#include "tests/actors/health/played_watching.hpp"

namespace overwatch {

/// The test is the supervising actor.
class ResourceActorTest : public watching {
protected:
  using supervisor = resource_supervisor<std::string, checked_resource>;

  supervisor::child& open(const std::string& id) {
    return resources.open(self_.ptr(), id, [] { return std::make_shared<const checked_resource>(); });
  }

  void check(const std::string& id, double percent) {
    resources.send(self_.ptr(), open(id), {used(id, percent), std::make_shared<const limit_rules>(), {}});
  }

  /// Returns how many reports the supervisor accepted.
  size_t take_messages() {
    settle();
    size_t accepted = 0;
    for (auto is_empty = false; !is_empty;)
      self_->receive([&](const resource_report<checked_resource>& x) { accepted += resources.take(self_.ptr(), x); },
                     [&](const caf::down_msg& x) { lost_orders = resources.restart(self_.ptr(), x); },
                     caf::after(0s) >> [&] { is_empty = true; });
    return accepted;
  }

  static std::optional<double> value_of(const checked_resource& x) { return x.state().readings.at(0).value; }

  supervisor resources;
  bool lost_orders = false;
};

TEST_F(ResourceActorTest, OrdersApplyInTurnAndLeaveEarlierSnapshotsUnchanged) {
  check("a", 1);
  EXPECT_FALSE(resources.is_idle());
  take_messages();
  const auto earlier = open("a").state;
  check("a", 2);
  check("a", 3);
  EXPECT_EQ(take_messages(), 2U);
  EXPECT_TRUE(resources.is_idle());
  EXPECT_EQ(value_of(*open("a").state), 3);
  EXPECT_EQ(value_of(*earlier), 1);
}

TEST_F(ResourceActorTest, LateReportOfARemovedResourceDoesNotReachItsSuccessor) {
  check("a", 1);
  resources.remove("a");
  EXPECT_TRUE(resources.is_idle());
  open("a");
  EXPECT_EQ(take_messages(), 0U);
  EXPECT_FALSE(open("a").state->known());
}

TEST_F(ResourceActorTest, AFailureLosesOnlyTheOrdersOfThatActor) {
  check("a", 1);
  take_messages();
  caf::anon_send_exit(open("a").actor, caf::exit_reason::kill);
  settle();
  check("a", 2);
  check("b", 2);
  EXPECT_EQ(take_messages(), 1U);
  EXPECT_TRUE(lost_orders);
  EXPECT_TRUE(resources.is_idle());
  EXPECT_EQ(value_of(*open("a").state), 1);
  check("a", 3);
  take_messages();
  EXPECT_EQ(value_of(*open("a").state), 3);
}

} // namespace overwatch
