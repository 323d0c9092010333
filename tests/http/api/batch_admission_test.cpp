#include "http/transport/bridge.hpp"
#include "tests/http/server_fixture.hpp"

namespace overwatch {

namespace {

class BatchAdmissionTest : public server_fixture {
protected:
  static std::string batch_of(size_t count, const std::string& task = R"({"name":"n"})") {
    std::string body;
    for (size_t i = 0; i < count; ++i)
      body += task + '\n';
    return body;
  }

  void hold_submits(bool holds) {
    const std::scoped_lock lock{node->mutex};
    node->hold_submits = holds;
  }

  std::vector<size_t> submit_sizes() {
    const std::scoped_lock lock{node->mutex};
    return node->submit_sizes;
  }

  // Sends a batch that stays in flight, and calls `meanwhile`.
  void while_in_flight(const std::string& body, const std::function<void()>& meanwhile) {
    hold_submits(true);
    std::jthread sender{[&] { EXPECT_EQ(call("POST", "/tasks/batch", body).status, 200); }};
    EXPECT_TRUE(wait_until([&] { return !submit_sizes().empty(); }));
    hold_submits(false);
    meanwhile();
    release(gateway);
  }
};

} // namespace

// Parsing would have given 200 with an error for each entry.
TEST_F(BatchAdmissionTest, ABatchBeyondTheLimitIsRefusedBeforeItIsParsed) {
  options.max_in_flight.tasks = 300;
  start();
  while_in_flight(batch_of(200), [this] {
    for (const auto* path : {"/tasks/batch", "/import"}) {
      auto refused = call("POST", path, batch_of(100, "{no JSON"));
      EXPECT_EQ(refused.status, 429) << path;
      EXPECT_EQ(refused.headers["retry-after"], "1");
    }
    EXPECT_EQ(call("POST", "/tasks/batch", batch_of(5)).status, 200);
  });
  EXPECT_EQ(call("POST", "/tasks/batch", batch_of(200)).status, 200);
  EXPECT_THAT(submit_sizes(), testing::ElementsAre(200, 5, 200));
}

TEST_F(BatchAdmissionTest, BytesCountButASingleBatchAlwaysFits) {
  options.max_in_flight.bytes = 100;
  start();
  while_in_flight(batch_of(100), [this] { EXPECT_EQ(call("POST", "/tasks/batch", batch_of(100)).status, 429); });
}

TEST_F(BatchAdmissionTest, GatheredSingleSubmitsNeverBecomeABatch) {
  http::bridge bridge{system, gateway};
  const auto spec = std::make_shared<task_spec>();
  for (int i = 0; i < 150; ++i)
    bridge.submit_for({spec, std::make_shared<std::string>("{}")}, [](const auto& /*receipt*/) {});
  bridge.send_gathered();
  ASSERT_TRUE(wait_until([this] { return submit_sizes().size() == 2; }));
  EXPECT_THAT(submit_sizes(), testing::ElementsAre(99, 51));
}

} // namespace overwatch
