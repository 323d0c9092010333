// Aged tasks keep their share of a limit when each of them also needs a lock.

#include "messages/flow_control.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <map>
#include <random>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

class AgedLocksTest : public control_node {
protected:
  // Each tenant has a lock, and there are more tenants than their common limit admits.
  void queue_backlog(priority importance) {
    submit_many(600, [&](task_spec& x, size_t n) {
      x.importance = importance;
      x.task_type = types.at(engine() % types.size());
      x.fairness_key = std::to_string(n % 30);
      x.concurrency = {"db", 20};
      x.further.set(more_concurrency, {{x.fairness_key, 1}});
    });
  }

  const std::vector<std::string> types{"a", "b", "c"};
  std::minstd_rand engine{1};
};

} // namespace

TEST_F(AgedLocksTest, ALockThatIsOwedToAHigherPriorityDoesNotCostTheShareOfAnotherLimit) {
  replication.standalone = true; // it has the newest format at once
  gateway_settings.task_types = {types.begin(), types.end()};
  start();
  queue_backlog(priority::low);
  advance(3 * scheduling.waiting.ready.ageing_step);
  queue_backlog(priority::high);
  std::vector<pool_actor> pools;
  pools.reserve(types.size());
  for (const auto& type : types)
    pools.push_back(offer(type, 20));
  std::multimap<int, assignment> running; // by the step in which they end
  std::map<priority, int> starts;
  for (int step = 0; step < 600; ++step) {
    for (const auto& pool : pools)
      for (auto& x : take_assigned(pool)) {
        ++starts[x.task.spec->importance];
        running.emplace(step + 10 + static_cast<int>(engine() % 20), std::move(x));
      }
    advance(50ms);
    while (const auto ended = running.extract(step))
      finish(ended.mapped());
  }
  const auto all = starts[priority::low] + starts[priority::high];
  ASSERT_GT(all, 500);
  EXPECT_GE(100 * starts[priority::low] / all, 45);
  EXPECT_GE(100 * starts[priority::high] / all, 45);
}

} // namespace overwatch::test
