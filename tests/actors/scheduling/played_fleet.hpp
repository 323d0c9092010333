#pragma once

#include "actors/scheduling/attempts.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace overwatch::test {

/// Pools as plain values, and what a leader says to them: nobody plays them. Node `here` is the leader's own.
class played_fleet : public ::testing::Test {
protected:
  using time_point = std::chrono::steady_clock::time_point;

  fleet::pool& add_pool(const std::string& node, uint32_t slots = 9, bool agreed = true,
                        const std::string& task_type = "noop") {
    fleet::address who{++last_pool, {}};
    pool_offer offer{task_type, node, slots, true};
    nodes.update(node_capacity{node, 100, 4, 1'000});
    nodes.add({}, who, offer, {});
    auto& added = *nodes.find(who);
    nodes.update(added, offer);
    nodes.set_agreed(added, agreed);
    return added;
  }

  /// All of one type that the pool was told since this was asked before.
  template <class Message>
  std::vector<Message> take(const fleet::pool& from) {
    std::vector<Message> result;
    for (auto i = said.begin(); i != said.end();) {
      auto* found = i->first == &from ? std::get_if<Message>(&i->second) : nullptr;
      if (found)
        result.push_back(std::move(*found));
      i = found ? said.erase(i) : std::next(i);
    }
    return result;
  }

  static std::shared_ptr<task_spec> spec(uint64_t n) {
    auto x = std::make_shared<task_spec>();
    x->id = {n, 1};
    x->task_type = "noop";
    return x;
  }

  /// What the log says when an attempt of the task starts.
  static task_change started(std::shared_ptr<const task_spec> spec, const fleet::pool& on, uint32_t attempt = 1) {
    task_change x;
    x.kind = change_kind::started;
    x.spec = std::move(spec);
    x.before = task_status::queued;
    x.state.status = task_status::running;
    x.state.fence = {1, attempt};
    x.state.started_at = timestamp{};
    x.state.node = on.host->name;
    x.state.worker = on.name;
    return x;
  }

  caf::actor_id last_pool = 0;
  fleet nodes;
  std::vector<std::pair<const fleet::pool*, pool_message>> said;
  pool_talk talk{
    {0, "here"}, 7, nodes, [this](const fleet::pool& to, pool_message x) { said.emplace_back(&to, std::move(x)); }};
};

} // namespace overwatch::test
