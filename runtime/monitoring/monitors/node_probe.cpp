#include "messages/error_code.hpp"
#include "messages/snapshot_progress.hpp"
#include "messages/votes.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/own_certificates.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace overwatch::monitors {

namespace {

/// Not ready is no news while a node starts, and neither is its absence after a graceful stop or after it was added.
constexpr auto time_to_start = std::chrono::minutes{1};

double seconds_of(std::chrono::microseconds x) { return std::chrono::duration<double>(x).count(); }

// A measurement can be wrong by half of its round trip, which takes seconds on a link that a Raft snapshot fills.
double certain_offset_ms(const node_summary& x) {
  const auto error = x.round_trip / 2;
  return std::chrono::duration<double, std::milli>(x.clock_offset - std::clamp(x.clock_offset, -error, error)).count();
}

// Of this node's clock against those of most others, itself included. With two nodes nobody can say whose is wrong.
double clock_offset_ms(const cluster_status& cluster) {
  std::vector<double> offsets;
  for (const auto& x : cluster.nodes)
    if (x.node == cluster.node)
      offsets.push_back(0);
    else if (x.up)
      offsets.push_back(certain_offset_ms(x));
  if (offsets.empty())
    return 0;
  std::sort(offsets.begin(), offsets.end());
  auto low = std::abs(offsets[(offsets.size() - 1) / 2]);
  auto high = std::abs(offsets[offsets.size() / 2]);
  return std::max(low, high);
}

/// Each node tells of itself. Of those that are down somebody else has to: the one that leads the control partition,
/// so that it is said once.
class node_probe : public probe {
public:
  node_probe(const probe_services& services, std::shared_ptr<own_certificates> certificates)
    : services_{services}, certificates_{std::move(certificates)}, missed_checks_{services.missed_checks
                                                                                    ? services.missed_checks()
                                                                                    : 0} {}

  std::vector<probe_finding> look(milliseconds) override {
    auto cluster = services_.cluster();
    // The status waits for the disk, so asking for it could hide the known cause behind a timeout.
    if (auto stuck = cluster ? about_own_problem(*cluster) : std::nullopt)
      return with_lost_nodes(std::move(*stuck), *cluster);
    auto status = services_.status();
    if (!status || !cluster) {
      probe_finding silent;
      silent.resource_id = name_;
      silent.unreachable = true;
      silent.problem = "the node does not respond to its own status request: " +
                       describe(status ? cluster.error() : status.error()).message;
      return name_.empty() ? std::vector<probe_finding>{} : std::vector<probe_finding>{std::move(silent)};
    }
    name_ = status->node;
    return with_lost_nodes(about_this(*status, *cluster), *cluster);
  }

private:
  static std::vector<probe_finding> with_lost_nodes(probe_finding own, const cluster_status& cluster) {
    std::vector<probe_finding> result{std::move(own)};
    auto leads = std::any_of(cluster.partitions.begin(), cluster.partitions.end(),
                             [](const group_status& x) { return x.partition == 0 && x.leads; });
    const auto& removed = cluster.removed;
    for (const auto& x : cluster.nodes)
      if (leads && !x.up && x.node != cluster.node && std::count(removed.begin(), removed.end(), x.node) == 0 &&
          !(x.is_expected_away && now() - x.since < time_to_start))
        result.push_back(about_lost(x));
    return result;
  }

  static std::optional<probe_finding> about_own_problem(const cluster_status& cluster) {
    for (const auto& x : cluster.nodes)
      if (x.node == cluster.node && !x.problem.empty()) {
        probe_finding result;
        result.resource_id = x.node;
        result.problem = x.node + ' ' + x.problem;
        return result;
      }
    return std::nullopt;
  }

  static void add(probe_finding& result, std::string_view name, double value) {
    result.values.push_back(measured(monitor_kind::node, name, value));
  }

  probe_finding about_this(const node_status& status, const cluster_status& cluster) {
    probe_finding result;
    result.resource_id = status.node;
    auto is_expected = status.stopping || now() - status.started_at < time_to_start;
    const auto is_receiving = is_receiving_state(cluster, now());
    if (!status.ready && !is_expected && !((is_learner(cluster) || is_receiving) && status.disk == disk_state::ok))
      result.problem = status.problem.empty() ? status.node + " is not ready" : status.problem;
    uint64_t lag = 0;
    double leaderless = 0;
    for (const auto& x : cluster.partitions) {
      lag = std::max(lag, x.committed - std::min(x.committed, x.applied));
      if (x.leaderless_since && !is_expected && !is_receiving)
        leaderless = std::max(leaderless, seconds_of(now() - *x.leaderless_since));
    }
    add(result, "up", 1);
    add(result, "lag_entries", static_cast<double>(lag));
    add(result, "leaderless_s", leaderless);
    add(result, "clock_offset_ms", clock_offset_ms(cluster));
    add(result, "data_free_mb", static_cast<double>(status.disk_free_bytes) / (1024 * 1024));
    auto same = instance_ == status.instance;
    add(result, "restarts", same && status.restarts > restarts_ ? status.restarts - restarts_ : 0);
    if (services_.missed_checks)
      result.values.push_back(measure_missed_checks());
    if (certificates_)
      for (auto& value : certificates_->measure(std::chrono::system_clock::now()))
        result.values.push_back(std::move(value));
    instance_ = status.instance;
    restarts_ = status.restarts;
    return result;
  }

  probe_finding::value measure_missed_checks() {
    const auto before = std::exchange(missed_checks_, services_.missed_checks());
    return measured(monitor_kind::node, "missed_checks", static_cast<double>(missed_checks_ - before),
                    missed_checks_ == before
                      ? ""
                      : "monitors show older results, because the node lacks CPU time or all of its probe threads wait "
                        "for silent targets: give it more CPU time, raise its limits on open files and threads to "
                        "16,384, lower the timeouts, or raise the intervals");
  }

  static probe_finding about_lost(const node_summary& x) {
    probe_finding result;
    result.resource_id = x.node;
    result.problem = x.node + " is unreachable" + (x.problem.empty() ? "" : ": " + x.problem);
    add(result, "up", 0);
    return result;
  }

  const probe_services services_;
  const std::shared_ptr<own_certificates> certificates_;
  uint64_t missed_checks_; // as of the previous check
  std::string name_;
  std::string instance_;
  uint32_t restarts_ = 0; // of components, when it was looked at last
};

} // namespace

std::unique_ptr<probe> make_node_probe(const probe_services& services, std::shared_ptr<own_certificates> certificates) {
  return std::make_unique<node_probe>(services, std::move(certificates));
}

} // namespace overwatch::monitors
