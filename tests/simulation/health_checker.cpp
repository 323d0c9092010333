#include "tests/simulation/health_checker.hpp"

namespace overwatch::simulation {

void health_checker::set_broken(const std::string& id, bool broken) {
  if (broken)
    broken_.insert(id);
  else if (broken_.erase(id) > 0)
    recovering_.insert(id);
}

void health_checker::checked(const std::string& node, const std::string& id, uint32_t failures) {
  if (failures == 0)
    recoveries_[id] += recovering_.erase(id);
  if (failures >= 1)
    saw_failure_.emplace(node, id);
  if (failures >= 2)
    confirmed_.insert(id);
}

std::string health_checker::write(const notification& x) {
  written_.push_back(x);
  return std::to_string(written_.size() - 1);
}

void health_checker::delivered(const std::string& payload) {
  auto number = std::stoul(payload);
  const auto& message = written_.at(number);
  for (const auto& alert : message.alerts) {
    if (alert.resource_type == "node" || alert.resource_type == "receiver" || alert.resource_type == "rollout")
      continue;
    const auto& id = alert.resource_id;
    auto& newest = newest_[{message.receiver, id}];
    newest = std::max(newest, {number, !alert.resolved_at});
    if (!alert.resolved_at)
      continue;
    auto& resolved = resolved_[id];
    resolved.emplace(alert.id, *alert.resolved_at);
    if (resolved.size() > recoveries_[id])
      all_.fail(message.receiver + " got \"resolved\" for " + id + " without a good reading");
  }
}

void health_checker::repair_began(const std::string& node, const std::string& id) {
  ++repairs;
  if (id == monitored::silenced)
    all_.fail("a repair ran during a silence");
  else if (!confirmed_.contains(id) || !saw_failure_.contains({node, id}))
    all_.fail("the repair of " + id + " ran on " + node + ", which saw no confirmed failure");
}

bool health_checker::knows_of_failure(const std::string& receiver, const std::string& id) const {
  auto newest = newest_.find({receiver, id});
  return newest != newest_.end() && newest->second.second;
}

uint64_t health_checker::resolutions() const {
  uint64_t count = 0;
  for (const auto& [id, resolved] : resolved_)
    count += resolved.size();
  return count;
}

} // namespace overwatch::simulation
