#include "runtime/monitoring/notify/stall_watch.hpp"

#include "messages/snapshot_progress.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

// Unlike the node's status, this does not wait for the disk, which may hang before the first check.
bool has_working_partitions(const cluster_status& cluster) {
  const auto works = [](const group_status& x) { return x.leads ? x.current : !x.leader.empty(); };
  return !cluster.partitions.empty() && std::ranges::all_of(cluster.partitions, works);
}

// A removed node never learns that its last entries were committed.
bool expects_commits(const cluster_status& cluster) {
  return cluster.waiting_for.empty() && std::count(cluster.removed.begin(), cluster.removed.end(), cluster.node) == 0;
}

} // namespace

void stall_watch::streak::extend(bool is_late, timestamp now) {
  if (checks >= needed_checks)
    return;
  checks = is_late ? 1 : checks + 1;
  if (checks == 1)
    since = now;
}

std::optional<timestamp> stall_watch::streak::confirmed_since() const {
  return checks >= needed_checks ? std::optional{since} : std::nullopt;
}

// The wall clock decides what is late, because the steady clock stands still while a machine is suspended.
void stall_watch::take(const node_check& x, timestamp now) {
  if (x.is_migrating || (x.cluster && is_receiving_state(*x.cluster, now))) {
    *this = {};
    return;
  }
  const auto before = std::exchange(checked_at_, now).value_or(now);
  const auto is_late = now < before || now - before > 2 * check_interval;
  has_started_ = has_started_ || (x.status && x.status->ready) || (x.cluster && has_working_partitions(*x.cluster));
  if (has_started_ && !(x.status && x.cluster))
    silence_.extend(is_late, now);
  else
    silence_ = {};
  if (!x.cluster) {
    for (auto& [partition, wait] : waits_)
      if (!wait.unchanged.confirmed_since())
        wait.unchanged = {};
    return;
  }
  auto earlier = std::exchange(waits_, {});
  if (!(has_started_ || x.status) || !expects_commits(*x.cluster))
    return;
  for (const auto& group : x.cluster->partitions) {
    if (group.last <= group.committed || !group.receiving_from.empty())
      continue;
    auto& wait = waits_[group.partition] = earlier[group.partition];
    if (wait.committed != group.committed)
      wait = {group.committed};
    wait.unchanged.extend(is_late, now);
  }
}

std::optional<timestamp> stall_watch::waiting_since(partition_id partition) const {
  const auto found = waits_.find(partition);
  return found == waits_.end() ? std::nullopt : found->second.unchanged.confirmed_since();
}

} // namespace overwatch
