#include "actors/front/access_answers.hpp"

#include "messages/fields/tables.hpp"
#include "tests/actors/access/access_node.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch::test {

class AccessAnswersTest : public access_node {
protected:
  failure refused(const access_key& x) {
    failure fault;
    create(x, &fault);
    return fault;
  }
};

TEST_F(AccessAnswersTest, ANewClusterIsClosed) {
  begin();
  EXPECT_EQ(all().mode, access_mode::closed);
  EXPECT_TRUE(all().keys.empty());
}

TEST_F(AccessAnswersTest, TheFirstKeyIsMadeAsSoonAsTheNodeLeads) {
  start();
  auto made = self_->request(caf::actor_cast<caf::actor>(gateway_handle), caf::infinite,
                             caf::make_message(create_access_key_request{key("first")}));
  settle();
  advance(1s);
  made.receive([](const access_key& x) { EXPECT_EQ(x.name, "first"); },
               [](const caf::error& x) { ADD_FAILURE() << describe(x).message; });
}

TEST_F(AccessAnswersTest, WhatIsFromBeforeKeysIsOpenUntilItsFirstOne) {
  begin();
  forget_mode();
  EXPECT_EQ(all().mode, access_mode::open);
  crash(memory_store::survival::none);
  begin();
  EXPECT_EQ(all().mode, access_mode::open) << "it has a log, so it does not begin now";
  create(key("first"));
  EXPECT_EQ(all().mode, access_mode::closed);
}

TEST_F(AccessAnswersTest, WhoOpensAClusterWithKeysMeansIt) {
  begin();
  create(key("first"));
  set_mode(access_mode::open);
  create(key("second", 'b'));
  EXPECT_EQ(all().mode, access_mode::open);
  set_mode(access_mode::closed);
  EXPECT_EQ(all().mode, access_mode::closed);
}

TEST_F(AccessAnswersTest, HashesStayInside) {
  begin();
  auto made = create(key("ci"));
  EXPECT_EQ(made.hash, "");
  EXPECT_EQ(made.role, access_role::operator_);
  EXPECT_EQ(made.created_at, time());
  ASSERT_EQ(all().keys.size(), 1u);
  EXPECT_EQ(all().keys[0].hash, "");
  EXPECT_EQ(revoke("ci").hash, "");
  EXPECT_TRUE(all().keys.empty());
}

TEST_F(AccessAnswersTest, ANameIsGivenOnce) {
  begin();
  create(key("ci"));
  auto fault = refused(key("ci", 'b'));
  EXPECT_EQ(fault.code, ec::conflict);
  EXPECT_EQ(fault.field, "/name");
  revoke("ci");
  EXPECT_FALSE(refused(key("ci", 'b')));
  revoke("other", &fault);
  EXPECT_EQ(fault.code, ec::not_found);
  EXPECT_THAT(fault.message, ::testing::HasSubstr("access key \"other\""));
}

TEST_F(AccessAnswersTest, WhatCannotBeIsRefused) {
  begin();
  EXPECT_EQ(refused(key("a/b")).field, "/name");
  EXPECT_EQ(refused(key("")).field, "/name");
  EXPECT_EQ(refused(key("a", 'x')).field, "/hash");
  auto x = key("a");
  x.expires_at = time();
  EXPECT_EQ(refused(x).field, "/expires_at");
  x = key("a");
  x.limits.task_types.resize(fields::max_access_task_types + 1);
  EXPECT_EQ(refused(x).field, "/task_types");
  x.limits.task_types = {"build", "Build it"};
  EXPECT_EQ(refused(x).field, "/task_types/1") << "no task can have this type";
  EXPECT_TRUE(all().keys.empty());
}

} // namespace overwatch::test
