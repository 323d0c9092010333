#include "actors/scheduling/slot_demands.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

bool any_of_them(const priority_counts& x) {
  return std::any_of(x.begin(), x.end(), [](auto count) { return count > 0; });
}

} // namespace

bool slot_demands::has_news(const view& x, const fleet::pool& pool) {
  const auto& own = pools_[&pool];
  const auto& host = *pool.host;
  auto fell = [](uint32_t busy, uint32_t told, uint32_t share) { return busy < told && told > share; };
  if (fell(pool.work.busy, own.busy, pool.usable_slots()) ||
      fell(x.nodes.load_of(host), nodes_[host.name].busy, host.share))
    return true;
  if (own.wanting || (pool.work.busy < pool.usable_slots() && !x.nodes.is_at_node_limit(pool)))
    return false;
  return any_of_them(x.waiting(pool));
}

std::vector<slot_demands::report> slot_demands::due(const view& x, time_point now) {
  for (const auto& [who, pool] : x.nodes.pools())
    if (auto& told = nodes_[pool->host->name]; pool->shared && pool->host->shared && !told.must_answer)
      told.must_answer = has_news(x, *pool) || (told.idle && pool->host->work.busy > 0);
  std::vector<report> result;
  for (auto& [name, told] : nodes_)
    if (std::exchange(told.must_answer, false))
      result.push_back(make(x, x.nodes.nodes().at(name), told, now));
  return result;
}

slot_demands::report slot_demands::make(const view& x, const fleet::node& of, told_node& told, time_point now) {
  auto taken = x.taken(of);
  slot_demand demand;
  demand.heard = of.heard_share;
  demand.busy = told.busy = x.nodes.load_of(of);
  told.wanting_at.reset();
  for (const auto& [who, pool] : x.nodes.pools()) {
    if (pool->host != &of)
      continue;
    auto wanted = x.waiting(*pool);
    auto& own = pools_[pool.get()];
    own = {pool->work.busy, any_of_them(wanted)};
    if (own.wanting)
      told.wanting_at = now;
    if (!own.wanting && own.busy == 0)
      continue;
    const auto& has = taken[pool.get()];
    for (size_t i = 0; i < wanted.size(); ++i)
      wanted[i] += has[i];
    demand.pools.push_back({pool->task_type, pool->name, own.busy, {wanted.begin(), wanted.end()}});
  }
  told.idle = demand.busy == 0 && demand.pools.empty();
  return {of.keeper, std::move(demand)};
}

void slot_demands::repeat(milliseconds after, time_point now) {
  for (auto& [name, told] : nodes_)
    if (told.wanting_at && *told.wanting_at + after <= now)
      told.must_answer = true;
}

bool slot_demands::waits() const {
  return std::any_of(nodes_.begin(), nodes_.end(), [](const auto& x) { return x.second.wanting_at.has_value(); });
}

} // namespace overwatch
