#include "actors/front/answer.hpp"

#include "tests/actors/scheduling/control_node.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

namespace overwatch::test {

namespace {

// The weak pointer to `alive` shows whether the frame still exists.
answer<int> add_one(answer<int> x, std::shared_ptr<int> alive) {
  const auto value = co_await std::move(x);
  if (value < 0)
    throw std::range_error{"negative"};
  co_return value + *alive;
}

answer<int> zero_on_error(answer<int> x) { co_return (co_await std::move(x).or_error()).value_or(0); }

class AnswerTest : public testing::Test {
protected:
  answer<int> add_two(answer<int> x) {
    const auto one = std::make_shared<int>(1);
    frames = one;
    return add_one(add_one(std::move(x), one), one);
  }

  void expect(answer<int> x) {
    std::move(x).then([this](int value) { seen = std::to_string(value); },
                      [this](const caf::error& why) { seen = describe(why).message; });
  }

  std::optional<answer<int>::source> source{nullptr};
  std::weak_ptr<int> frames;
  std::string seen;
};

class KilledGatewayTest : public control_node {};

} // namespace

TEST_F(AnswerTest, ValueResumesTheCoroutinesThatWaitForIt) {
  expect(add_two(source->pending()));
  EXPECT_EQ(seen, "");
  auto value = 40;
  (*source)(value);
  EXPECT_EQ(seen, "42");
  EXPECT_TRUE(frames.expired());
}

TEST_F(AnswerTest, ErrorEndsThemWhetherItIsEarlyOrLate) {
  expect(add_two(make_error(ec::conflict, "early")));
  EXPECT_EQ(seen, "early");
  EXPECT_TRUE(frames.expired());
  expect(add_two(source->pending()));
  source->fail(make_error(ec::conflict, "late"));
  EXPECT_EQ(seen, "late");
  EXPECT_TRUE(frames.expired());
}

TEST_F(AnswerTest, CoroutineCanTakeTheErrorAndGoOn) {
  expect(add_two(zero_on_error(source->pending())));
  source->fail(make_error(ec::conflict, "refused"));
  EXPECT_EQ(seen, "2");
}

TEST_F(AnswerTest, SourceThatIsDestroyedTakesTheFramesAlong) {
  expect(add_two(source->pending()));
  EXPECT_FALSE(frames.expired());
  source.reset();
  EXPECT_TRUE(frames.expired());
  EXPECT_EQ(seen, "");
}

TEST_F(AnswerTest, ExceptionReachesTheActorAndLeavesNoFrame) {
  expect(add_two(source->pending()));
  auto value = -1;
  EXPECT_THROW((*source)(value), std::range_error);
  EXPECT_TRUE(frames.expired());
}

// The sanitizers see a frame that is resumed after the gateway's end, or never freed.
TEST_F(KilledGatewayTest, RemovalOfAKeyIsAnsweredOnlyIfItHasHappened) {
  size_t runs = 0;
  for (auto is_answered = false; !is_answered; ++runs) {
    start();
    ask<key_record>(gateway_handle, put_key_request{"colour", "red", {}});
    auto response = self_->request(gateway_handle, caf::infinite, remove_key_request{"colour", {}});
    for (size_t run = 0; run < runs; ++run)
      coordinator_.try_run_once();
    caf::anon_send_exit(gateway_handle, caf::exit_reason::kill);
    settle();
    if (!self_->mailbox().empty() && self_->peek_at_next_mailbox_element() != nullptr) {
      failure fault;
      is_answered = receive_reply<key_record>(response, &fault).value == "red";
    }
    failure missing;
    ask<document>(links.replica, document_request{document_kind::key, "colour"}, &missing);
    EXPECT_TRUE(!is_answered || missing.code == ec::not_found);
    crash(memory_store::survival::all);
    ASSERT_LT(runs, 200U);
  }
  EXPECT_GT(runs, 6U) << "it waits for three requests";
}

} // namespace overwatch::test
